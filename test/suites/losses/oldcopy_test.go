//go:build integration

package losses

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/test/helpers/damage"
)

// isOldCopy reports whether the damage reverts all of the victim's files to an earlier time. The node can't detect that, so its stale reads may go
// back to that time. If the nodes took no snapshots, reverting only the Raft directory has the same effect, because the state database was not
// flushed in the meantime.
func (tr *trial) isOldCopy() bool {
	return tr.loss.Kind == damage.Older && (tr.loss.Path == "." || tr.loss.Path == "raft" && !tr.from.snapshots)
}

// runWithoutObserver runs the only case in which no node can prevent a loss of commits. The victim was reverted to an old copy of its disk. It
// forms a quorum with a node that has been down since before the copy was made. The "observer", the only node that has seen the later commits, is
// down. When the observer returns, it must stop, report the loss, and preserve those commits.
func (tr *trial) runWithoutObserver() string {
	holder := 3 - tr.victim - tr.from.third
	tr.acknowledged = append(commits{}, tr.shown[tr.victim]...)
	tr.start(tr.from.third)
	tr.start(tr.victim)
	tr.await("the old copy and the third node to be ready", tr.runningAreReady)
	tr.write()

	tr.c.StartNode(holder)
	for end := time.Now().Add(timeout); tr.c.Halted(holder) == nil; time.Sleep(step / 10) {
		if tr.isReady(holder) || time.Now().After(end) {
			tr.t.Fatalf("the node with the lost commits does not stop: %+v", tr.c.Node(holder).Status())
		}
	}
	reason := tr.c.Halted(holder)
	tr.c.StopNode(holder)
	for _, err := range []error{reason, tr.c.TryStartNode(holder)} {
		if !errors.Is(err, cluster.ErrStopped) || !errors.Is(err, cluster.ErrLostChanges) || strings.Contains(err.Error(), replaceNode) {
			tr.t.Errorf("the node with the lost commits says: %v", err)
		}
	}
	if lost := tr.from.acknowledged.without(tr.recoverable(holder)); len(lost) > 0 {
		tr.t.Errorf("no node has the commits %v any more", lost)
	}
	return reported
}

// recoverable returns the commits that a recovery finds in the directory of a node that was stopped for good.
func (tr *trial) recoverable(i int) commits {
	dir := filepath.Join(tr.c.Dir(i), "raft")
	must(tr.t, os.Remove(filepath.Join(dir, raftstore.StoppedFile)))
	raftFiles, err := cluster.OpenRaftFiles(dir, slog.New(slog.DiscardHandler))
	must(tr.t, err)
	defer raftFiles.Close()
	machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(tr.c.Dir(i), "state")})
	must(tr.t, err)
	defer machine.Close()
	must(tr.t, raftFiles.Replay(tr.t.Context(), machine))
	view, err := machine.View()
	must(tr.t, err)
	defer view.Close()
	found, err := tr.from.acknowledged.in(view)
	must(tr.t, err)
	return found
}
