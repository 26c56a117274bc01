package rows_test

import (
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
)

func TestInt96(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		typ, zone     string
		julianDay     uint32
		nanos, want   int64
		text, refusal string
	}{
		{typ: "timestamp", julianDay: 2440589, nanos: 1000, want: 86400e6 + 1, text: "1970-01-02T00:00:00.000001"},
		{typ: "timestamp", julianDay: 2440588, nanos: -1000, want: -1, text: "1969-12-31T23:59:59.999999"},
		{typ: "timestamptz", zone: "Etc/UTC", julianDay: 2415021, want: -2208988800e6},
		{typ: "timestamp_ns", julianDay: 2547338, nanos: 86400e9 - 1, want: 9223286400e9 - 1, text: "2262-04-10T23:59:59.999999999"},
		{typ: "timestamp", julianDay: 2415020, refusal: "before 1900"},
		{typ: "timestamp", julianDay: 2415021, nanos: -1000, refusal: "before 1900"},
		{typ: "timestamp", julianDay: 2547339, refusal: "after 2262"},
		{typ: "timestamp", julianDay: 2440588, nanos: 1, refusal: "more precise"},
		{typ: "timestamp", julianDay: 2440588, nanos: 86400e9, refusal: "INT96"},
		{typ: "timestamp", zone: "Europe/Berlin", julianDay: 2440588, refusal: "Europe/Berlin"},
		{typ: "long", julianDay: 2440588, refusal: "stored as INT96"},
	} {
		f := newFixture(t, optional(1, "at", c.typ))
		f.version = 3
		var options []parquet.WriterOption
		if c.zone != "" {
			options = append(options, parquet.KeyValueMetadata("writer.time.zone", c.zone))
		}
		stored := deprecated.Int96{uint32(c.nanos), uint32(c.nanos >> 32), c.julianDay}
		f.add([]field{f.fields[0].storedAs(parquet.Leaf(parquet.Int96Type))}, column(stored, nil), options...)
		if c.refusal != "" {
			f.expectRefusal(c.refusal)
			continue
		}
		f.expect([]row{{1: c.want, lastUpdated: int64(0)}, {lastUpdated: int64(0)}})
		if got := f.head(1)[0]; c.text != "" && got != c.text {
			t.Errorf("the preview has %s, want %s", got, c.text)
		}
	}
}
