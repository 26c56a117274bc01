package scan_test

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func TestMisplaced(t *testing.T) {
	t.Parallel()
	const hour, day = 3_600_000_000, 86_400_000_000
	narrow := func(n int32) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
	wide := func(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }
	for name, c := range map[string]struct {
		typ, transform string
		partition      any
		lower, upper   []byte
		want           int
	}{
		"a whole day":               {"timestamptz", "day", int32(5), wide(5 * day), wide(6*day - 1), 0},
		"east of UTC":               {"timestamptz", "day", int32(5), wide(5*day - 1), wide(5 * day), 1},
		"west of UTC":               {"timestamptz", "day", int32(5), wide(5 * day), wide(6 * day), 1},
		"another hour":              {"timestamp", "hour", int32(5), wide(hour), wide(hour), 1},
		"a month as a day":          {"date", "day", int32(1), narrow(31), narrow(40), 1},
		"nanoseconds":               {"timestamp_ns", "day", int32(5), wide(5000 * day), wide(6000*day - 1), 0},
		"before 1970":               {"timestamp", "year", int32(-1), wide(-365 * day), wide(-1), 0},
		"rounded up before 1970":    {"timestamp", "day", int32(0), wide(-1), wide(1), 0},
		"wrong before 1970":         {"timestamp", "day", int32(-2), wide(-1), wide(-1), 1},
		"a promoted date":           {"timestamp", "month", int32(1), narrow(31), narrow(58), 0},
		"a promoted int":            {"long", "truncate[10]", int32(-10), narrow(-10), narrow(-1), 0},
		"a wrapped int":             {"long", "truncate[10]", int32(math.MaxInt32 - 1), narrow(math.MinInt32), narrow(math.MinInt32), 0},
		"truncated towards zero":    {"int", "truncate[10]", int32(0), narrow(-1), narrow(1), 1},
		"a bucket":                  {"long", "bucket[4]", int32(3), wide(3), wide(34), 0},
		"another bucket":            {"long", "bucket[4]", int32(2), wide(3), wide(34), 1},
		"rounded times in a bucket": {"timestamp", "bucket[4]", int32(2), wide(3), wide(34), 0},
		"shortened strings":         {"string", "truncate[4]", "abcd", []byte("ab"), []byte("ac"), 0},
		"NaN":                       {"double", "identity", math.NaN(), wide(0), wide(0), 0},
		"a null partition":          {"date", "day", nil, narrow(1), narrow(1), 0},
		"void":                      {"date", "void", nil, narrow(1), narrow(1), 0},
		"empty bounds":              {"date", "day", int32(5), nil, nil, 0},
		"reversed bounds":           {"date", "day", int32(5), narrow(9), narrow(1), 0},
	} {
		avro := `"int"`
		if c.typ == "string" || c.typ == "double" {
			avro = `"` + c.typ + `"`
		}
		data := manifesttest.DataFile{
			Status: 1, Path: "f", Format: "PARQUET", Records: 2, Partition: []any{c.partition},
			Lower: map[int][]byte{1: c.lower}, Upper: map[int][]byte{1: c.upper},
		}
		removed, deletes := data, data
		removed.Status, deletes.Content = 2, 2
		raw := manifesttest.Files(2, []manifesttest.PartitionField{{ID: 1000, Name: "p", Type: avro}}, []manifesttest.DataFile{data, removed, deletes})
		m, err := manifest.Read(bytes.NewReader(raw), &manifest.File{SpecID: 1, SequenceNumber: 1})
		if err != nil {
			t.Fatal(err)
		}
		found, err := scan.NewMisplaced(partitioned(t, c.transform, column(1, "c", c.typ)))
		if err != nil {
			t.Fatal(err)
		}
		found.Add(m)
		if found.Files != c.want {
			t.Errorf("%s: %d files are reported, want %d", name, found.Files, c.want)
		}
	}
}
