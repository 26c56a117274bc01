package rows_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

func (f *fixture) inspector() *rows.Inspector {
	f.t.Helper()
	in, err := rows.NewInspector(f.store, f.table())
	if err != nil {
		f.t.Fatal(err)
	}
	return in
}

// inspect checks the first input.
func (f *fixture) inspect() error {
	return f.inspector().Inspect(f.t.Context(), &f.inputs[0].Task.File, nil)
}

func TestAbsentColumnsAreStored(t *testing.T) {
	t.Parallel()
	withDefault := required(6, "d", "long")
	withDefault.initial = "42"
	f := newFixture(t, optional(1, "id", "long"), optional(2, "s", "struct", optional(3, "old", "long"), optional(4, "new", "long")),
		optional(5, "added", "long"), withDefault, optional(7, "part", "long"), optional(8, "l", "list", optional(9, "element", "long")))
	f.identity, f.partition = 7, "5"
	f.add([]field{f.fields[0], optional(2, "s", "struct", optional(3, "old", "long"))}, []row{{1: int64(1), 2: row{3: int64(2)}}})
	f.add(f.fields, []row{{5: int64(3), 6: int64(4), 7: int64(5)}})
	if err := f.inspect(); err != nil {
		t.Fatal(err)
	}
	f.expect([]row{{1: int64(1), 2: row{3: int64(2)}, 6: int64(42), 7: int64(5)}, {5: int64(3), 6: int64(4), 7: int64(5)}})
}

func TestInspectRefusesByFooter(t *testing.T) {
	t.Parallel()
	for reason, stored := range map[string]field{
		"nor another current one": optional(1, "s", "struct", optional(2, "dropped", "long")),
		"column s.new":            optional(1, "s", "struct", optional(3, "new", "long").storedAs(parquet.Uint(64))),
	} {
		f := newFixture(t, optional(1, "s", "struct", optional(3, "new", "long")))
		f.add([]field{stored}, []row{{}})
		if err := f.inspect(); !errors.Is(err, rows.ErrRefused) || errors.Is(err, rows.ErrUnsafe) || !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want a refusal with %q", err, reason)
		}
	}
}

func TestEqualityKeysThatClientsApplyWrongly(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "id", "long"), optional(2, "s", "struct", optional(3, "x", "long")), optional(4, "key", "uuid"), optional(5, "added", "long"))
	f.properties["write.format.default"] = "orc" // The inspector must take a table that Rewrite refuses.
	data := &f.add(f.fields[:3], []row{{}}).Task.File
	for id, want := range map[int64]error{1: nil, 3: rows.ErrEqualityKey, 4: rows.ErrEqualityKey, 5: rows.ErrEqualityKey} {
		in := f.inspector()
		if err := in.Inspect(t.Context(), data, []int64{1, id}); !errors.Is(err, want) || want != nil && !errors.Is(err, rows.ErrUnsafe) {
			t.Errorf("field %d: got %v, want %v", id, err, want)
		}
		in.AnyEqualityKey = true
		if err := in.Inspect(t.Context(), data, []int64{1, id}); err != nil {
			t.Errorf("field %d, with any key: %v", id, err)
		}
	}
}

func TestUUIDOnlyInPartitionIsUnsafe(t *testing.T) {
	t.Parallel()
	for partition, want := range map[string]error{`"70000000-0000-0000-0000-000000000001"`: rows.ErrUnsafe, "null": nil} {
		f := newFixture(t, optional(1, "id", "long"), optional(2, "key", "uuid"))
		f.identity, f.partition = 2, partition
		f.add(f.fields[:1], numbers(1))
		if err := f.inspect(); !errors.Is(err, want) {
			t.Errorf("partition %s: got %v, want %v", partition, err, want)
		}
	}
}
