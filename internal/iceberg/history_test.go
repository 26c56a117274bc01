package iceberg_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// TestLongHistory commits repeatedly to a table with many snapshots. The versions share most of their text, so the test checks that a commit
// leaves its base unchanged, and that each new version is stored correctly.
func TestLongHistory(t *testing.T) {
	t.Parallel()
	const count = 2500
	random := rand.New(rand.NewPCG(1, 2))
	table := benchTable(t, count)
	for i := count + 1; i <= count+8; i++ {
		updates := string(appendUpdates(i, 1_700_000_000_000+int64(i)))
		if i%2 == 0 {
			var gone []string
			for range 1 + random.IntN(100) {
				gone = append(gone, fmt.Sprint(snapshotID(1+random.IntN(i-1))))
			}
			updates = strings.Replace(updates, "[", `[{"action":"remove-snapshots","snapshot-ids":[`+strings.Join(gone, ",")+`]},{"action":"set-statistics","statistics":`+
				fmt.Sprintf(`{"snapshot-id":%d,"statistics-path":"s3://b/%d","file-size-in-bytes":1,"file-footer-size-in-bytes":1,"blob-metadata":[]}},`, snapshotID(i-i%4), i), 1)
		}
		before := table.Document()
		next, changes, err := applyRaw(iceberg.Env{NowMs: 1_700_000_100_000, MetadataLocation: "s3://b/x.json"}, table, nil, []byte(updates))
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(before, table.Document()) {
			t.Fatal("the base changed")
		}
		checkStored(t, table, next, changes)
		for _, refsOnly := range []bool{false, true} {
			pieces := next.Pieces(refsOnly)
			if n := mustParse(t, slices.Concat(pieces...)).NumSnapshots(); refsOnly && n != 1 || !refsOnly && n != next.NumSnapshots() {
				t.Errorf("%d snapshots, only referenced ones: %v", n, refsOnly)
			}
			if paths, err := iceberg.ReadPaths(pieces...); err != nil || len(paths) != 1 || paths[0].Location == "" {
				t.Errorf("%v, %v", paths, err)
			}
			if _, err := iceberg.ReadSchemaHistory(pieces...); err != nil {
				t.Error(err)
			}
		}
		if i%2 == 1 {
			old, now := table.Pieces(false), next.Pieces(false)
			if len(now) < 10 || &old[1][0] != &now[1][0] {
				t.Errorf("%d pieces, which the versions do not share", len(now))
			}
		}
		table = next
	}
}
