//go:build integration

// Package losses tests that a node which has lost a file of its log or state never silently loses a commit. It runs whole clusters in virtual time.
// test/suites/cluster tests the loss of a node's other files, and test/suites/faults tests files whose I/O hangs.
package losses

import (
	"path"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/damage"
)

func TestMain(m *testing.M) { clustertest.VerifyTestMain(m) }

// others describes the state of the two undamaged nodes when the damaged node starts.
type others string

const (
	// current means that both undamaged nodes are running and have all commits.
	current others = "current"
	// behind is the dangerous case. Of the two undamaged nodes, the one that is running lacks commits, and the one that has these commits is down.
	behind others = "behind"
	// down means that both undamaged nodes have all commits, but start after the damaged node.
	down others = "down"
)

// column is a column of the test matrix. It describes the cluster's situation when one node, the victim, loses a file.
type column struct {
	others others
	// role is the victim's last role before the loss.
	role string
}

var columns = []column{
	{behind, "follower"}, {behind, "leader"}, {current, "follower"}, {current, "leader"}, {down, "follower"}, {down, "leader"},
}

// The outcomes of a case that passes.
const (
	// whole: the cluster recovered without an operator.
	whole = "whole"
	// refused means that the damaged node stopped with an error message. The message advised a repair, and this repair worked.
	refused = "refused"
	// reported: commits were lost, and the node that still has these commits reports the loss and preserves them; see runWithoutObserver.
	reported = "reported"
)

// TestLosses stops a cluster, damages one file or directory of one node, and starts the nodes again. The test finds the files by listing the node's
// data directory, so it covers any new file automatically.
func TestLosses(t *testing.T) {
	var table damage.Table
	t.Cleanup(func() { t.Log(&table) })
	for _, h := range histories {
		complete, lagging := h.record(t, false), h.record(t, true)
		for k, col := range columns {
			from := complete
			if col.others == behind {
				from = lagging
			}
			victim := map[string]int{"leader": from.leader, "follower": from.follower}[col.role]
			losses, err := damage.List(from.dir(victim), from.oldDir(victim))
			must(t, err)
			for i, name := range damage.Names(losses) {
				if !*damage.All && !h.isInFixedPart(losses[i], losses, k) {
					continue
				}
				row, heading := h.name+"/"+name, string(col.others)+","+col.role
				t.Run(row+"/"+heading, func(t *testing.T) {
					t.Parallel()
					table.Set(row, heading, "FAILED")
					clustertest.Run(t, func(t *testing.T) {
						if outcome := newTrial(t, from, victim, losses[i]).run(col.others); !t.Failed() {
							table.Set(row, heading, outcome)
						}
					})
				})
			}
		}
	}
}

// isInFixedPart reports whether a case runs without the flag -all-losses.
func (h history) isInFixedPart(loss damage.Loss, losses []damage.Loss, column int) bool {
	if h.fixedLog && column == 0 && (path.Dir(loss.Path) == "raft" || loss.Path == "raft" || loss.Path == ".") {
		return true
	}
	i := slices.Index(damage.Sample(losses), loss)
	return h.fixedSample && i >= 0 && i%len(columns) == column
}
