package iceberg_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// decodedAgain returns a table as another node reads it from the state.
func decodedAgain(t *testing.T, table *iceberg.Table) *iceberg.Table {
	t.Helper()
	decoded, err := iceberg.TableFromParts(table.Head(), slices.Values(table.Parts()))
	if err != nil {
		t.Fatal(err)
	}
	return decoded
}

// unsharedBytes returns the size of those pieces of a table that are not in the memory of other.
func unsharedBytes(table, other *iceberg.Table) int {
	known := map[*byte]bool{}
	for _, piece := range other.Pieces(false) {
		known[&piece[0]] = true
	}
	n := 0
	for _, piece := range table.Pieces(false) {
		if !known[&piece[0]] {
			n += len(piece)
		}
	}
	return n
}

func TestShareWith(t *testing.T) {
	t.Parallel()
	const count, at = 1000, 1_700_000_000_000
	env := iceberg.Env{NowMs: at + 100_000, MetadataLocation: "s3://b/x.json"}
	base := benchTable(t, count)
	apply := func(base *iceberg.Table, updates string) *iceberg.Table {
		next, _, err := applyRaw(env, base, nil, []byte(updates))
		if err != nil {
			t.Fatal(err)
		}
		return next
	}
	without := func(i int) string {
		return fmt.Sprintf(`[{"action":"remove-snapshots","snapshot-ids":[%d]}]`, snapshotID(i))
	}
	appended := apply(base, string(appendUpdates(count+1, at+1)))
	for name, tc := range map[string]struct{ cached, stored *iceberg.Table }{
		"append":               {base, appended},
		"expiry of the oldest": {base, apply(base, without(1))},
		"expiry in the middle": {base, apply(base, without(count/2))},
		"earlier version":      {appended, base},
		// After a restore of a backup, the same ordinal can have another text.
		"other history": {apply(base, string(appendUpdates(count+1, at+2))), appended},
	} {
		t.Run(name, func(t *testing.T) {
			before := tc.cached.Document()
			shared := decodedAgain(t, tc.stored).ShareWith(tc.cached)
			if !bytes.Equal(shared.Document(), tc.stored.Document()) || !bytes.Equal(shared.Head(), tc.stored.Head()) {
				t.Fatal("the content has changed")
			}
			if n, all := unsharedBytes(shared, tc.cached), len(before); n > all/4 {
				t.Errorf("%d of %d bytes are not shared", n, all)
			}
			commit(t, env, shared, string(appendUpdates(count+2, at+3)))
			if !bytes.Equal(tc.cached.Document(), before) {
				t.Error("the cached version has changed")
			}
		})
	}
}
