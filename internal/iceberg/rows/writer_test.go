package rows_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

const bloomProperty = "write.parquet.bloom-filter-"

// rewritten rewrites the given rows, and returns the only new file.
func (f *fixture) rewritten(data []row) *parquet.File {
	f.t.Helper()
	f.add(f.fields, data)
	return openParquet(f.t, f.store.files[f.expect(data).Files[0].Path])
}

func TestColumnIndex(t *testing.T) {
	t.Parallel()
	hex := func(v any) string { return fmt.Sprintf("%x", parquet.ValueOf(v).Bytes()) }
	page := func(lower, upper any, nulls int) string {
		return fmt.Sprintf("%s..%s/%d ", hex(lower), hex(upper), nulls)
	}
	minusZero, long := math.Copysign(0, -1), strings.Repeat("é", 500)
	for _, c := range []struct {
		typ    string
		values []any // two in each page
		want   string
	}{
		{"int", []any{int32(2), int32(-1), nil, nil, nil, int32(2)}, page(int32(-1), int32(2), 0) + "null/2 " + page(int32(2), int32(2), 1) + "ASCENDING"},
		{"int", []any{int32(1), int32(2), int32(-1), int32(2)}, page(int32(1), int32(2), 0) + page(int32(-1), int32(2), 0) + "DESCENDING"},
		{"int", []any{int32(1), int32(9), int32(2), int32(3)}, page(int32(1), int32(9), 0) + page(int32(2), int32(3), 0) + "UNORDERED"},
		{"double", []any{-1.0, minusZero, 0.0, 0.0}, page(-1.0, 0.0, 0) + page(minusZero, 0.0, 0) + "ASCENDING"},
		{"double", []any{1.0, 2.0, 3.0, math.NaN()}, "none"},
		{"double", []any{math.NaN(), nil, 1.0}, "none"},
		{"string", []any{"", "", long, long}, page("", "", 0) + page(long[:128], long[:126]+"ê", 0) + "ASCENDING"},
		{"binary", []any{"a", "a", strings.Repeat("\xff", 65)}, "none"},
		{"decimal(38,2)", []any{[16]byte{255}, nil, [16]byte{1}}, page([16]byte{255}, [16]byte{255}, 1) + page([16]byte{1}, [16]byte{1}, 0) + "ASCENDING"},
		{"uuid", []any{[16]byte{1}, [16]byte{2}, [16]byte{200}}, page([16]byte{1}, [16]byte{2}, 0) + page([16]byte{200}, [16]byte{200}, 0) + "ASCENDING"},
		{"uuid", []any{[16]byte{1}, [16]byte{200}}, "none"},
	} {
		f := newFixture(t, optional(1, "c", c.typ))
		f.properties["write.parquet.page-row-limit"] = "2"
		file, got := f.rewritten(column(c.values...)), "none"
		if file.Metadata().RowGroups[0].Columns[0].ColumnIndexOffset > 0 {
			index := file.ColumnIndexes()[0]
			got = ""
			for i, onlyNulls := range index.NullPages {
				if onlyNulls {
					got += fmt.Sprintf("null%s%s/%d ", index.MinValues[i], index.MaxValues[i], index.NullCounts[i])
				} else {
					got += page(index.MinValues[i], index.MaxValues[i], int(index.NullCounts[i]))
				}
			}
			got += index.BoundaryOrder.String()
		}
		if got != c.want {
			t.Errorf("%s %.20v has the index %s, want %s", c.typ, c.values, got, c.want)
		}
	}
}

// The index counts rows, not the elements of lists. Its offsets skip dictionaries and Bloom filters.
func TestOffsetIndex(t *testing.T) {
	t.Parallel()
	f := newFixture(t, required(1, "id", "long"), required(2, "l", "list", required(3, "element", "string")))
	f.properties["write.parquet.page-row-limit"], f.properties["write.parquet.row-group-size-bytes"] = "50", "8000"
	f.properties[bloomProperty+"enabled.column.id"] = "true"
	data := numbers(3000)
	for _, r := range data {
		r[2] = []row{{3: "a"}, {3: "b"}}
	}
	file := f.rewritten(data)
	groups := file.Metadata().RowGroups
	if len(groups) < 2 || groups[0].Columns[1].MetaData.DictionaryPageOffset == 0 {
		t.Fatalf("the file has %d row groups, or no dictionary", len(groups))
	}
	for i, index := range file.OffsetIndexes() {
		group, entriesOfRow := &groups[i/2], int64(1+i%2)
		next, rows := group.Columns[i%2].MetaData.DataPageOffset, int64(0)
		for _, at := range index.PageLocations {
			stored := make([]byte, at.CompressedPageSize)
			_, _ = file.ReadAt(stored, at.Offset)
			var header format.PageHeader
			r := (&thrift.CompactProtocol{}).NewReaderFromBytes(stored)
			err := thrift.NewDecoder(r).Decode(&header)
			if err != nil || at.Offset != next || at.FirstRowIndex != rows || int32(r.BytesRead())+header.CompressedPageSize != at.CompressedPageSize {
				t.Fatalf("chunk %d has %+v for row %d at %d: %+v, %v", i, at, rows, next, header, err)
			}
			next, rows = next+int64(at.CompressedPageSize), rows+int64(header.DataPageHeader.V.NumValues)/entriesOfRow
		}
		if rows != group.NumRows {
			t.Errorf("the pages of chunk %d have %d of %d rows", i, rows, group.NumRows)
		}
	}
}

func inBloom(t *testing.T, filter parquet.BloomFilter, value any) bool {
	t.Helper()
	found, err := filter.Check(parquet.ValueOf(value))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestBloomFilterValues(t *testing.T) {
	t.Parallel()
	minusZero, usualNaN := math.Copysign(0, -1), math.Float64frombits(0x7FF8<<48)
	for _, c := range []struct {
		stored, typ   string
		value         any
		found, absent any
	}{
		{"string", "string", "a", "a", "b"},
		{"binary", "binary", "\x00 ~\x7f\xff'\"\\", `\x00 ~\x7F\xFF\x27\x22\x5C`, ""},
		{"uuid", "uuid", [16]byte{200}, [16]byte{200}, [16]byte{}},
		{"int", "long", int32(-5), int64(-5), int64(5)},
		{"float", "double", float32(0.1), float64(float32(0.1)), 0.1},
		{"decimal(9,2)", "decimal(38,2)", int32(1), [16]byte{15: 1}, [16]byte{1}},
		{"double", "double", minusZero, 0.0, usualNaN},
		{"float", "float", float32(0), float32(minusZero), float32(1)},
		{"double", "double", math.Float64frombits(math.MaxUint64), usualNaN, 0.0},
		{"float", "float", math.Float32frombits(math.MaxUint32), float32(usualNaN), float32(0)},
	} {
		for _, copies := range []int{1, 40} { // in a plain page, and in a dictionary
			f := newFixture(t, optional(1, "s", "struct", optional(2, "c", c.typ)), optional(3, "other", "long"))
			f.properties[bloomProperty+"enabled.column.s.c"], f.properties[bloomProperty+"enabled.column.other"] = "TRUE", "false"
			f.add([]field{optional(1, "s", "struct", optional(2, "c", c.stored)), f.fields[1]}, slices.Repeat([]row{{1: row{2: c.value}}, {}}, copies))
			result, err := f.rewrite()
			if err != nil {
				t.Fatal(err)
			}
			chunks := openParquet(t, f.store.files[result.Files[0].Path]).RowGroups()[0].ColumnChunks()
			if filter := chunks[0].BloomFilter(); filter == nil || !inBloom(t, filter, c.found) || inBloom(t, filter, c.absent) || chunks[1].BloomFilter() != nil {
				t.Errorf("%+v, %d times: wrong filters", c, copies)
			}
		}
	}
}

func TestBloomFilterSizes(t *testing.T) {
	t.Parallel()
	const count = 5000
	for _, c := range []struct {
		property, value string
		size            int64
		falseShare      float64
	}{
		{"enabled.column.id", "true", 8 << 10, 0.01},
		{"fpp.column.id", "0.0001", 32 << 10, 0.001},
		{"ndv.column.id", "100000", 128 << 10, 0.001},
		{"max-bytes", "5000", 4 << 10, 0.2},
		{"max-bytes", "1", 32, 1},
	} {
		f := newFixture(t, required(1, "id", "long"))
		f.properties[bloomProperty+"enabled.column.id"], f.properties[bloomProperty+c.property] = "true", c.value
		filter, positives := f.rewritten(numbers(count)).RowGroups()[0].ColumnChunks()[0].BloomFilter(), 0.0
		for n := range int64(count) {
			if !inBloom(t, filter, n) {
				t.Fatalf("%+v: the filter lacks %d", c, n)
			}
			if inBloom(t, filter, count+n) {
				positives++
			}
		}
		if filter.Size() != c.size || positives > c.falseShare*count {
			t.Errorf("%+v: %d bytes, and %.0f false positives", c, filter.Size(), positives)
		}
	}
}

// A row group also ends at a limit on its rows or on its decoded size. The rows of this test compress to almost nothing, so a limit on the
// compressed size alone would never end a row group.
func TestRowGroupsAreLimitedForReaders(t *testing.T) {
	t.Parallel()
	data := slices.Repeat([]row{{1: []row{{2: strings.Repeat("a", 1000)}}}}, 2000)
	for property, value := range map[string]string{"write.parquet.row-group-limit": "400", "write.parquet.row-group-size-bytes": "100000"} {
		f := newFixture(t, required(1, "l", "list", required(2, "element", "string")))
		f.properties[property], f.properties["write.parquet.page-row-limit"] = value, "10"
		if groups := f.rewritten(data).RowGroups(); len(groups) != 5 {
			t.Errorf("%s: %d row groups, want 5", property, len(groups))
		}
	}
}
