package rows_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// expectFilterChange checks the first input. It is safe to rewrite if the reason is "".
func (f *fixture) expectFilterChange(reason string) {
	f.t.Helper()
	_, err := f.inspector(false).Inspect(f.t.Context(), &f.inputs[0].Task)
	if reason == "" && err != nil || reason != "" && (!errors.Is(err, rows.ErrFilterChange) || !strings.Contains(err.Error(), reason)) {
		f.t.Errorf("got %v, want the reason %q", err, reason)
	}
}

func TestFilterCheckByValues(t *testing.T) {
	t.Parallel()
	double, float := parquet.Leaf(parquet.DoubleType), parquet.Leaf(parquet.FloatType)
	for _, c := range []struct {
		typ    string
		stored parquet.Node
		values []any
		reason string
	}{
		{"double", double, []any{-1.5, nil, math.Inf(1)}, ""},
		{"double", double, append(slices.Repeat([]any{1.0}, 10_000), math.NaN()), "NaN or zero"},
		{"double", double, []any{0.0}, "NaN or zero"},
		{"double", double, []any{math.Copysign(0, -1)}, "NaN or zero"},
		{"double", float, []any{float32(0.1)}, "another type"},
		{"float", float, []any{float32(0.1)}, "type float"},
		{"float", float, []any{nil}, ""},
		{"uuid", parquet.UUID(), []any{[16]byte{1}}, "type uuid"},
		{"long", parquet.Int(64), []any{nil, int64(math.MaxInt32)}, ""},
		{"long", parquet.Int(32), []any{int32(0)}, ""},
		{"long", parquet.Int(32), []any{nil}, "as int"},
		{"long", parquet.Int(32), []any{int32(math.MinInt32)}, "as int"},
		{"long", parquet.Int(32), []any{int32(math.MaxInt32)}, "as int"},
		{"timestamp", parquet.Timestamp(parquet.Millisecond), []any{int64(1)}, "unit"},
		{"decimal(38,2)", parquet.Decimal(2, 9, parquet.Int32Type), []any{int32(1), nil}, ""},
	} {
		t.Run(c.typ+" from "+c.stored.Type().String(), func(t *testing.T) {
			f := newFixture(t, optional(1, "c", c.typ))
			f.add([]field{f.fields[0].storedAs(c.stored)}, column(c.values...))
			f.expectFilterChange(c.reason)
		})
	}
}

func TestFilterCheckByPlace(t *testing.T) {
	t.Parallel()
	added := optional(5, "added", "double")
	added.initial = "0.0"
	f := newFixture(t, optional(1, "l", "list", optional(2, "element", "double")), optional(3, "s", "struct", optional(4, "x", "double")), added)
	f.version = 3
	f.add(f.fields[:2], []row{{1: []any{0.0}, 3: row{4: 1.0}}})
	f.expectFilterChange("")

	f.inputs = nil
	f.add(f.fields[:2], []row{{3: row{4: 0.0}}})
	f.expectFilterChange("column s.x")

	f.inputs, f.identity, f.partition = nil, 5, "1.0"
	f.add(f.fields[:2], []row{{}})
	f.expectFilterChange("partition column added")
}

func TestFilterCheckByEqualityKeys(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "id", "long"), optional(2, "s", "struct", optional(3, "x", "long")), optional(4, "key", "uuid"), optional(5, "added", "long"))
	in := f.add(f.fields[:3], []row{{}})
	for id, reason := range map[int64]string{1: "", 3: "column s", 4: "column key", 5: "column added"} {
		in.Task.Deletes = []*scan.File{{Content: scan.EqualityDeletes, EqualityIDs: []int64{1, id}}}
		f.expectFilterChange(reason)
	}
}

func TestFilterCheckByBoundsOfNanoseconds(t *testing.T) {
	t.Parallel()
	f := newFixture(t, optional(1, "at", "timestamp_ns"), optional(2, "other", "long"))
	f.version = 3
	f.add(f.fields, column(int64(5), int64(7)))
	if checked, allowed := f.inspector(false).StatsFields(), f.inspector(true).StatsFields(); len(checked) != 1 || checked[0] != 1 || allowed != nil {
		t.Errorf("the inspector needs the statistics of %v, and with filter changes allowed of %v", checked, allowed)
	}
	for lower, reason := range map[byte]string{5: "", 6: "wrong statistics"} {
		f.inputs[0].Task.File.Stats = []scan.Stats{{FieldID: 1, Lower: []byte{lower, 7: 0}}}
		f.expectFilterChange(reason)
		if _, err := f.absentFields(); err != nil {
			t.Errorf("with filter changes allowed: %v", err)
		}
	}
}
