package rows_test

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

func marshal(t *testing.T, v any) []byte {
	t.Helper()
	text, err := thrift.Marshal(&thrift.CompactProtocol{}, v)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func storedPage(t *testing.T, header format.PageHeader, body string) []byte {
	t.Helper()
	header.CompressedPageSize, header.UncompressedPageSize = int32(len(body)), int32(len(body))
	return append(marshal(t, &header), body...)
}

// fileOfPages returns a file with three rows of the optional int with field id 1.
func fileOfPages(t *testing.T, codec format.CompressionCodec, pages ...[]byte) []byte {
	t.Helper()
	chunk := slices.Concat(pages...)
	meta := format.ColumnMetaData{Type: format.Int32, PathInSchema: []string{"n"}, Codec: codec, NumValues: 3, DataPageOffset: 4, TotalCompressedSize: int64(len(chunk))}
	footer := marshal(t, &format.FileMetaData{NumRows: 3, RowGroups: []format.RowGroup{{NumRows: 3, Columns: []format.ColumnChunk{{MetaData: meta}}}},
		Schema: []format.SchemaElement{
			{Name: "table", NumChildren: thrift.New[int32](1)},
			{Name: "n", FieldID: 1, Type: thrift.New(format.Int32), RepetitionType: thrift.New(format.Optional)},
		}})
	return slices.Concat([]byte("PAR1"), chunk, footer, binary.LittleEndian.AppendUint32(nil, uint32(len(footer))), []byte("PAR1"))
}

func TestUnusualPages(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "n", "int"))
	f.addFile(testdata(t, "wide-differences.parquet"), 5)
	// Java stores no byte for the compressed values of a page of nulls.
	nulls := format.DataPageHeaderV2{NumValues: 3, NumNulls: 3, NumRows: 3, DefinitionLevelsByteLength: 2}
	f.addFile(fileOfPages(t, format.Snappy, storedPage(t, format.PageHeader{Type: format.DataPageV2, DataPageHeaderV2: thrift.New(nulls)}, "\x06\x00")), 3)
	f.expect(column(int32(0), int32(2e9), int32(-2e9), int32(5), int32(7), nil, nil, nil))

	f = newFixture(t, optional(1, "lists", "list", optional(2, "element", "long")))
	f.addFile(testdata(t, "empty-page.parquet"), 3)
	twice := func(n int64) []row { return []row{{2: n}, {2: n}} }
	f.expect(column(twice(1), twice(2), twice(3)))
}

func TestDictionaryIndexes(t *testing.T) {
	t.Parallel()
	dictionary := storedPage(t, format.PageHeader{Type: format.DictionaryPage, DictionaryPageHeader: thrift.New(format.DictionaryPageHeader{NumValues: 2})},
		"\x07\x00\x00\x00\x09\x00\x00\x00")
	header := format.DataPageHeader{NumValues: 3, Encoding: format.RLEDictionary, DefinitionLevelEncoding: format.RLE}
	for _, c := range []struct {
		indexes, refusal string
		want             []row
	}{
		{indexes: "\x08\x03\x01\x00\x01", want: column(int32(9), int32(7), int32(9))}, // without the padding
		{indexes: "\x00\x06", want: column(int32(7), int32(7), int32(7))},
		{indexes: "\x08\x03\x01\x00", refusal: "ends within a run"},
		{indexes: "\x01\x04\x01", refusal: "wrong length"},
		{indexes: "\x01\xfe\xff\xff\xff\x0f\x01", refusal: "wrong length"},
		{indexes: "\x02\x06\x02", refusal: "the dictionary has 2 entries"},
	} {
		f := newFixture(t, optional(1, "n", "int"))
		data := storedPage(t, format.PageHeader{DataPageHeader: thrift.New(header)}, "\x02\x00\x00\x00\x06\x01"+c.indexes)
		if f.addFile(fileOfPages(t, format.Uncompressed, dictionary, data), 3); c.want != nil {
			f.expect(c.want)
		} else {
			f.expectRefusal(c.refusal)
		}
	}
}

func TestValuesAgainstFooter(t *testing.T) {
	t.Parallel()
	le := func(v any) []byte { return parquet.ValueOf(v).Bytes() }
	const outside = "outside its bounds"
	minusZero, numbers, texts := math.Copysign(0, -1), []any{int64(-1), nil, int64(5), nil}, []any{"abc", "é"}
	for _, c := range []struct {
		name, typ string
		values    []any
		stats     format.Statistics
		refusal   string
	}{
		{"no statistics", "long", numbers, format.Statistics{}, ""},
		{"wide bounds", "long", numbers, format.Statistics{MinValue: le(int64(-9)), MaxValue: le(int64(9)), NullCount: 2}, ""},
		{"bounds of another size", "long", numbers, format.Statistics{MinValue: le(int32(0)), MaxValue: le(int32(0))}, ""},
		{"below", "long", numbers, format.Statistics{MinValue: le(int64(0))}, outside},
		{"above", "long", numbers, format.Statistics{MaxValue: le(int64(4))}, outside},
		{"above an old bound", "long", numbers, format.Statistics{Max: le(int64(4))}, outside},
		{"fewer nulls", "long", numbers, format.Statistics{NullCount: 3}, "2 nulls instead of 3"},
		{"more nulls", "long", numbers, format.Statistics{NullCount: 1}, "2 nulls instead of 1"},
		{"zeros", "double", []any{0.0, minusZero}, format.Statistics{MinValue: le(0.0), MaxValue: le(minusZero)}, ""},
		{"NaN as a bound", "double", []any{1.0}, format.Statistics{MinValue: le(math.NaN()), MaxValue: le(math.NaN())}, ""},
		{"bounds beside NaN", "double", []any{1.0, math.NaN(), 3.0}, format.Statistics{MinValue: le(1.0), MaxValue: le(1.0)}, ""},
		{"above a double", "double", []any{1.0, 3.0}, format.Statistics{MinValue: le(1.0), MaxValue: le(1.0)}, outside},
		{"signed bytes", "string", texts, format.Statistics{Min: le("é"), Max: le("abc")}, ""},
		{"cut bounds", "string", texts, format.Statistics{MinValue: le("a"), MaxValue: le("\xc3")}, ""},
		{"above a string", "string", texts, format.Statistics{MinValue: le("a"), MaxValue: le("z")}, outside},
		{"negative decimal", "decimal(38,2)", []any{[16]byte{255}, [16]byte{1}}, format.Statistics{MinValue: le([16]byte{255}), MaxValue: le([16]byte{1})}, ""},
		{"below a decimal", "decimal(38,2)", []any{[16]byte{255}, [16]byte{1}}, format.Statistics{MinValue: le([16]byte{1})}, outside},
	} {
		for _, encoding := range []parquet.WriterOption{parquet.DefaultEncoding(&parquet.Plain), parquet.DefaultEncoding(&parquet.RLEDictionary)} {
			t.Run(c.name, func(t *testing.T) {
				t.Parallel()
				f, data := newFixture(t, optional(1, "c", c.typ)), column(c.values...)
				f.addFile(withFooter(t, encode(t, f.fields, data, true, encoding), func(m *format.FileMetaData) {
					m.RowGroups[0].Columns[0].MetaData.Statistics = c.stats
				}), len(data))
				if c.refusal == "" {
					f.expect(data)
				} else {
					f.expectRefusal(c.refusal)
				}
			})
		}
	}
	for reason, count := range map[string]int64{"more than 3 values": 3, "4 values instead of 5": 5} {
		f := newFixture(t, optional(1, "c", "long"))
		f.addFile(withFooter(t, encode(t, f.fields, column(numbers...), true), func(m *format.FileMetaData) { m.RowGroups[0].Columns[0].MetaData.NumValues = count }), 4)
		f.expectRefusal(reason)
	}
}

// DuckDB counts a null element of a list twice.
func TestNestedNullCountsAreNotCompared(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "l", "list", optional(2, "element", "struct", optional(3, "a", "long"))))
	data := column([]any{row{3: int64(1)}, nil})
	f.addFile(withFooter(t, encode(t, f.fields, data, true), func(m *format.FileMetaData) {
		m.RowGroups[0].Columns[0].MetaData.Statistics.NullCount = 2
	}), len(data))
	f.expect(data)
}
