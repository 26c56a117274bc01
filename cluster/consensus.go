package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/cluster/raftstore"
)

// consensus tracks this node's role in Raft: which node leads, and whether this node has opened its term. A leader
// opens its term by applying a first entry of that term.
type consensus struct {
	raft   *raft.Raft
	writes *raftstore.Writes
	life   *lifetime
	// silence is how long a follower may go without a message from its leader and still be ready.
	silence time.Duration

	// openTerm is the term in which this node, as leader, has applied an entry of
	// its own; 0 if none. The commit index is valid for reads in that term only.
	openTerm atomic.Uint64
	// leaderChanged is signaled when the leader or this node's role changes. It is also signaled when this node opens its term, resigns or
	// stops, and when it starts or stops refusing requests because its disk hangs.
	leaderChanged *wake.Signal
	raftEnded     chan struct{} // closed when raft has stopped

	// withdrawn is nil unless this node refuses requests because its disk hangs.
	withdrawn atomic.Pointer[withdrawal]
	// resignedTerm is the last term in which this node gave up leadership. The field "resigned" is signaled at each resignation.
	resignedTerm atomic.Uint64
	resigned     *wake.Signal
	// mute stops this node from sending further leader messages in a term.
	mute func(term uint64)
}

// leader returns the leader that this node knows of, which may be out of date.
func (c *consensus) leader() (id, address string) {
	if w := c.withdrawn.Load(); w != nil && w.leader.ID != "" {
		return string(w.leader.ID), string(w.leader.Address)
	}
	if c.hasResigned() {
		return "", ""
	}
	a, i := c.raft.LeaderWithID()
	return string(i), string(a)
}

// isLeader reports whether raft has made this node the leader. Unlike leads, it is true even before the node has opened its term.
func (c *consensus) isLeader() bool { return c.state() == raft.Leader }

func (c *consensus) term() uint64 { return c.raft.CurrentTerm() }

func (c *consensus) commitIndex() uint64 { return c.raft.CommitIndex() }

// openedTerm returns the last term that this node has opened; 0 if none.
func (c *consensus) openedTerm() uint64 { return c.openTerm.Load() }

// markOpen records that this node has applied an entry of its own term.
func (c *consensus) markOpen(term uint64) {
	c.openTerm.Store(term)
	c.leaderChanged.Changed()
}

// nextChange returns a channel that is closed at the next leadership event; see leaderChanged.
func (c *consensus) nextChange() <-chan struct{} { return c.leaderChanged.Next() }

// end stops raft while the node keeps running.
func (c *consensus) end() error {
	defer c.leaderChanged.Changed()
	return c.raft.Shutdown().Error()
}

// leads reports whether this node is the leader and has opened its term.
func (c *consensus) leads() bool {
	return c.isLeader() && c.openTerm.Load() == c.raft.CurrentTerm()
}

// leadsIn reports whether this node is the leader in the term and has opened it.
func (c *consensus) leadsIn(term uint64) bool { return c.leads() && c.openTerm.Load() == term }

// silenceBound is how many heartbeat timeouts a follower may go without hearing from its leader and still be ready.
const silenceBound = 3

// hearsLeader reports whether this node leads or has heard from its leader lately.
func (c *consensus) hearsLeader() bool {
	return c.isLeader() || time.Since(c.raft.LastContact()) <= c.silence
}

// checkLog returns an error if this node can't write its log and has lost its leader. Such a node can't take part in an
// election, and does not learn of the next leader. checkLog also returns the error of checkDisk.
func (c *consensus) checkLog() error {
	if err := c.checkDisk(); err != nil {
		return err
	}
	if !c.writes.Failing() {
		return nil // fast path, because each read and each change calls checkLog
	}
	if id, _ := c.leader(); id != "" && c.hearsLeader() {
		return nil
	}
	return fmt.Errorf("%w: %w: %s", ErrDisk, errNoLeader, c.writes.Failed())
}

// awaitOpen waits while this node is the leader and has not opened its term. It
// returns false if the node does not lead.
func (c *consensus) awaitOpen(ctx context.Context) bool {
	for {
		changed := c.leaderChanged.Next()
		if c.leads() {
			return true
		}
		if !c.isLeader() {
			return false
		}
		if c.life.pause(ctx, changed, lastPause) != nil {
			return false
		}
	}
}

// await waits for the result of a raft operation. It also returns when raft has stopped, because raft then never completes the
// futures of entries that are committed but not applied. And it returns when this node resigns, because raft may be blocked on
// the disk.
func (c *consensus) await(future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	resigned := c.resigned.Next()
	if c.hasResigned() {
		return raft.ErrLeadershipLost
	}
	select {
	case err := <-done:
		return err
	case <-resigned:
		return raft.ErrLeadershipLost
	case <-c.raftEnded:
	}
	select {
	case err := <-done: // the result arrived at the same time
		return err
	default:
		return raft.ErrRaftShutdown
	}
}

// servers returns the newest configuration that this node has, committed or not.
func (c *consensus) servers() ([]raft.Server, error) {
	config := c.raft.GetConfiguration()
	if err := config.Error(); err != nil {
		return nil, err
	}
	return config.Configuration().Servers, nil
}

// inCluster reports whether this node belongs to a cluster, as far as it knows.
func (c *consensus) inCluster() bool {
	if c.raft.LastIndex() > 0 {
		return true
	}
	servers, err := c.servers()
	return err == nil && len(servers) > 0
}
