package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm/state"
)

// consensus is this node's Raft instance with its state machine. It knows the leader and
// whether this node is a member. The parts of a node embed it.
type consensus struct {
	opts    *Options
	logger  *slog.Logger
	machine Machine
	clock   *clock
	raft    *raft.Raft
	// configuration is the last committed one.
	configuration *configuration
	writes        *raftstore.Writes

	// openTerm is the term in which this node, as leader, has applied an entry of
	// its own; 0 if none. The commit index is valid for reads in that term only.
	openTerm atomic.Uint64
	// leaderChanged signals a new leader, or a new role of this node.
	leaderChanged *wake.Signal
	clusterID     atomic.Pointer[string]

	ctx       context.Context // ends when the node shuts down
	removed   chan struct{}   // closed when this node learns that it was removed
	raftEnded chan struct{}   // closed when raft has stopped
}

func newConsensus(ctx context.Context, opts *Options, machine Machine) *consensus {
	logger := opts.Logger.With("component", "cluster")
	return &consensus{
		clock: &clock{machine: machine, wall: opts.Wall, logger: logger},
		opts:  opts, logger: logger, machine: machine, ctx: ctx,
		leaderChanged: wake.NewSignal(), removed: make(chan struct{}), raftEnded: make(chan struct{}),
	}
}

// leader returns the leader that this node knows of, which may be out of date.
func (c *consensus) leader() (id, address string) {
	a, i := c.raft.LeaderWithID()
	return string(i), string(a)
}

// leads reports whether this node is the leader and has opened its term.
func (c *consensus) leads() bool {
	return c.raft.State() == raft.Leader && c.openTerm.Load() == c.raft.CurrentTerm()
}

// leadsIn reports whether this node is the leader in the term and has opened it.
func (c *consensus) leadsIn(term uint64) bool { return c.leads() && c.openTerm.Load() == term }

// silenceBound is how many heartbeat timeouts a follower may go without a message from
// its leader and still be ready.
const silenceBound = 3

// hearsLeader reports whether this node leads or has heard from its leader lately.
func (c *consensus) hearsLeader() bool {
	return c.raft.State() == raft.Leader || time.Since(c.raft.LastContact()) <= silenceBound*c.opts.HeartbeatTimeout
}

// checkLog returns an error if this node can't write its log and has lost its leader. It can't
// take part in an election then, and does not learn of the next leader.
func (c *consensus) checkLog() error {
	if !c.writes.Failing() {
		return nil // each read and each change asks this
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
		if c.raft.State() != raft.Leader {
			return false
		}
		pause := lastPause
		if c.pause(ctx, changed, &pause) != nil {
			return false
		}
	}
}

// The pauses between two attempts at the leader.
const (
	firstPause = 5 * time.Millisecond
	lastPause  = 100 * time.Millisecond
)

// pause waits for a change, but not for long: the change may have been missed. The
// pause doubles each time. It returns an error if the context or the node has ended.
func (c *consensus) pause(ctx context.Context, changed <-chan struct{}, pause *time.Duration) error {
	timer := time.NewTimer(*pause)
	defer timer.Stop()
	*pause = min(2**pause, lastPause)
	select {
	case <-changed:
	case <-timer.C:
	case <-c.ctx.Done():
		return ErrClosed
	case <-c.removed:
		return ErrRemoved
	case <-ctx.Done():
	}
	return ctx.Err()
}

// withDeadline gives a context the default deadline if it has none.
func (c *consensus) withDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, c.opts.ProposeTimeout)
}

// await waits for the result of a raft operation. When raft stops, it never answers
// for committed entries that the state machine has not applied, so await returns
// when raft has ended.
func (c *consensus) await(future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	select {
	case err := <-done:
		return err
	case <-c.raftEnded:
	}
	select {
	case err := <-done: // both happened at the same moment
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

// InCluster reports whether this node belongs to a cluster, as far as it knows.
func (c *consensus) InCluster() bool {
	if c.raft.LastIndex() > 0 {
		return true
	}
	servers, err := c.servers()
	return err == nil && len(servers) > 0
}

// isMember reports whether this node is in the last committed configuration.
func (c *consensus) isMember() bool {
	_, servers := c.configuration.committed()
	_, ok := find(servers, c.opts.ID)
	return ok
}

func (c *consensus) isRemoved() bool {
	select {
	case <-c.removed:
		return true
	default:
		return false
	}
}

// checkRemoved returns an error if this node was removed from its cluster.
func (c *consensus) checkRemoved() error {
	if c.isRemoved() {
		return fmt.Errorf("%w: %w", ErrUnavailable, ErrRemoved)
	}
	return nil
}

// commandVersion returns the command version in use: a leader writes entries in it.
func (c *consensus) commandVersion() uint32 {
	inUse, _ := c.machine.CommandVersions()
	return inUse
}

// newestCommand returns the newest command version that this node applies.
func (c *consensus) newestCommand() uint32 {
	_, newest := c.machine.CommandVersions()
	return newest
}

// ClusterID returns the cluster's id; "" if it has none yet.
func (c *consensus) ClusterID() string {
	if id := c.clusterID.Load(); id != nil {
		return *id
	}
	return ""
}

// learnClusterID reads the cluster's id from this node's state, if it is there.
func (c *consensus) learnClusterID() error {
	view, err := c.machine.View()
	if err != nil {
		return fmt.Errorf("cluster: read the cluster's id: %w", err)
	}
	defer view.Close()
	rec, ok, err := view.Cluster()
	if err != nil {
		return fmt.Errorf("cluster: read the cluster's id: %w", err)
	}
	if id := rec.GetId(); ok && id != "" {
		c.clusterID.Store(&id)
		c.logger.Info("node belongs to a cluster", "cluster", id)
	}
	return nil
}

// memberRecord returns what the replicated state has about a node: whether it was
// removed or demoted.
func (c *consensus) memberRecord(id string) (*state.Member, bool, error) {
	view, err := c.machine.View()
	if err != nil {
		return nil, false, err
	}
	defer view.Close()
	return view.Member(id)
}
