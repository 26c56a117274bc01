package cluster

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// Status is a node's view of itself and its cluster.
type Status struct {
	ID        string
	ClusterID string
	Version   string
	// State is "Follower", "Candidate", "Leader" or "Shutdown".
	State string
	// LeaderID is empty while no leader is known.
	LeaderID string
	// LeaderHTTP is the address at which clients reach the leader. It is empty until this node has learned the address through gossip.
	LeaderHTTP   string
	Term         uint64
	CommitIndex  uint64
	AppliedIndex uint64
	// LastContact is when this node last heard from the leader; zero if never.
	LastContact time.Time
	// NotReady is the reason why the node is not ready for requests; empty if the node is ready.
	NotReady string
	// CommandVersion is the command version in use in the cluster. NewestCommand is the newest version that this node
	// supports.
	CommandVersion, NewestCommand uint32
	Peers                         []Peer
}

// Peer is a member of the cluster, this node included, or another node that gossip
// sees.
type Peer struct {
	ID string
	// Member is set if the node is in the Raft configuration. Voter is set if it is a voter.
	Member, Voter bool
	// Seen reports whether gossip currently sees the node.
	Seen                  bool
	Cluster, HTTP, Gossip string
	Version               string
}

// Status returns this node's view of itself and its cluster. It calls no other node.
func (n *Node) Status() Status {
	leaderID, _ := n.consensus.leader()
	applied, _ := n.machine.Applied()
	s := Status{
		ID: n.opts.ID, ClusterID: n.ClusterID(), Version: n.opts.Version,
		State: n.consensus.state().String(), LeaderID: leaderID,
		Term: n.raft.CurrentTerm(), CommitIndex: n.raft.CommitIndex(), AppliedIndex: applied,
		LastContact: n.raft.LastContact(), NotReady: n.notReady(), Peers: n.peers.list(),
	}
	s.CommandVersion, s.NewestCommand = n.machine.CommandVersions()
	for _, p := range s.Peers {
		if p.ID == leaderID {
			s.LeaderHTTP = p.HTTP
		}
	}
	return s
}

// Ready returns nil if this node should get requests, else ErrNotReady with the reason.
func (n *Node) Ready() error {
	if reason := n.notReady(); reason != "" {
		return fmt.Errorf("%w: %s", ErrNotReady, reason)
	}
	return nil
}

// notReady returns why this node should get no requests; "" if it is ready. Unauthenticated clients can see the reason,
// so it must not contain file paths.
func (n *Node) notReady() string {
	state := n.consensus.state()
	leader, _ := n.consensus.leader()
	failed := n.store.Writes().Failed()
	hangs := n.consensus.withdrawnBecause()
	behind := n.catchUp.delay()
	switch {
	case n.draining.Load():
		return "shutting down"
	case n.broken.Load():
		return "fatal error, see this node's log"
	case n.life.isRemoved():
		return rejoinHint
	case n.admission.oldCopy.Load():
		return oldCopyHint
	case state == raft.Shutdown:
		return "raft has stopped"
	case hangs != "":
		return hangs
	case failed != "":
		return failed
	case !n.InCluster():
		return "not yet in a cluster"
	case leader == "":
		return "no leader"
	case state == raft.Leader && !n.consensus.leads():
		return "this node is the leader, but has not opened its term yet"
	case !n.consensus.hearsLeader():
		return "no message from the leader"
	case n.probe.failing():
		return n.probe.why(leader)
	case !n.catchUp.done.Load():
		return n.catchUp.why()
	case n.ClusterID() == "":
		return "this node does not know its cluster's id yet"
	case behind > n.opts.ReadyDelay:
		return behindText(behind)
	}
	return ""
}

func (n *Node) handleStatus(_ context.Context, req *StatusRequest) (*StatusResponse, error) {
	n.catchUp.learn(req.GetLeaderCommit())
	n.clock.heard(req.GetNowMs())
	if req.GetNowMs() > 0 {
		n.clock.heardLeap(req.GetLeapMs())
	}
	s := n.Status()
	resp := &StatusResponse{
		Id: s.ID, ClusterId: s.ClusterID, State: s.State, LeaderId: s.LeaderID, Term: s.Term,
		CommitIndex: s.CommitIndex, AppliedIndex: s.AppliedIndex, Version: s.Version,
		HttpAddress: n.opts.HTTPAdvertise, NotReady: s.NotReady, Host: n.opts.Host,
		ClusterAddress: n.port.Address(), GossipAddress: n.gossip.Address(), Nonvoter: n.opts.Nonvoter,
		ClockMs: n.clock.read(), NowMs: n.clock.known(),
		CannotCallLeader: s.LeaderID != "" && s.LeaderID != s.ID && n.probe.failing(),
	}
	wrongClock := kindClockWrong.Problems(n.clock.agree(req.GetMajorityMs())...)
	resp.DiskFreeBytes, resp.DiskSyncMs, resp.DiskProblem = n.diskGuard.freeBytes(), n.diskGuard.syncMs(), n.diskGuard.problem()
	resp.NewestCommand, resp.HeldCommand = advertisedVersions(n.machine, n.opts.ManualUpgrade)
	if s.State != raft.Leader.String() && !s.LastContact.IsZero() {
		resp.LastContactMs = uint64(max(time.Since(s.LastContact).Milliseconds(), 0))
	}
	resp.Abstains = n.admission.oldCopy.Load() || !n.admission.admitted.Load()
	if s.LeaderID == "" {
		resp.LastIndex = n.raft.LastIndex()
		resp.LastTerm = n.lastTerm()
		resp.OffersTakeover = n.takeover.isOffered(s.Term)
	}
	lost := kindChangesLost.Problems(n.handshakes.divergence.warnings()...)
	resp.LacksCommitted = len(lost) > 0
	resp.Problems = encodeProblems(slices.Concat(wrongClock, lost, n.machineProblems()))
	return resp, nil
}

// canLead reports whether this node would be a working leader.
func (n *Node) canLead() bool {
	stopping := n.draining.Load() || n.broken.Load()
	return !stopping && !n.store.Writes().Failing()
}

// lastTerm returns the term of the last entry, in the log or in a snapshot. It does not wait for the disk.
func (n *Node) lastTerm() (term uint64) {
	stats := n.raft.Stats()
	for _, name := range []string{"last_log_term", "last_snapshot_term"} {
		t, _ := strconv.ParseUint(stats[name], 10, 64) // can't fail: raft has formatted the number
		term = max(term, t)
	}
	return term
}

// ForeignNodes returns the nodes of other clusters that gossip has seen in the last minute. It adds the hosts of predecessor clusters that
// have called this node; see Predecessors.
func (n *Node) ForeignNodes() []string {
	return append(n.gossip.ForeignNodes(time.Time{}), n.Predecessors()...)
}

// Stats holds the values that the node's metrics report.
type Stats struct {
	State         string
	Term          uint64
	CommitIndex   uint64
	AppliedIndex  uint64
	LastContact   time.Duration // 0 on the leader
	LeaderChanges uint64
	// Entries and Transactions count the log entries and the transactions that this node has written as leader.
	Entries, Transactions uint64
	// WaitingLocal counts the proposals queued for this node's log. WaitingForward counts those queued for forwarding
	// to the leader.
	WaitingLocal, WaitingForward int
	LogFirst, LogLast            uint64
	// Different is how many members had a diverging state in this leader's last comparison. A member also counts if it has
	// committed entries that this node lacks. VerifiedIndex is the log index of the last comparison; 0 if there was none.
	Different     int
	VerifiedIndex uint64
	// ClockDifference is how far this machine's clock is ahead of those of most nodes.
	ClockDifference time.Duration
	// TimeAhead is how far replicated time is ahead of the clocks of most voters; negative if it is behind. It is 0
	// unless the difference exceeds calendar.MaxStepMs.
	TimeAhead time.Duration
	// DiskHang is how long the disk has been hanging; 0 while it works.
	DiskHang time.Duration
	// LogStore holds the statistics of the Raft log's database.
	LogStore bbolt.Stats
}

// Stats returns the current values for the node's metrics.
func (n *Node) Stats() (Stats, error) {
	applied, _ := n.machine.Applied()
	f := Stats{
		State: n.consensus.state().String(), Term: n.raft.CurrentTerm(),
		CommitIndex: n.raft.CommitIndex(), AppliedIndex: applied,
		LeaderChanges: n.leaderChanges.Load(),
		Entries:       n.leaderLog.entries.Load(), Transactions: n.leaderLog.transactions.Load(),
		WaitingLocal: n.proposals.coalescer.waiting(), WaitingForward: n.proposals.forwarder.waiting(),
		ClockDifference: n.clock.ahead(), TimeAhead: n.Time().Ahead(), LogStore: n.store.Stats(), DiskHang: n.diskGuard.hangsFor(),
		LogLast: n.raft.LastIndex(),
	}
	if last := n.raft.LastContact(); f.State != raft.Leader.String() && !last.IsZero() {
		f.LastContact = time.Since(last)
	}
	if v := n.Verified(); v != nil {
		f.Different, f.VerifiedIndex = len(v.Different()), v.Index
	}
	f.Different = max(f.Different, len(n.handshakes.divergence.warnings()))
	var err error
	f.LogFirst, err = n.logFirst.Get(time.Second, n.store.Log().FirstIndex) // use a gauge, because a hung write holds the log's lock
	return f, err
}

// FoundNoCluster reports whether this node is new, and has searched for a cluster without success. The node then waits for
// other new nodes, or for an operator.
func (n *Node) FoundNoCluster() bool { return !n.InCluster() && n.joining.foundNoCluster.Load() }

// LastProgress returns when this node last made progress in catching up after its start. Both log entries and snapshot data count as progress.
// The result is zero if the node has not heard from a leader.
func (n *Node) LastProgress() time.Time {
	if at := n.catchUp.progress.Load(); at != nil {
		return *at
	}
	return time.Time{}
}
