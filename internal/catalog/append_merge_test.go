package catalog

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A client that merges manifests or compacts files does not conflict with concurrent appends, and neither side has
// to retry. So a constant stream of appends can't starve that client.
func TestLateRewritesAreRebased(t *testing.T) {
	t.Parallel()
	for version := 2; version <= 3; version++ {
		for _, operation := range []string{"append", "replace"} {
			t.Run(fmt.Sprint(operation, version), func(t *testing.T) {
				t.Parallel()
				s := newSite(t)
				c := s.node()
				mustNamespace(t, c, "ns")
				a := s.appendable(c, version, "t")
				for id := range int64(3) {
					a.append(c, decode(t, mustLoad(t, c, "ns", "t")), id+1)
				}
				seen := decode(t, mustLoad(t, c, "ns", "t"))
				rewriting := func(id int64) CommitTable {
					merging := *a
					merging.merges = true
					return commitBody(t, a.id, strings.NewReplacer(
						`"operation":"append"`, fmt.Sprintf(`"operation":%q,"deleted-records":"3"`, operation),
					).Replace(string(merging.onto(seen, id).Body)))
				}
				first, second, late := rewriting(10), rewriting(11), a.onto(seen, 6)
				a.append(c, seen, 4)
				a.append(c, seen, 5)
				for _, req := range []CommitTable{first, late} {
					if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", req); err != nil {
						t.Fatal(err)
					}
				}
				_, err := c.CommitTable(t.Context(), ledger.Change{}, "", second)
				wantKind(t, err, ledger.KindCommitFailed)

				doc := decode(t, mustLoad(t, c, "ns", "t"))
				totals := []string{"10", "20", "30", "40", "50", "57", "67"}
				nextRowID := int64(0)
				for i, snapshot := range doc.Snapshots {
					if snapshot.Sequence != int64(i)+1 || i > 0 && snapshot.Parent != doc.Snapshots[i-1].ID || snapshot.Summary["total-records"] != totals[i] {
						t.Errorf("snapshot %d is %+v, want %s rows", i, snapshot, totals[i])
					}
					if version > 2 && snapshot.FirstRowID != nextRowID {
						t.Errorf("snapshot %d begins with row %d, want %d", i, snapshot.FirstRowID, nextRowID)
					}
					nextRowID += snapshot.AddedRows
				}
				raw, err := os.ReadFile(pathOf(doc.Snapshots[len(doc.Snapshots)-1].List))
				if err != nil {
					t.Fatal(err)
				}
				got := ""
				for f, err := range manifest.ReadList(bytes.NewReader(raw)) {
					if err != nil {
						t.Fatal(err)
					}
					got += fmt.Sprintf("%d at %d: %d+%d, ", f.SnapshotID, f.SequenceNumber, f.AddedFiles, f.ExistingFiles)
					if version > 2 && *f.FirstRowID != doc.Snapshots[f.SequenceNumber-1].FirstRowID {
						t.Errorf("%+v begins with row %d", f, *f.FirstRowID)
					}
				}
				if want := "10 at 6: 1+3, 4 at 4: 1+0, 5 at 5: 1+0, 6 at 7: 1+0, "; len(doc.Snapshots) != len(totals) || got != want {
					t.Errorf("%d snapshots, manifests of snapshots: %s want %s", len(doc.Snapshots), got, want)
				}
			})
		}
	}
}
