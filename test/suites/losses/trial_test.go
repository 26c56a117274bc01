//go:build integration

package losses

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/damage"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// These times are virtual.
const (
	// step is the time between two checks of the invariants.
	step = 200 * time.Millisecond
	// exposure is how long nodes stay down. It is enough for several elections without them.
	exposure = 3 * time.Second
	// timeout is how long a cluster may take to recover fully.
	timeout = 30 * time.Second
)

// trial is one case of the test matrix: a cluster in which one node, the victim, has a damaged file or directory.
type trial struct {
	t      *testing.T
	c      *clustertest.Cluster
	from   *recording
	victim int
	loss   damage.Loss

	acknowledged commits
	shown        [3]commits
	// refusal is why the victim has stopped; nil while it runs.
	refusal error
	outcome string
}

// newTrial returns a trial with a stopped cluster. It copies the nodes' data directories from the recording, and applies the loss to the
// victim's directory.
func newTrial(t *testing.T, from *recording, victim int, loss damage.Loss) *trial {
	time.Sleep(time.Until(from.end) + time.Second)
	var log output.Buffer
	t.Cleanup(func() {
		if t.Failed() {
			lines := strings.SplitAfter(log.String(), "\n")
			t.Logf("%s has lost %s; the log begins with:\n%s", clustertest.ID(victim), loss, strings.Join(lines[:min(len(lines), 60)], ""))
		}
	})
	c := newCluster(t, slog.New(slog.NewTextHandler(&log, nil)))
	for i := range c.Len() {
		must(t, damage.Copy(from.dir(i), c.Dir(i)))
	}
	must(t, loss.Apply(c.Dir(victim), from.oldDir(victim)))
	return &trial{
		t: t, c: c, from: from, victim: victim, loss: loss,
		acknowledged: slices.Clone(from.acknowledged), shown: from.shown, outcome: whole,
	}
}

// run starts the nodes, waits for a full recovery, and returns the outcome. One case can't recover: the victim's files were reverted to an old
// copy, and the only other running node lacks commits. In that case, run calls runWithoutObserver instead.
func (tr *trial) run(o others) string {
	if tr.isOldCopy() {
		tr.shown[tr.victim] = tr.from.shownByCopy[tr.victim]
		if o == behind {
			return tr.runWithoutObserver()
		}
	}
	switch o {
	case current:
		tr.startOthers()
		tr.await("the others to be ready", tr.runningAreReady)
		tr.write()
		tr.start(tr.victim)
	case behind:
		tr.start(tr.from.third)
		fallthrough
	case down:
		tr.start(tr.victim)
		for end := time.Now().Add(exposure); time.Now().Before(end) && tr.runningAreReady() != nil; {
			tr.step()
		}
		tr.write()
		tr.startOthers()
	}
	tr.await("a whole cluster", tr.isWhole)
	if tr.outcome == whole {
		tr.rebuildFromVictim()
	}
	tr.write()
	tr.check()
	return tr.outcome
}

// rebuildFromVictim checks that no hidden damage is left in the victim's files. It makes the victim the leader, which must
// then replicate all data to a node with an empty directory.
func (tr *trial) rebuildFromVictim() {
	tr.await("the victim to lead", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
		defer cancel()
		return tr.c.Node(tr.from.third).Transfer(ctx, clustertest.ID(tr.victim))
	})
	tr.c.StopNode(tr.from.third)
	tr.startEmpty(tr.from.third)
	tr.await("a whole cluster after the victim has rebuilt a node", tr.isWhole)
}

func (tr *trial) startOthers() {
	for i := range tr.c.Len() {
		if i != tr.victim && !tr.c.Running(i) {
			tr.start(i)
		}
	}
}

// start starts a node. If the node refuses to start, start tries again, as a supervisor would. The second attempt checks that the node can still
// detect the damage after the first attempt.
func (tr *trial) start(i int) {
	err := tr.c.TryStartNode(i)
	if err != nil {
		tr.checkRefusal(i, err)
		// Replace the directory with a copy to get rid of file locks. If bbolt panics while it opens a file, it holds the lock until the process
		// ends.
		dir, moved := tr.c.Dir(i), tr.c.Dir(i)+".moved"
		must(tr.t, errors.Join(damage.Copy(dir, moved), os.RemoveAll(dir), os.Rename(moved, dir)))
		err = tr.c.TryStartNode(i)
	}
	if err != nil {
		tr.checkRefusal(i, err)
		tr.refusal = err
	}
	tr.check()
}

// write makes a commit through each node that says it is ready.
func (tr *trial) write() {
	for i := range tr.c.Len() {
		if !tr.isReady(i) {
			continue
		}
		name := fmt.Sprint("after-", len(tr.acknowledged))
		if err := commit(tr.c.Node(i), name); err != nil {
			tr.t.Fatalf("%s is ready, but a commit fails: %v", clustertest.ID(i), err)
		}
		tr.acknowledged = append(tr.acknowledged, name)
	}
}

// await calls tr.step until the condition returns nil. It fails the test after a timeout.
func (tr *trial) await(what string, holds func() error) {
	end := time.Now().Add(timeout)
	for err := holds(); err != nil; err = holds() {
		if time.Now().After(end) {
			tr.t.Fatalf("waited %s for %s: %v", timeout, what, err)
		}
		tr.step()
	}
}

// step lets some time pass, checks the invariants, and repairs a node that has stopped itself, as an operator would.
func (tr *trial) step() {
	time.Sleep(step)
	tr.check()
	for i := range tr.c.Len() {
		if err := tr.c.Halted(i); err != nil && tr.c.Running(i) {
			tr.checkRefusal(i, err)
			tr.c.KillNode(i)
			tr.refusal = err
		}
	}
	if tr.refusal != nil {
		tr.repair()
	}
}

// check checks the invariants on all running nodes.
func (tr *trial) check() {
	for i := range tr.c.Len() {
		n, id := tr.c.Node(i), clustertest.ID(i)
		if n == nil {
			continue
		}
		if found, err := tr.acknowledged.read(n, cluster.Stale); err == nil {
			if gone := tr.shown[i].without(found); len(gone) > 0 {
				tr.t.Errorf("a stale read on %s goes back by %d commits", id, len(gone))
			}
			tr.shown[i] = found
		}
		if !tr.isReady(i) {
			continue
		}
		found, err := tr.acknowledged.read(n, cluster.Linearizable)
		if err != nil && tr.c.Halted(tr.victim) == nil {
			tr.t.Fatalf("%s is ready, but a read fails: %v", id, err)
		}
		if lost := tr.acknowledged.without(found); err == nil && len(lost) > 0 {
			tr.t.Fatalf("%s is ready, but has lost %d acknowledged commits: %v", id, len(lost), lost)
		}
	}
}

func (tr *trial) isReady(i int) bool {
	return tr.c.Running(i) && tr.c.Halted(i) == nil && tr.c.Node(i).Ready() == nil
}

// runningAreReady returns nil if a quorum runs, and all running nodes are ready.
func (tr *trial) runningAreReady() error {
	running := 0
	for i := range tr.c.Len() {
		if n := tr.c.Node(i); n != nil {
			running++
			if err := errors.Join(n.Ready(), tr.c.Halted(i)); err != nil {
				return fmt.Errorf("%s: %w", clustertest.ID(i), err)
			}
		}
	}
	if running < 2 {
		return errors.New("no majority runs")
	}
	return nil
}

// isWhole returns nil if all three nodes are ready voters, and have the same state on their disks.
func (tr *trial) isWhole() error {
	if err := errors.Join(tr.refusal, tr.runningAreReady()); err != nil {
		return err
	}
	n := tr.c.Node(tr.from.third)
	if peers := n.Status().Peers; len(peers) != 3 || slices.ContainsFunc(peers, func(p cluster.Peer) bool { return !p.Voter }) {
		return fmt.Errorf("not all nodes vote: %+v", peers)
	}
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
	defer cancel()
	found, err := n.Verify(ctx, true)
	if err == nil && (!found.OK() || len(found.Nodes) != 3) {
		err = fmt.Errorf("the states differ: %+v", found.Nodes)
	}
	return err
}
