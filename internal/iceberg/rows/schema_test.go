package rows_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

const dictionaryEncoding = format.PlainDictionary //nolint:staticcheck // Java writes it for pages of version 1

// The schema of a new file follows the Iceberg specification, regardless of the inputs' schemas.
func TestSchemaOfNewFiles(t *testing.T) {
	t.Parallel()
	f := newFixture(t, required(1, "1st é.", "long"), optional(2, "l", "list", required(3, "element", "uuid")),
		optional(4, "m", "map", required(5, "key", "string"), optional(6, "value", "struct", optional(7, "t", "timestamptz_ns"))),
		optional(8, "nothing", "unknown"), optional(9, "d9", "decimal(9,2)"), optional(10, "d10", "decimal(10,2)"),
		optional(11, "d19", "decimal(19,0)"), optional(12, "d38", "decimal(38,0)"), optional(13, "t", "time"), optional(14, "ts", "timestamp"))
	f.version = 3
	f.add([]field{required(1, "old", "int")}, column(int32(1)))
	out := f.expect([]row{{1: int64(1), lastUpdated: int64(0)}}).Files[0]
	var got []string
	for _, e := range openParquet(t, f.store.files[out.Path]).Metadata().Schema[1:] {
		text := fmt.Sprint(e.FieldID, " ", e.RepetitionType.V, " ", e.Name)
		if e.Type.Valid {
			text += fmt.Sprint(" ", e.Type.V, "/", e.TypeLength.V)
		}
		if e.LogicalType.Value != nil {
			text += " " + e.LogicalType.Value.String()
		}
		got = append(got, text)
	}
	want := `1 REQUIRED _1st_x20é_x2E INT64/0
2 OPTIONAL l LIST
0 REPEATED list
3 REQUIRED element FIXED_LEN_BYTE_ARRAY/16 UUID
4 OPTIONAL m MAP
0 REPEATED key_value
5 REQUIRED key BYTE_ARRAY/0 STRING
6 OPTIONAL value
7 OPTIONAL t INT64/0 TIMESTAMP(isAdjustedToUTC=true,unit=NANOS)
9 OPTIONAL d9 INT32/0 DECIMAL(9,2)
10 OPTIONAL d10 INT64/0 DECIMAL(10,2)
11 OPTIONAL d19 FIXED_LEN_BYTE_ARRAY/9 DECIMAL(19,0)
12 OPTIONAL d38 FIXED_LEN_BYTE_ARRAY/16 DECIMAL(38,0)
13 OPTIONAL t INT64/0 TIME(isAdjustedToUTC=false,unit=MICROS)
14 OPTIONAL ts INT64/0 TIMESTAMP(isAdjustedToUTC=false,unit=MICROS)
2147483540 OPTIONAL _row_id INT64/0
2147483539 OPTIONAL _last_updated_sequence_number INT64/0`
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("the schema is\n%s", text)
	}
}

// A rewrite keeps the rows of files from other writers, and uses only encodings that Spark can read. testdata/make.py wrote the input files.
// DuckDB's file has the encoding PLAIN_DICTIONARY.
func TestFilesOfOtherWriters(t *testing.T) {
	t.Parallel()
	f := newFixture(t, required(1, "n", "long"), optional(2, "word", "string"), optional(3, "price", "decimal(12,2)"),
		optional(4, "at", "timestamp"), optional(5, "even", "boolean"))
	var want []row
	for _, name := range []string{"duckdb", "pyarrow", "pyarrow-v2", "int96"} {
		f.addFile(testdata(t, name+".parquet"), 300)
		for i := range int64(300) {
			r := row{1: i - 100, 3: i - 150, 4: (i - 5) * 1000, 5: i%2 == 0}
			if i%7 != 0 {
				r[2] = fmt.Sprint("w", i%3)
			}
			want = append(want, r)
		}
	}
	out := f.expect(want).Files[0]
	for _, chunk := range openParquet(t, f.store.files[out.Path]).Metadata().RowGroups[0].Columns {
		for _, s := range chunk.MetaData.EncodingStats {
			if s.PageType == format.DataPageV2 || s.Encoding != format.Plain && s.Encoding != dictionaryEncoding {
				t.Errorf("column %v has pages %+v, which Spark's vectorized reader may lack", chunk.MetaData.PathInSchema, s)
			}
		}
	}
}

func TestConversions(t *testing.T) {
	t.Parallel()
	minusTwo := [9]byte{255, 255, 255, 255, 255, 255, 255, 255, 254}
	for _, c := range []struct {
		typ      string
		stored   parquet.Node
		from, to any // to is nil for a refusal
	}{
		{"decimal(20,2)", parquet.Decimal(2, 5, parquet.Int32Type), int32(-2), minusTwo},
		{"decimal(20,2)", parquet.Decimal(2, 18, parquet.Int64Type), int64(-2), minusTwo},
		{"decimal(20,2)", parquet.Decimal(2, 18, parquet.ByteArrayType), []byte{254}, minusTwo},
		{"decimal(9,2)", parquet.Decimal(2, 9, parquet.FixedLenByteArrayType(9)), minusTwo, int32(-2)},
		{"decimal(9,2)", parquet.Decimal(2, 9, parquet.FixedLenByteArrayType(9)), [9]byte{5: 128}, nil},
		{"decimal(9,3)", parquet.Decimal(2, 9, parquet.Int32Type), int32(1), nil},
		{"time", parquet.Time(parquet.Millisecond), int32(2), int64(2000)},
		{"timestamp_ns", parquet.Timestamp(parquet.Microsecond), int64(-2), int64(-2000)},
		{"timestamp_ns", parquet.Date(), int32(-1), int64(-86400e9)},
		{"timestamp_ns", parquet.Date(), int32(200_000), nil},
		{"timestamp", parquet.Timestamp(parquet.Nanosecond), int64(1000), nil},
		{"timestamp", parquet.Int(64), int64(1), nil},
		{"long", parquet.Uint(16), int32(65535), int64(65535)},
		{"long", parquet.Uint(32), int32(-1), nil},
		{"long", parquet.Timestamp(parquet.Microsecond), int64(1), nil},
		{"int", parquet.Int(64), int64(1), nil},
		{"float", parquet.Leaf(parquet.DoubleType), 1.0, nil},
		{"uuid", parquet.Leaf(parquet.FixedLenByteArrayType(16)), [16]byte{1}, [16]byte{1}},
		{"uuid", parquet.String(), "x", nil},
		{"fixed[3]", parquet.Leaf(parquet.FixedLenByteArrayType(4)), [4]byte{}, nil},
		{"string", parquet.Leaf(parquet.ByteArrayType), "x", "x"},
	} {
		t.Run(c.typ+" from "+c.stored.Type().String(), func(t *testing.T) {
			f := newFixture(t, optional(1, "c", c.typ))
			f.version = 3
			f.add([]field{f.fields[0].storedAs(c.stored)}, column(c.from))
			if c.to == nil {
				f.expectRefusal("column c")
			} else {
				f.expect([]row{{1: c.to, lastUpdated: int64(0)}})
			}
		})
	}
}

// A missing column has the value of its identity partition, else its initial default, else null.
func TestMissingColumns(t *testing.T) {
	t.Parallel()
	id := required(1, "id", "long")
	for _, c := range []struct {
		typ, text string
		want      any
	}{
		{"boolean", "true", true}, {"int", "-3", int32(-3)}, {"float", "0.1", float32(0.1)}, {"double", "-0.0", math.Copysign(0, -1)},
		{"decimal(9,2)", `"-0.01"`, int32(-1)}, {"decimal(19,0)", `"256"`, [9]byte{7: 1}}, {"date", `"1969-12-31"`, int32(-1)},
		{"time", `"00:00:01"`, int64(1e6)}, {"timestamptz_ns", `"1970-01-01T00:00:01.5+00:00"`, int64(15e8)}, {"string", `""`, ""},
		{"uuid", `"01000000-0000-0000-0000-000000000000"`, [16]byte{1}}, {"binary", `"00FF"`, "\x00\xff"}, {"long", "null", nil},
	} {
		f := newFixture(t, id, optional(2, "default", c.typ).withDefault(c.text), optional(3, "part", c.typ), optional(4, "null", c.typ))
		f.version, f.identity, f.partition = 3, 3, c.text
		f.add([]field{id}, numbers(1))
		f.expect([]row{{1: int64(0), 2: c.want, 3: c.want, lastUpdated: int64(0)}})
	}
	for partition, want := range map[string]any{`"p"`: "p", "null": nil} {
		f := newFixture(t, optional(2, "s", "struct", id, optional(3, "part", "string").withDefault(`"default"`)))
		f.version, f.identity, f.partition = 3, 3, partition
		f.add([]field{optional(2, "s", "struct", id)}, []row{{2: row{1: int64(1)}}, {}})
		f.expect([]row{{2: row{1: int64(1), 3: want}, lastUpdated: int64(0)}, {lastUpdated: int64(0)}})
	}
}

func TestNameMapping(t *testing.T) {
	t.Parallel()
	list := optional(3, "l", "list", optional(4, "element", "struct", optional(5, "x", "string")))
	// The first two columns have swapped their names.
	f := newFixture(t, optional(1, "b", "string"), optional(2, "a", "string"), list, optional(6, "part", "string"))
	f.identity, f.partition = 6, `"p"`
	stored := []field{optional(1, "a", "string"), optional(2, "b", "string"), list}
	f.earlier = stored
	data := []row{{1: "one", 2: "two", 3: []row{{4: row{5: "x"}}, {}}}}
	f.addFile(encode(t, stored, data, false), 1)
	f.expectRefusal("no field ids")

	const property, nested = "schema.name-mapping.default", `{"field-id":3,"names":["l"],"fields":[{"field-id":4,"names":["element"],"fields":[{"field-id":5,"names":["x"]}]}]}`
	f.properties[property] = `[{"field-id":1,"names":["c","a"]},{"field-id":2,"names":["b"]},` + nested + "]"
	f.add(stored, data)
	data[0][6] = "p"
	f.expect(slices.Repeat(data, 2))

	f.properties[property] = `[{"field-id":1,"names":["a"]},` + nested + "]"
	f.expectRefusal("lacks its column b")
	f.earlier, f.properties[property] = stored[:1], `[{"field-id":1,"names":["a","b"]},`+nested+"]"
	f.expectRefusal("same field id")

	// Clients write this mapping when they swap the names of the two columns.
	f.earlier, f.properties[property] = stored, `[{"field-id":1,"names":["b"]},{"field-id":2,"names":["a"]},`+nested+"]"
	f.expectRefusal("another column had the name a first")
}

func TestRefusedSchemas(t *testing.T) {
	t.Parallel()
	id, element := optional(1, "id", "long"), required(3, "element", "long")
	list := optional(2, "l", "list", element)
	for reason, c := range map[string]struct{ table, file []field }{
		"has a null":         {[]field{required(1, "id", "long")}, []field{id}},
		"is required":        {[]field{id, required(2, "new", "long")}, []field{id}},
		"has no field id":    {[]field{id}, []field{id, optional(0, "x", "long")}},
		"is not stored as a": {[]field{list}, []field{optional(2, "l", "long")}},
		"instead of 3":       {[]field{list}, []field{optional(2, "l", "list", required(9, "element", "long"))}},
		"only primitive":     {[]field{id, list.withDefault("[1]")}, []field{id}},
		"old layout":         {[]field{list}, []field{id, required(2, "l", "list").storedAs(parquet.Repeated(parquet.Int(64)))}},
	} {
		f := newFixture(t, c.table...)
		f.version = 3
		f.add(c.file, []row{{}})
		f.expectRefusal(reason)
	}
}
