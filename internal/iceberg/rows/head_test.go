package rows_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

// head returns the first rows of the only input, each as one line.
func (f *fixture) head(limit int) (lines []string) {
	f.t.Helper()
	h, err := rows.NewHead(f.store, f.table(), limit, 1<<30)
	if err == nil {
		err = h.Add(f.t.Context(), f.inputs[0])
	}
	if err != nil {
		f.t.Fatal(err)
	}
	for _, r := range h.Rows {
		var cells []string
		for _, value := range r {
			if value == nil {
				value = new("null")
			}
			cells = append(cells, *value)
		}
		lines = append(lines, strings.Join(cells, "|"))
	}
	return lines
}

func TestHeadTexts(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		typ    string
		values []any
		want   string
	}{
		{"long", []any{int64(math.MinInt64), nil}, "-9223372036854775808 null"},
		{"decimal(18,2)", []any{int64(-999999999999999999), int64(10)}, "-9999999999999999.99 0.10"},
		{"decimal(38,1)", []any{[16]byte{0: 1, 15: 1}}, "132922799578491587290380706028034457.7"},
		{"double", []any{1234567.5, math.Inf(-1), math.NaN(), math.Copysign(0, -1)}, "1234567.5 -Infinity NaN -0.0"},
		{"float", []any{float32(0.1)}, "0.1"},
		{"timestamp", []any{int64(-1)}, "1969-12-31T23:59:59.999999"},
		{"binary", []any{"\x00\xff"}, "00FF"},
		{"string", []any{`"<\>`, "\x01\xff"}, `"<\>` + " \x01\ufffd"},
	} {
		fields := []field{optional(1, "x", tc.typ)}
		f := newFixture(t, fields...)
		f.add(fields, column(tc.values...))
		if got := strings.Join(f.head(10), " "); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.typ, got, tc.want)
		}
	}
}

// withLongs replaces each primitive type by long.
func withLongs(f field) field {
	if len(f.fields) == 0 {
		f.typ = "long"
	}
	for i := range f.fields {
		f.fields[i] = withLongs(f.fields[i])
	}
	return f
}

func nestedText(f field, value any) string {
	var parts []string
	switch v := value.(type) {
	case nil:
		return "null"
	case int64:
		return fmt.Sprint(v)
	case row:
		for _, c := range f.fields {
			parts = append(parts, fmt.Sprintf("%q: %s", c.name, nestedText(c, v[c.id])))
		}
	case []row:
		for _, item := range v {
			text := nestedText(f.fields[0], item[f.fields[0].id])
			if f.typ == "map" {
				text = fmt.Sprintf("%q: %s", text, nestedText(f.fields[1], item[f.fields[1].id]))
			}
			parts = append(parts, text)
		}
	}
	if f.typ == "list" {
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func TestHeadOfRandomNestedRows(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
		stored := withLongs(g.field("", 0))
		f := newFixture(t, stored, optional(1000, "added", "long").withDefault("42"))
		f.version = 3
		var data []row
		var deleted []int
		var want []string
		for i := range 200 {
			data = append(data, g.row([]field{stored}, 1000))
			if g.IntN(4) == 0 {
				deleted = append(deleted, i)
			} else {
				want = append(want, nestedText(stored, data[i][stored.id])+"|42")
			}
		}
		in := f.add([]field{stored}, data, parquet.PageBufferSize(100), parquet.MaxRowsPerRowGroup(90))
		in.Task.Deletes = append(in.Task.Deletes, f.positionDeletes(map[string][]int{in.Task.File.Path: deleted}))
		if diff := cmp.Diff(want[:100], f.head(100)); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
}
