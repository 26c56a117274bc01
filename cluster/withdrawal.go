package cluster

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// withdrawal is the state of a node that refuses requests because its disk hangs.
type withdrawal struct {
	since  time.Time
	reason string
	// leader is the voter that claims to lead, or the zero value if there is none. It is stored here because this node's raft
	// can't learn of a new leader while the disk hangs: raft would first have to write the new term to that disk.
	leader raft.Server
}

// withdraw sets the withdrawal, or ends it with nil.
func (c *consensus) withdraw(w *withdrawal) {
	if was := c.withdrawn.Swap(w); (was == nil) != (w == nil) || w != nil && was.leader != w.leader {
		c.leaderChanged.Changed()
	}
}

// withdrawnBecause returns why this node refuses requests; "" if it does not.
func (c *consensus) withdrawnBecause() string {
	if w := c.withdrawn.Load(); w != nil {
		return w.reason
	}
	return ""
}

// checkDisk returns an error if this node refuses requests because its disk hangs.
func (c *consensus) checkDisk() error {
	if reason := c.withdrawnBecause(); reason != "" {
		return fmt.Errorf("%w: %s", ErrDiskHangs, reason)
	}
	return nil
}

// CheckDisk returns ErrDiskHangs while this node refuses requests because its disk hangs.
func (n *Node) CheckDisk() error { return n.consensus.checkDisk() }

// awaitsSuccessor reports whether this node has withdrawn so recently that the next leader may not be elected yet. Waiting is
// then useful: a pending proposal can be retried at the new leader, which returns the proposal's result.
func (c *consensus) awaitsSuccessor() bool {
	w := c.withdrawn.Load()
	return w != nil && time.Since(w.since) < 4*c.silence
}

// resign gives up leadership without raft's help. It does nothing if this node does not lead.
func (c *consensus) resign() {
	term := c.term() // first: a term that has ended meanwhile does no harm
	if !c.isLeader() {
		return
	}
	c.resignedTerm.Store(term)
	c.mute(term)
	c.resigned.Changed()
	c.leaderChanged.Changed()
}

// hasResigned reports whether this node has resigned while raft still considers it the leader.
func (c *consensus) hasResigned() bool {
	return c.raft.State() == raft.Leader && c.raft.CurrentTerm() <= c.resignedTerm.Load()
}

// state returns this node's role. A leader that has resigned is a follower.
func (c *consensus) state() raft.RaftState {
	state := c.raft.State()
	if state == raft.Leader && c.raft.CurrentTerm() <= c.resignedTerm.Load() {
		return raft.Follower
	}
	return state
}
