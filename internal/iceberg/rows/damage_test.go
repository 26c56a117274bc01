package rows_test

import (
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

// withFooter returns a file with a changed footer.
func withFooter(t *testing.T, body []byte, change func(*format.FileMetaData)) []byte {
	t.Helper()
	footer := openParquet(t, body).Metadata()
	change(footer)
	text := marshal(t, footer)
	start := len(body) - 8 - int(binary.LittleEndian.Uint32(body[len(body)-8:]))
	return slices.Concat(body[:start], text, binary.LittleEndian.AppendUint32(nil, uint32(len(text))), []byte("PAR1"))
}

// A file is refused if a column has more or fewer rows than the footer says, even if the footer agrees with the manifest.
func TestRowsOfColumns(t *testing.T) {
	t.Parallel()
	for _, c := range []field{required(1, "id", "long"), optional(2, "l", "list", optional(3, "element", "long"))} {
		for reason, records := range map[string]int{"more rows": 2, "fewer rows": 4} {
			f := newFixture(t, c)
			data := slices.Repeat([]row{{1: int64(1), 2: []row{{}, {}}}}, 3)
			f.addFile(withFooter(t, encode(t, f.fields, data, true), func(m *format.FileMetaData) {
				m.NumRows, m.RowGroups[0].NumRows = int64(records), int64(records)
			}), records)
			f.expectRefusal(reason)
		}
	}
}

func TestRefusedFooters(t *testing.T) {
	t.Parallel()
	for reason, change := range map[string]func(*format.FileMetaData){
		"codec LZ4":    func(m *format.FileMetaData) { m.RowGroups[0].Columns[0].MetaData.Codec = format.Lz4 },
		"another file": func(m *format.FileMetaData) { m.RowGroups[0].Columns[0].FilePath = "other" },
		"old layout":   func(m *format.FileMetaData) { m.Schema[2].Name = "array" },
		"stored as": func(m *format.FileMetaData) {
			m.Schema[3].LogicalType.Value = nil
			m.Schema[3].ConvertedType.Set(deprecated.Uint64)
		},
	} {
		f := newFixture(t, optional(1, "l", "list", optional(2, "element", "long")))
		f.addFile(withFooter(t, encode(t, f.fields, []row{{}, {}}, true, parquet.MaxRowsPerRowGroup(1)), change), 2)
		f.expectRefusal(reason)
	}
}

// A file without Parquet's logical types is read correctly. Old writers set only ConvertedType, the predecessor of logical types.
func TestWithoutLogicalTypes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "n", "long"), optional(2, "word", "string"), optional(3, "price", "decimal(12,2)"), optional(4, "at", "timestamp"))
	stored := []field{f.fields[0], f.fields[1], f.fields[2], f.fields[3].storedAs(parquet.Timestamp(parquet.Millisecond))}
	f.addFile(withFooter(t, encode(t, stored, []row{{1: int64(1), 2: "a", 3: int64(3), 4: int64(4)}}, true), func(m *format.FileMetaData) {
		for i := range m.Schema {
			m.Schema[i].LogicalType.Value = nil
		}
	}), 1)
	f.expect([]row{{1: int64(1), 2: "a", 3: int64(3), 4: int64(4000)}})
}

// FuzzDamagedFile checks that no file causes a panic, or an error that is not a refusal.
func FuzzDamagedFile(f *testing.F) {
	fields := []field{optional(1, "n", "long"), optional(2, "word", "string"), optional(3, "price", "decimal(12,2)"), optional(4, "at", "timestamp"),
		optional(5, "even", "boolean"), optional(6, "l", "list", optional(7, "element", "struct", optional(8, "x", "string")))}
	g := &generator{Rand: rand.New(rand.NewPCG(1, 1))}
	var nested []row
	for range 300 {
		nested = append(nested, g.row(fields[5:], 3))
	}
	for _, body := range [][]byte{testdata(f, "duckdb.parquet"), testdata(f, "pyarrow-v2.parquet"), encode(f, fields[5:], nested, true, parquet.DataPageVersion(1))} {
		for range 100 {
			body := slices.Clone(body)
			body[len(body)-1-g.IntN(pick(g, 400, len(body)))] ^= 1 << g.IntN(8)
			f.Add(body)
		}
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		table := newFixture(t, fields...)
		table.addFile(body, 300)
		if result, err := table.rewrite(); err != nil && !errors.Is(err, rows.ErrRefused) || err == nil && result.Files[0].Records != 300 {
			t.Errorf("got %+v, %v", result, err)
		}
	})
}
