package rows_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

func (f *fixture) inspector(allowFilterChanges bool) *rows.Inspector {
	f.t.Helper()
	in, err := rows.NewInspector(f.store, f.table(), allowFilterChanges)
	if err != nil {
		f.t.Fatal(err)
	}
	return in
}

func (f *fixture) absentFields() ([]int, error) {
	return f.inspector(true).Inspect(f.t.Context(), &f.inputs[0].Task)
}

func TestAbsentColumnsStayAbsent(t *testing.T) {
	t.Parallel()
	withDefault := required(6, "d", "long")
	withDefault.initial = "42"
	f := newFixture(t, optional(1, "id", "long"), optional(2, "s", "struct", optional(3, "old", "long"), optional(4, "new", "long")),
		optional(5, "added", "long"), withDefault, optional(7, "part", "long"), optional(8, "l", "list", optional(9, "element", "long")))
	f.version, f.identity, f.partition = 3, 7, "5"
	f.add([]field{f.fields[0], optional(2, "s", "struct", optional(3, "old", "long"))}, []row{{1: int64(1), 2: row{3: int64(2)}}, {}})
	var err error
	if f.absent, err = f.absentFields(); err != nil || !slices.Equal(f.absent, []int{4, 5, 6, 8}) {
		t.Fatalf("the absent fields are %v: %v", f.absent, err)
	}
	out := f.expect([]row{{1: int64(1), 2: row{3: int64(2)}, 7: int64(5), lastUpdated: int64(0)}, {7: int64(5), lastUpdated: int64(0)}}).Files[0]
	var stored []int32
	for _, e := range openParquet(t, f.store.files[out.Path]).Metadata().Schema[1:] {
		stored = append(stored, e.FieldID)
	}
	if !slices.Equal(stored, []int32{1, 2, 3, 7, rowID, lastUpdated}) || len(out.Stats) != 3 {
		t.Errorf("the new file has the fields %v and the statistics %v", stored, out.Stats)
	}

	f.inputs[0].Task.File.Partition = []byte("[null]")
	if absent, err := f.absentFields(); !slices.Contains(absent, 7) {
		t.Errorf("in the null partition, the absent fields are %v: %v", absent, err)
	}

	f.inputs = nil
	f.add(f.fields[:2], []row{{2: row{4: int64(1)}}})
	f.expectRefusal("has the column new")
}

func TestStructWithOnlyAbsentColumnsIsRefused(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "s", "struct", optional(3, "new", "long")))
	f.add([]field{optional(1, "s", "struct", optional(2, "dropped", "long"))}, []row{{}})
	if absent, err := f.absentFields(); !errors.Is(err, rows.ErrRefused) {
		t.Errorf("got %v and %v, want a refusal", absent, err)
	}
}
