package rows_test

import (
	"errors"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// imported returns a table with one file, which has the first of two columns and no field ids.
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
		reason                    string
	}{
		{"string", "identity", `"DE"`, []any{"DE"}, ""},
		{"string", "identity", `"DE"`, []any{"DE", nil}, "differ"},
		{"string", "identity", `"DE"`, []any{"DE", "FR"}, "differ"},
		{"string", "identity", "null", []any{nil}, ""},
		{"string", "truncate[1]", "null", []any{""}, "differ"},
		{"string", "void", "null", []any{"DE"}, ""},
		{"decimal(9,2)", "truncate[100]", `"-3.00"`, []any{int32(-300), int32(-201)}, ""},
		{"decimal(9,2)", "truncate[100]", `"-3.00"`, []any{int32(-200)}, "differ"},
		{"timestamp", "day", `"1969-12-31"`, []any{int64(-1)}, ""},
		{"timestamp", "day", `"1969-12-31"`, []any{int64(0)}, "differ"},
	} {
		f := imported(t, c.typ, c.values...)
		f.identity, f.transform, f.inputs[0].Task.File.Partition = 1, c.transform, []byte("["+c.partition+"]")
		f.expectFilterChange(c.reason)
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
		if _, err := f.inspector(true).Inspect(t.Context(), &f.inputs[0].Task); !errors.Is(err, c.want) {
			t.Errorf("case %d: got %v, want %v", i, err, c.want)
		}
	}
}

// An engine would store the values under one of the two ids for good.
func TestNameWithTwoIDsIsUnsafe(t *testing.T) {
	t.Parallel()
	f := imported(t, "string", "a")
	f.properties["schema.name-mapping.default"] = `[{"field-id":1,"names":["p"]},{"field-id":2,"names":["other","p"]}]`
	if _, err := f.absentFields(); !errors.Is(err, rows.ErrUnsafe) {
		t.Errorf("got %v, want ErrUnsafe", err)
	}
}
