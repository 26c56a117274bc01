package rows_test

import (
	"errors"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// imported returns a table with two columns and one data file. The file has only the first column, and no field ids.
func imported(t *testing.T, typ string, values ...any) *fixture {
	t.Helper()
	f := newFixture(t, optional(1, "p", typ), optional(2, "other", typ))
	f.properties["schema.name-mapping.default"] = `[{"field-id":1,"names":["p"]}]`
	f.addFile(encode(t, f.fields[:1], column(values...), false), len(values))
	return f
}

func TestImportedValuesAreNotReplacedByTheirPartition(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		typ, transform, partition string
		values                    []any
		want                      error
	}{
		{"string", "identity", `"DE"`, []any{"DE"}, nil},
		{"string", "identity", `"DE"`, []any{"DE", nil}, rows.ErrUnsafe},
		{"string", "identity", `"DE"`, []any{"DE", "FR"}, rows.ErrUnsafe},
		{"string", "identity", "null", []any{nil}, nil},
		{"string", "identity", "null", []any{"DE"}, rows.ErrUnsafe},
		{"string", "truncate[1]", "null", []any{""}, nil},
		{"decimal(9,2)", "identity", `"-3.00"`, []any{int32(-300)}, nil},
		{"decimal(9,2)", "identity", `"-3.00"`, []any{int32(-200)}, rows.ErrUnsafe},
	} {
		f := imported(t, c.typ, c.values...)
		f.identity, f.transform, f.inputs[0].Task.File.Partition = 1, c.transform, []byte("["+c.partition+"]")
		if err := f.inspect(); !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
		f.expect(column(c.values...))
	}
}

func TestImportedFileMustMatchItsStatistics(t *testing.T) {
	t.Parallel()
	f := imported(t, "string", "b", "d", nil)
	for i, c := range []struct {
		stats scan.Stats
		want  error
	}{
		{scan.Stats{FieldID: 1, Nulls: 1, Lower: []byte("b"), Upper: []byte("d")}, nil},
		{scan.Stats{FieldID: 1, Nulls: -1}, nil},
		{scan.Stats{FieldID: 2, Size: -1, Values: -1, Nulls: -1}, nil},
		{scan.Stats{FieldID: 1, Nulls: 0}, rows.ErrUnsafe},
		{scan.Stats{FieldID: 1, Nulls: 1, Lower: []byte("c")}, rows.ErrUnsafe},
		{scan.Stats{FieldID: 1, Nulls: 1, Upper: []byte("c")}, rows.ErrUnsafe},
		{scan.Stats{FieldID: 2, Size: 9, Values: 3, Nulls: 1}, rows.ErrUnsafe},
	} {
		f.inputs[0].Task.File.Stats = []scan.Stats{c.stats}
		if err := f.inspect(); !errors.Is(err, c.want) {
			t.Errorf("case %d: got %v, want %v", i, err, c.want)
		}
	}
}

// The name mapping gives one name two field ids. If an engine rewrote the file, it would permanently store the values under one of them.
func TestNameWithTwoIDsIsUnsafe(t *testing.T) {
	t.Parallel()
	f := imported(t, "string", "a")
	f.properties["schema.name-mapping.default"] = `[{"field-id":1,"names":["p"]},{"field-id":2,"names":["other","p"]}]`
	if err := f.inspect(); !errors.Is(err, rows.ErrUnsafe) {
		t.Errorf("got %v, want ErrUnsafe", err)
	}
}
