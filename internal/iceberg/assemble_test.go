package iceberg_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
)

// assembled is the document of a stored head and its parts.
func assembled(t testing.TB, head []byte, parts []iceberg.Part, refsOnly bool) []byte {
	t.Helper()
	if !refsOnly {
		doc, err := iceberg.JoinParts(head, slices.Values(parts))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	table, err := iceberg.TableFromParts(head, slices.Values(parts))
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(table.Pieces(refsOnly)...)
}

func TestJoinPartsReportsDamage(t *testing.T) {
	t.Parallel()
	table := withSnapshots(t, newTable(t, "2", nil), 2)
	parts := table.Parts()
	for name, c := range map[string]struct {
		head  []byte
		parts []iceberg.Part
	}{
		"no ordinals":        {[]byte(`{"location":"x"}`), parts},
		"parts out of order": {table.Head(), []iceberg.Part{parts[len(parts)-1], parts[0]}},
		"no such list":       {table.Head(), []iceberg.Part{{PartKey: iceberg.PartKey{List: 77}, JSON: []byte("{}")}}},
		"list 0":             {table.Head(), []iceberg.Part{{JSON: []byte("{}")}}},
		"no members":         {table.Head(), []iceberg.Part{{PartKey: iceberg.PartKey{List: iceberg.Members}}}},
	} {
		if _, err := iceberg.JoinParts(c.head, slices.Values(c.parts)); !errors.Is(err, formaterr.ErrCorrupt) {
			t.Errorf("%s: error %v, want %v", name, err, formaterr.ErrCorrupt)
		}
	}
}
