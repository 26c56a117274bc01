//go:build integration

package schedules

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/ledger"
)

// node is a machine with its data directory.
type node struct {
	index int
	id    string
	// used is false for a spare machine.
	used bool
	// process is nil while the node is stopped. If the node has stopped itself, the field "refusal" holds the node's error.
	process *process
	refusal error
	// clock is the offset of the node's wall clock from the correct time.
	clock atomic.Int64
	// badDisk is set while the node's disk hangs or is slow. stateHang is not nil while the node's state machine hangs.
	badDisk   bool
	stateHang atomic.Pointer[hang]

	// damaged is true from the time the node loses files until its directory is emptied. Meanwhile the node may refuse to
	// run at any time.
	damaged bool
	// forgetful is true if the node has lost files or was emptied, and has not caught up since.
	forgetful bool
	// reverted is set after all machines were reverted to images from different times. The node may then have fewer entries than its peers have
	// seen it acknowledge.
	reverted bool
	// hasOnlyCopy is set while the node has applied entries that all other nodes have forgotten or missed.
	hasOnlyCopy bool
	// removalAsked is set once the operator has tried to remove the node. demotionAsked is set after an attempt to demote it.
	removalAsked, demotionAsked bool
	// oldCopy is a copy of the node's data directory, or "". oldVoters is the number of voters when the copy was made.
	oldCopy   string
	oldVoters int
}

func (n *node) String() string { return n.id }

func isRunning(n *node) bool { return n.process != nil }
func isUsed(n *node) bool    { return n.used }
func isStopped(n *node) bool { return n.used && n.process == nil }
func isLeader(n *node) bool  { return n.process != nil && n.process.node.Leads() }
func isReady(n *node) bool   { return n.process != nil && n.process.node.Ready() == nil }

func isRemoved(n *node) bool {
	if n.process == nil {
		return false
	}
	v, err := n.process.node.View(context.Background(), cluster.Stale, 0)
	if err == nil {
		v.Close()
	}
	return errors.Is(err, cluster.ErrRemoved)
}

// abstains reports whether a running node is unready because its data directory was reverted to an old copy. The node learns of the revert
// from a peer. This can happen late: the node may already have wrongly helped to elect a leader, and have caught up with that leader.
func abstains(n *node) bool {
	return (n.damaged || n.reverted) && strings.Contains(n.process.node.Status().NotReady, "old copy")
}

// voters returns the ids of the voters in n's newest Raft configuration. The node must be running.
func (n *node) voters() (ids []string) {
	for _, peer := range n.process.node.Status().Peers {
		if peer.Voter {
			ids = append(ids, peer.ID)
		}
	}
	return ids
}

// process is one run of a node from start to stop, with its clients.
type process struct {
	id      string
	node    *cluster.Node
	machine *fsm.Machine
	ledger  *ledger.Ledger
	model   *model

	ctx     context.Context // ends with the process
	cancel  context.CancelFunc
	clients sync.WaitGroup
	// quiet prevents the clients from writing. caughtUp is true once a linearizable read has succeeded.
	quiet, caughtUp atomic.Bool

	// These fields hold the results of the last check: the state, the last entry whose checksum was compared, and the node's estimate of steady time.
	seen          point
	summed, nowMs uint64
	offsetMs      int64
}

// end stops the clients and waits for them.
func (p *process) end() {
	p.cancel()
	p.clients.Wait()
}

// check makes a stale read, and compares the checksums of all entries since the last check.
func (p *process) check() {
	applied, _ := p.machine.Applied()
	if p.seen.timeline == nil || p.seen.index != applied {
		seen, err := p.read(context.Background(), cluster.Stale)
		if err != nil {
			return
		}
		p.seen = seen
	}
	for ; p.summed < applied; p.summed++ {
		if sum, term, ok := p.machine.ChecksumAt(p.summed + 1); ok {
			p.model.checkSum(p.seen.timeline, p.summed+1, checksum{sum, term, p.id})
		}
	}
	// A node's estimate of steady time may include an interval that the leader skips. The estimate can therefore go back
	// when the calendar's offset changes, or while the node catches up.
	offset, now := p.node.Calendar().OffsetMs, p.node.SteadyMs()
	if now < p.seen.timeMs || now < p.nowMs && offset == p.offsetMs {
		p.model.journal.violation("steady time on %s goes back to %d from %d, at %v", p.id, now, p.nowMs, p.seen)
	}
	if p.caughtUp.Load() {
		p.nowMs, p.offsetMs = now, offset
	}
}

func (r *run) adjust(i int, o *cluster.Options) {
	n := r.nodes[i]
	o.Wall = func() time.Time { return time.Now().Add(time.Duration(n.clock.Load())) }
	o.BootstrapExpect = cluster.NeverBootstrap
	if i < r.founders {
		o.BootstrapExpect = r.founders
	}
	o.StabilizeAfter, o.LeapAfter = time.Second, leapAfter
	if r.snapshots {
		o.SnapshotInterval, o.SnapshotThreshold, o.TrailingLogs = time.Second, 8, 4
	}
	if r.verifies {
		o.VerifyInterval = time.Second
	}
}

// matching returns the nodes for which a condition holds.
func (r *run) matching(holds func(*node) bool) []*node {
	return slices.DeleteFunc(slices.Clone(r.nodes), func(n *node) bool { return !holds(n) })
}

// shuffled returns the matching nodes. It rotates the list so that the leader is first, and then shuffles the list in three of four calls.
// Because of the rotation, a seed picks the same roles (leader or follower) in each run, no matter which node won the election.
func (r *run) shuffled(holds func(*node) bool) []*node {
	nodes := r.matching(holds)
	if at := slices.IndexFunc(nodes, isLeader); at >= 0 {
		nodes = slices.Concat(nodes[at:], nodes[:at])
	}
	if len(nodes) > 1 && r.random.IntN(4) > 0 {
		r.random.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	}
	return nodes
}

// pick returns one of the matching nodes; nil if there is none.
func (r *run) pick(holds func(*node) bool) *node {
	if nodes := r.shuffled(holds); len(nodes) > 0 {
		return nodes[0]
	}
	return nil
}

// named returns the ids of nodes for the journal, with a star for a leader.
func named(nodes ...*node) string {
	var ids []string
	for _, n := range nodes {
		if isLeader(n) {
			ids = append(ids, n.id+"*")
		} else {
			ids = append(ids, n.id)
		}
	}
	return strings.Join(ids, " ")
}

func (r *run) start(n *node) {
	n.used, n.refusal = true, nil
	if err := r.c.TryStartNode(n.index); err != nil {
		r.refuses(n, err)
		return
	}
	p := &process{id: n.id, node: r.c.Node(n.index), machine: r.c.Machine(n.index), model: r.model}
	p.ledger = ledger.New(p.node, ledger.Options{IdempotencyLifetime: idempotencyLifetime})
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.quiet.Store(r.restoring)
	n.process = p
	p.check()
	p.startClients(r.random)
	p.startTrimming(r.random)
}

func (r *run) startAll() {
	for _, n := range r.matching(isStopped) {
		r.start(n)
	}
}

// crash kills nodes at the same time.
func (r *run) crash(nodes ...*node) {
	var indexes []int
	for _, n := range nodes {
		if isRunning(n) {
			n.process.cancel()
			indexes = append(indexes, n.index)
		}
	}
	for _, i := range indexes {
		r.detach(r.nodes[i])
	}
	// A node with a hanging disk can't stop until the disk responds. End the hang only after the crash has copied the node's files.
	for _, i := range indexes {
		n := r.nodes[i]
		n.badDisk = false
		if n.stateHang.Load() != nil {
			time.AfterFunc(time.Microsecond, n.releaseState)
		}
	}
	r.c.KillNodes(indexes...)
}

// stop shuts a node down cleanly.
func (r *run) stop(n *node) {
	if !isRunning(n) {
		return
	}
	r.healDisk(n)
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	n.process.node.HandOver(ctx)
	r.detach(n)
	r.c.StopNode(n.index)
}

// detach ends the clients of a node that is about to stop, and checks its last state.
func (r *run) detach(n *node) {
	n.process.end()
	n.process.check()
	n.process = nil
	if err := r.c.Halted(n.index); err != nil {
		r.refuses(n, err)
	}
}

// refuses records that a node has stopped itself, or refuses to start.
func (r *run) refuses(n *node, err error) {
	n.refusal = err
	r.journal.step("refusal", "%s: %v", n, err)
	isObserver := r.model.mayFork() && strings.Contains(err.Error(), cluster.ErrLostChanges.Error())
	// A node can vote twice in one term if it was reverted to an old copy and no node noticed. Two leaders can then write different histories with
	// the same terms, so only a comparison of the states reveals the fork.
	hasOtherHistory := r.model.isForked() && strings.Contains(err.Error(), cluster.ErrDiverged.Error())
	if !n.damaged && !isObserver && !hasOtherHistory {
		r.journal.violation("false alarm: %s has lost nothing", n)
	}
	if isObserver && (n.reverted || n.hasOnlyCopy) { // The lost entries may change no table, so the model may miss the loss.
		r.model.update(func() { r.model.contradiction(r.model.current, "%s has entries that the others lack", n) })
	}
}

// checkNodes checks all running nodes, and ends those that have had a fatal error, as the binary does.
func (r *run) checkNodes() {
	for _, n := range r.matching(isRunning) {
		if r.c.Halted(n.index) != nil {
			r.crash(n)
			continue
		}
		n.process.check()
		if n.process.caughtUp.Load() {
			n.forgetful = false
		}
		if !n.removalAsked && isRemoved(n) {
			r.journal.violation("false alarm: %s says that it was removed", n)
		}
	}
}

// describe returns a line for each node.
func (r *run) describe() string {
	var lines []string
	for _, n := range r.matching(isUsed) {
		if !isRunning(n) {
			lines = append(lines, fmt.Sprintf("%s is stopped: %v", n, n.refusal))
			continue
		}
		s := n.process.node.Status()
		lines = append(lines, fmt.Sprintf("%s: %s of cluster %.8s, term %d, leader %q, commit %d, applied %d, voters %v, not ready: %q",
			n, s.State, s.ClusterID, s.Term, s.LeaderID, s.CommitIndex, s.AppliedIndex, n.voters(), s.NotReady))
	}
	return strings.Join(lines, "\n")
}
