//go:build integration

package schedules

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/damage"
)

// isSound reports whether a node has undamaged data of the current cluster.
func (r *run) isSound(n *node) bool {
	return !n.damaged && !n.forgetful && r.model.shownBy(n.id).timeline == r.model.currentTimeline()
}

// mayLose reports whether the schedule is allowed to damage a node's files. Another node must have undamaged data, so that the cluster can be
// recovered from that other node.
func (r *run) mayLose(n *node) bool {
	return n.used && r.isCalm() && slices.ContainsFunc(r.nodes, func(other *node) bool { return other != n && r.isSound(other) })
}

// replaceOne gives a node an empty directory without removing the node from the cluster first.
func (r *run) replaceOne() {
	if n := r.pick(r.mayLose); n != nil {
		r.journal.step("replace", "%s", named(n))
		r.empty(n)
		r.start(n)
	}
}

func (r *run) copyOne() {
	if n := r.pick(isRunning); n != nil && r.isCalm() {
		r.copyFolder(n)
	}
}

// copyFolder copies the directory of a running node, like a snapshot of its machine.
func (r *run) copyFolder(n *node) {
	r.journal.step("copy", "the folder of %s", named(n))
	n.oldCopy, n.oldVoters = r.c.Dir(n.index)+".old", len(n.voters())
	r.c.CopyDir(n.index, n.oldCopy)
}

// loseFile damages a random file or directory of a random node.
func (r *run) loseFile() {
	n := r.pick(r.mayLose)
	if n == nil {
		return
	}
	r.end(n)
	losses, err := damage.List(r.c.Dir(n.index), n.oldCopy)
	r.must(err)
	// Keep only damage to the Raft log and the state, because nodes in virtual time use no other files.
	losses = slices.DeleteFunc(losses, func(l damage.Loss) bool {
		return !strings.HasPrefix(l.Path, "raft") && !strings.HasPrefix(l.Path, "state")
	})
	if len(losses) > 0 {
		loss := oneOf(r.random, losses...)
		r.lose(n, loss, r.mayGoUnnoticed(n, loss))
	}
	r.start(n)
}

// end crashes a node or stops it cleanly.
func (r *run) end(n *node) {
	switch crashes := r.random.IntN(3) > 0; {
	case !isRunning(n):
	case crashes:
		r.journal.step("crash", "%s", named(n))
		r.crash(n)
	default:
		r.journal.step("stop", "%s", named(n))
		r.stop(n)
	}
}

// rollBack starts a node from an old copy of its directory.
func (r *run) rollBack() {
	if n := r.pick(func(n *node) bool { return n.oldCopy != "" && r.mayLose(n) }); n != nil {
		r.end(n)
		r.lose(n, wholeFolder, r.mayGoUnnoticed(n, wholeFolder))
		r.start(n)
	}
}

// rollBackUnseen tries to cause a data loss that no node can prevent. It reverts a node to an old copy of the node's data directory, and
// restarts the node while only one peer runs. The peer can't detect the revert, because the peer has been down since the copy was made.
func (r *run) rollBackUnseen() {
	if nodes := r.shuffled(isRunning); len(nodes) == 3 && r.mayLose(nodes[0]) {
		r.copyFolder(nodes[0])
		r.forgetChanges(nodes[0], nodes[1], nodes[2], false)
	}
}

// memoryTime is enough for each node to see the progress of the others, and to write that to its disk.
const memoryTime = 5 * time.Second

// rollBackSeen reverts a node to a copy that all nodes know to be old, so no change may be lost.
func (r *run) rollBackSeen() {
	if len(r.matching(isUsed)) != 3 || !r.isCalm() {
		return
	}
	r.restoreHealth()
	nodes := r.shuffled(isRunning)
	if !r.mayLose(nodes[0]) {
		return
	}
	r.copyFolder(nodes[0])
	r.demandWhole() // this also commits changes that the copy lacks
	r.pause(memoryTime)
	r.forgetChanges(nodes[0], nodes[1], nodes[2], true)
}

// forgetChanges stops three nodes in turn: first the node "behind", then "observer", then "forgets". It reverts the node "forgets" to its old
// copy. Afterwards only the observer has the latest changes. The observer stays down, while the other two nodes restart. If the other nodes
// can recognize the copy as old, the last parameter must be true.
func (r *run) forgetChanges(forgets, observer, behind *node, seen bool) {
	r.end(behind)
	common := max(r.model.shownBy(behind.id).index, r.model.shownBy(forgets.id).index)
	r.pause(between(r.random, 500*time.Millisecond, 2*time.Second))
	r.end(observer)
	observer.hasOnlyCopy = !seen && r.model.shownBy(observer.id).index > common
	r.end(forgets)
	r.lose(forgets, wholeFolder, !seen)
	r.start(forgets)
	r.start(behind)
	r.pause(between(r.random, time.Second, 3*time.Second))
}

// wholeFolder is the damage that replaces a node's whole data directory with its older copy.
var wholeFolder = damage.Loss{Path: ".", Kind: damage.Older}

// mayGoUnnoticed reports whether damage to a stopped node may silently lose acknowledged changes. A node must detect all
// damage by itself, except the replacement of its log by an older copy.
func (r *run) mayGoUnnoticed(n *node, loss damage.Loss) bool {
	olderLog := loss.Kind == damage.Older && !strings.HasPrefix(loss.Path, "state")
	return olderLog && (n.oldVoters == 1 || !r.othersHaveAll(n))
}

// lose damages the directory of a stopped node.
func (r *run) lose(n *node, loss damage.Loss, mayFork bool) {
	r.journal.step("loss "+string(loss.Kind), "%s of %s; it may go unnoticed: %t", loss.Path, n, mayFork)
	r.must(loss.Apply(r.c.Dir(n.index), n.oldCopy))
	n.damaged, n.forgetful, r.mayHaveLost = true, true, r.mayHaveLost || mayFork
	r.model.update(func() {
		delete(r.model.shown, n.id)
		r.model.current.mayFork = mayFork
	})
}

// othersHaveAll reports whether all other nodes have every entry that the stopped node has acknowledged. If so, none of them
// will vote for a node that lacks one of these entries.
func (r *run) othersHaveAll(stopped *node) bool {
	ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
	defer cancel()
	others := r.matching(func(n *node) bool { return n.used && n != stopped })
	if slices.ContainsFunc(others, isStopped) {
		return false
	}
	return !slices.ContainsFunc(others, func(n *node) bool {
		_, err := n.process.read(ctx, cluster.Linearizable)
		return err != nil
	})
}
