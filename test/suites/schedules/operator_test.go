//go:build integration

package schedules

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/recovery"
	"github.com/floeberg/floeberg/ops/restore"
)

const (
	// healingTime is how long a cluster without faults may take to recover fully.
	healingTime = 2 * time.Minute
	// leaderlessTime is how long the operator waits for a leader before a recovery.
	leaderlessTime = 3 * time.Second
)

// await polls the given function until that function returns "". If this takes longer than healingTime, await fails the schedule.
func (r *run) await(what string, missing func() string) {
	for began := time.Now(); ; r.pause(100 * time.Millisecond) {
		why := missing()
		if why == "" {
			return
		}
		if time.Since(began) > healingTime {
			r.fatalf("waited %s for %s: %s", healingTime, what, why)
		}
	}
}

// request sends an operator's request.
func request(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	return do(ctx)
}

// restoreHealth removes all faults, and requires the cluster to recover fully.
func (r *run) restoreHealth() {
	r.journal.step("mend", "network, disks and clocks; all nodes start")
	for _, n := range r.nodes {
		r.c.Heal(n.index)
		r.healDisk(n)
		n.clock.Store(0)
	}
	r.startAll()
	if r.split {
		r.endSplit()
	}
	r.demandWhole()
	r.journal.printf("the cluster is whole")
}

// demandWhole follows the repair advice that the nodes give, until all nodes are ready voters with equal states.
func (r *run) demandWhole() {
	led := time.Now()
	var observers []*node
	r.await("a whole cluster", func() string {
		for _, n := range r.nodes {
			if n.refusal != nil && !n.damaged {
				observers = append(observers, n)
			}
		}
		leader := r.pick(isLeader)
		if leader == nil {
			if time.Since(led) > leaderlessTime && r.hasLostMajority() {
				r.recoverBest()
				led = time.Now()
			}
			return "there is no leader"
		}
		led = time.Now()
		return r.repair(leader)
	})
	if len(observers) > 0 && !r.model.isForked() {
		r.fatalf("false alarm: %s has lost nothing, and the cluster has lost nothing either", observers[0])
	}
	for _, n := range r.nodes {
		n.hasOnlyCopy = false
	}
	r.model.update(func() { r.model.current.mayFork = r.model.current.forked })
}

// repair performs the next repair. It returns why the cluster has not fully recovered, or "" if it has.
func (r *run) repair(leader *node) string {
	// First repair a removed node that leads a cluster of its own (see isReplacedCopy). Otherwise there would be two leaders. When the code
	// below empties a node, both leaders would add that node to their clusters.
	if n := r.pick(r.isReplacedCopy); n != nil {
		r.journal.step("two histories", "empty the old copy %s", n)
		r.founders = 0
		r.empty(n)
		r.start(n)
		return n.id + " was repaired"
	}
	admin := leader.process.node
	for _, n := range r.matching(isUsed) {
		switch {
		case n.refusal != nil && strings.Contains(n.refusal.Error(), "rebuilt from the log"):
			r.journal.step("advice", "remove the state of %s", n)
			r.must(os.RemoveAll(filepath.Join(r.c.Dir(n.index), "state")))
			r.start(n)
			return n.id + " was repaired"
		case n.refusal != nil:
			r.founders, n.removalAsked = 0, true
			err := request(func(ctx context.Context) error { return admin.Remove(ctx, n.id) })
			if err != nil && !errors.Is(err, cluster.ErrNoSuchNode) {
				return fmt.Sprintf("%s can't be removed: %v", n, err)
			}
			fallthrough
		case isRemoved(n), isRemovedFounder(n, leader):
			r.journal.step("advice", "empty the folder of the removed node %s", n)
			r.empty(n)
			r.start(n)
			return n.id + " was repaired"
		}
	}
	for _, n := range r.matching(isUsed) {
		if !isReady(n) {
			return n.id + " is not ready"
		}
		if n.demotionAsked {
			if err := request(func(ctx context.Context) error { return admin.Promote(ctx, n.id) }); err != nil {
				return fmt.Sprintf("%s can't be promoted: %v", n, err)
			}
		}
	}
	if why := r.repairClusterTime(admin); why != "" {
		return why
	}
	return r.verify(admin)
}

// isReplacedCopy reports whether a node leads a cluster of its own although the real cluster has removed it. This happens if the node was reverted
// to a copy from a time when it was the only voter. The node then needs no other vote, so no other node can stop it. The manual advises the
// operator to reset that node.
func (r *run) isReplacedCopy(n *node) bool {
	isCopyOfOnlyVoter := n.damaged && n.oldVoters == 1 && r.model.mayFork()
	if !isCopyOfOnlyVoter || !n.removalAsked || !isLeader(n) {
		return false
	}
	return slices.ContainsFunc(r.matching(isLeader), func(other *node) bool { return !slices.Contains(other.voters(), n.id) })
}

// isRemovedFounder reports whether the operator has removed node n, and n does not know its cluster's id because n crashed too early. Such a
// node ignores a leader that reports the node's removal, because that leader could belong to another cluster.
func isRemovedFounder(n, leader *node) bool {
	if !n.removalAsked || !isRunning(n) || n.process.node.Status().ClusterID != "" {
		return false
	}
	for _, peer := range leader.process.node.Status().Peers {
		if peer.ID == n.id {
			return false
		}
	}
	return slices.Contains(n.voters(), n.id)
}

// verify returns why a cluster of ready nodes has not fully recovered, or "" if it has.
func (r *run) verify(admin *cluster.Node) string {
	nodes := r.matching(isUsed)
	for _, n := range nodes {
		if voters := n.voters(); len(voters) != len(nodes) {
			return fmt.Sprintf("the voters of %s are %v", n, voters)
		}
	}
	for _, n := range nodes {
		if err := request(func(ctx context.Context) error {
			seen, err := n.process.read(ctx, cluster.Linearizable)
			if err == nil && seen.timeline != r.model.currentTimeline() {
				return errors.New("it is in another cluster")
			}
			if err != nil || r.restoring {
				return err
			}
			return n.process.propose(ctx, 0)
		}); err != nil {
			return fmt.Sprintf("%s does not serve: %v", n, err)
		}
	}
	if err := request(func(ctx context.Context) error {
		result, err := admin.Verify(ctx, slices.ContainsFunc(nodes, func(n *node) bool { return n.damaged }))
		if err == nil && !result.OK() {
			return fmt.Errorf("%+v", result.Nodes)
		}
		return err
	}); err != nil {
		return "the states are not equal: " + err.Error()
	}
	return ""
}

// empty stops a node and empties its directory.
func (r *run) empty(n *node) {
	if isRunning(n) {
		r.detach(n)
		r.healDisk(n)
	}
	r.c.EmptyNode(n.index)
	n.damaged, n.forgetful, n.refusal = false, true, nil
	r.model.update(func() { delete(r.model.shown, n.id) })
}

// hasLostMajority reports whether data loss explains the lack of a leader. It checks the Raft configuration of each running member with
// hasMajority. If any configuration has no quorum of running voters with intact data, the result is true. If no member is running, the result
// is also true.
func (r *run) hasLostMajority() bool {
	members := r.matching(func(n *node) bool { return isRunning(n) && !isRemoved(n) && len(n.voters()) > 0 })
	if r.model.currentTimeline() == nil {
		return false
	}
	return len(members) == 0 || slices.ContainsFunc(members, func(n *node) bool { return !r.hasMajority(n, isRunning) })
}

// hasMajority reports whether a majority of the voters in n's configuration are running, still have their data, and
// belong to n's cluster.
func (r *run) hasMajority(n *node, belongs func(*node) bool) bool {
	voters, apart := n.voters(), r.otherHistories(n)
	able := r.matching(func(n *node) bool {
		// A node whose disk hung during the bootstrap may never have got any data.
		return belongs(n) && !n.forgetful && !abstains(n) && !apart[n.id] && n.process.node.InCluster() && slices.Contains(voters, n.id)
	})
	return len(able) > len(voters)/2
}

// otherHistories returns the ids of the nodes that n names in its warnings about lost changes. These nodes hold changes that were acknowledged, and
// that n lacks. The result is empty unless the model allows such a loss.
func (r *run) otherHistories(n *node) map[string]bool {
	apart := map[string]bool{}
	if !r.model.mayFork() {
		return apart
	}
	_ = request(func(ctx context.Context) error { // the next round asks again
		o, err := n.process.node.Overview(ctx)
		for _, other := range r.nodes {
			apart[other.id] = err == nil && slices.ContainsFunc(o.Warnings, func(text string) bool {
				return strings.HasPrefix(text, n.id+": ACKNOWLEDGED CHANGES WERE LOST: "+other.id)
			})
		}
		return err
	})
	return apart
}

// recoverOne recovers the cluster from a random node with undamaged data. The chosen node may be behind, and the other nodes may come back
// later.
func (r *run) recoverOne() {
	survivor := r.pick(r.isSound)
	if survivor == nil || !r.isCalm() {
		return
	}
	r.journal.step("crash", "%s", named(r.matching(isRunning)...))
	r.crash(r.nodes...)
	r.recoverFrom(survivor, r.random.IntN(2) == 0)
}

// recoverBest recovers the cluster from the undamaged directory with the most entries.
func (r *run) recoverBest() {
	r.journal.printf("the majority is lost:\n%s", r.describe())
	r.crash(r.nodes...)
	var dirs []string
	sound := r.matching(r.isSound)
	for _, n := range sound {
		dirs = append(dirs, r.c.Dir(n.index))
	}
	all, best, err := recovery.Inspect(dirs, "test", r.journal.logger)
	r.must(err)
	if best == nil {
		r.fatalf("no folder is left for a recovery")
	}
	survivor := sound[slices.Index(all, best)]
	if survivor.refusal != nil {
		r.journal.step("advice", "keep the side of %s, which has the lost changes", survivor)
		r.must(os.Remove(filepath.Join(r.c.Dir(survivor.index), "raft", raftstore.StoppedFile)))
	}
	r.recoverFrom(survivor, false)
	r.startAll()
}

// recoverFrom recovers a new cluster from a stopped node. The model requires the new cluster to have every change that this node has returned from a
// read. If split is set, the other nodes keep their data directories.
func (r *run) recoverFrom(survivor *node, split bool) {
	r.journal.step("recovery", "from %s; the others keep their folders: %t", survivor, split)
	rec, err := recovery.Open(recovery.Options{
		DataDir: r.c.Dir(survivor.index), NodeID: survivor.id, Version: "test", Logger: r.journal.logger,
		Peers: []recovery.Peer{{ID: survivor.id, Address: r.c.Address(survivor.index)}},
	})
	r.must(err)
	before, err := rec.Run(context.Background(), func(string, ...any) {})
	r.must(errors.Join(err, rec.Close(), os.RemoveAll(before)))
	r.founders, r.split = 0, split
	for _, n := range r.nodes {
		n.oldCopy = ""
		if n != survivor && !split {
			r.empty(n)
		}
	}
	r.model.update(func() { r.model.current = nil })
	r.start(survivor)
	r.await("the recovered cluster", func() string {
		if r.model.currentTimeline() == nil {
			return survivor.id + " shows no new cluster"
		}
		return ""
	})
}

// endSplit checks the old and the recovered cluster after a split brain. Both must work and warn of each other, and the old cluster must refuse
// changes. endSplit then abandons one of the clusters.
func (r *run) endSplit() {
	recovered := r.model.currentTimeline()
	isIn := func(l *timeline) func(*node) bool {
		return func(n *node) bool { return isRunning(n) && n.process.node.ClusterID() == l.id }
	}
	isOld := func(n *node) bool {
		l := r.model.shownBy(n.id).timeline
		return l != nil && l != recovered && isRunning(n) && !isRemoved(n)
	}
	var kept *timeline
	r.await("two working clusters", func() string {
		kept = recovered
		newer, older := r.matching(isIn(recovered)), r.matching(isOld)
		switch {
		case !slices.ContainsFunc(newer, isLeader):
			return "the recovered cluster has no leader"
		case len(older) == 0:
			return ""
		case !slices.ContainsFunc(slices.Concat(newer, older), func(n *node) bool { return len(n.process.node.ForeignNodes()) > 0 }):
			return "no node warns of another cluster"
		case slices.ContainsFunc(older, takesChanges):
			return "the old cluster takes changes"
		case slices.ContainsFunc(older, isLeader):
			totals.add("old majority beside a recovered cluster")
			kept = oneOf(r.random, recovered, r.model.shownBy(older[0].id).timeline)
		case !slices.ContainsFunc(older, func(n *node) bool { return !r.hasMajority(n, isOld) }):
			return "the old majority has no leader"
		}
		return ""
	})
	r.checkReadyServes()
	r.journal.printf("the recovered cluster stays: %t", kept == recovered)
	for _, n := range r.matching(func(n *node) bool { return n.used && !isIn(kept)(n) }) {
		r.empty(n)
	}
	r.model.update(func() { r.model.current = kept })
	r.split = false
	r.startAll()
	if kept != recovered {
		r.await("the old cluster to be kept", func() string {
			n := r.pick(func(n *node) bool { return isReady(n) && n.process.node.Successor() != "" })
			if n == nil {
				return "no ready node knows the successor"
			}
			if err := request(n.process.node.Keep); err != nil {
				return err.Error()
			}
			return ""
		})
	}
}

// takesChanges proposes a change if n is the leader. It reports whether n is the leader and did not refuse the change
// with ErrSuperseded.
func takesChanges(n *node) bool {
	return isLeader(n) && !errors.Is(request(func(ctx context.Context) error { return n.process.propose(ctx, 0) }), cluster.ErrSuperseded)
}

// backedUp is a snapshot in the snapshot store.
type backedUp struct {
	manifest *backup.Manifest
	// The field "has" is a state that the node returned from a read before the node took the snapshot. The snapshot must include this state.
	has point
}

// backUp writes a snapshot to the schedule's backup store. A restore must choose the most recently written snapshot, even if
// the store has higher log indexes from an abandoned history.
func (r *run) backUp() {
	n := r.pick(func(n *node) bool { return isReady(n) && r.isSound(n) && !n.badDisk })
	if n == nil || !r.isCalm() || request(n.process.node.CatchUp) != nil {
		return
	}
	r.journal.step("backup", "on %s", named(n))
	if r.place == nil {
		root := "file://" + r.t.TempDir()
		store, err := provider.Open(root, storage.Config{})
		r.must(err)
		r.t.Cleanup(func() { r.must(store.Close()) })
		r.place = &restore.Place{Store: store, Root: root}
	}
	has := r.model.shownBy(n.id)
	repository, err := backup.Open(backup.Options{
		Store: r.place.Store, Root: r.place.Root, ClusterID: has.timeline.id, FullSpeed: true, Log: n.process.node,
		Reverted: func(_ context.Context, found backup.Revert) error {
			if r.journal.step("new line of backups", "%+v", found); !r.mayHaveLost {
				r.journal.violation("false alarm: no machine was reverted")
			}
			return nil
		},
	})
	r.must(err)
	manifest, err := repository.Create(context.Background(), n.process.machine, backup.About{Node: n.id}, nil)
	if errors.Is(err, cluster.ErrUnavailable) {
		return // the leader was lost before the comparison with the store
	}
	r.must(err)
	r.backup = &backedUp{manifest, has}
	if newest, err := repository.Find(context.Background(), backup.NewestID); err != nil || newest.StateChecksum != manifest.StateChecksum {
		r.fatalf("the newest backup is %+v, and not %+v: %v", newest, manifest, err)
	}
}

// restore empties all data directories, and restores the backup into a new cluster. Crashes may interrupt the restore.
func (r *run) restore() {
	if r.backup == nil || !r.isCalm() {
		return
	}
	r.journal.step("restore", "%v into a new cluster", r.backup.has)
	for _, n := range r.nodes {
		r.empty(n)
		n.used, n.oldCopy = n.index < 3, ""
	}
	r.model.update(func() { r.model.current = nil })
	r.founders, r.restoring = 3, true
	r.restoreHealth()
	interruptions := r.random.IntN(3)
	r.await("the end of the restore", func() string {
		n := r.pick(isReady)
		if n == nil {
			return "no node is ready"
		}
		why := r.continueRestore(n, interruptions > 0)
		if interruptions--; interruptions >= 0 {
			r.crashAndStart()
			return "it was interrupted"
		}
		return why
	})
	r.await("the restored state", func() string {
		n := r.pick(isRunning)
		if err := request(func(ctx context.Context) error {
			seen, err := n.process.read(ctx, cluster.Linearizable)
			if err == nil && !seen.covers(r.backup.has) {
				r.fatalf("%s shows %v after a restore of %v", n, seen, r.backup.has)
			}
			return err
		}); err != nil {
			return err.Error()
		}
		return ""
	})
	r.restoring = false
	for _, n := range r.matching(isRunning) {
		n.process.quiet.Store(false)
	}
}

// continueRestore starts or continues the restore on a node. It returns why the restore has not finished yet, or "" if the restore is done.
// The restorer that it creates keeps running until the node's process ends.
func (r *run) continueRestore(n *node, briefly bool) string {
	p, b := n.process, r.backup
	restorer, err := restore.New(restore.Options{
		Ledger: p.ledger, Node: n.id, Scratch: filepath.Join(r.c.Dir(n.index), "scratch"), Logger: r.journal.logger,
		Open:     func(context.Context, string) (*restore.Place, error) { return r.place, nil },
		Exists:   func(context.Context, string, string) (bool, error) { return true, nil },
		Restored: func() error { return nil },
	})
	r.must(err)
	p.clients.Go(func() {
		<-p.ctx.Done()
		_ = restorer.Stop(context.Background()) // it never fails
	})
	var status *restore.Restore
	err = request(func(ctx context.Context) (err error) {
		status, err = restorer.Start(ctx, restore.Request{ID: fmt.Sprint("restore-", r.restores), ClusterID: b.manifest.ClusterID})
		return err
	})
	if briefly {
		time.Sleep(between(r.random, 0, 30*time.Millisecond))
	}
	switch {
	case err != nil:
		return err.Error()
	case status.Status == restore.Failed:
		// A restore fails if the cluster has no quorum for a long time. Such a restore has changed nothing, so try again.
		r.journal.step("failed restore", "%s", status.Error)
		r.restores++
	case status.Status == restore.Done && status.Checksum != b.manifest.StateChecksum:
		r.fatalf("the restore has checksum %s, and its snapshot %s", status.Checksum, b.manifest.StateChecksum)
	case status.Status == restore.Done:
		return ""
	}
	return fmt.Sprintf("%+v", status)
}
