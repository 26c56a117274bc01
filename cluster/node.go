package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/gossip"
	"github.com/floeberg/floeberg/cluster/internal/wake"
	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/cluster/transport"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/disk"
)

// maxAppendEntries bounds the entries that are sent to a follower, synced and applied at
// once.
const maxAppendEntries = 64

// Node is one member of the cluster. It creates, starts and stops its components. The embedded Membership, Verifier and
// KeyRotation provide the methods for operators.
type Node struct {
	clusterIdentity
	*Membership
	*Verifier
	*KeyRotation

	opts    *Options
	logger  *slog.Logger
	machine Machine

	// These components own files, sockets or goroutines. They are listed in the order in which they start.
	store     *raftstore.Store
	port      *port.Port
	caller    *calls.Caller
	transport *transport.Transport
	raft      *raft.Raft
	gossip    *gossip.Gossip // nil without gossip
	calls     *calls.Server

	// These components hold state that several components share.
	life          *lifetime
	identity      *identity
	clock         *clock
	timekeeper    *timekeeper
	consensus     *consensus
	configuration *configuration // the last committed configuration
	catchUp       *catchUp
	unsettled     *unsettled
	admission     *admission
	handshakes    *handshakes
	memory        *memory
	succession    *succession

	// These components do the node's work.
	helloClient  *helloClient
	peers        *peers
	statusPoller *statusPoller
	readIndexes  *readIndexes
	reads        *reads
	probe        *probe
	leaderLog    *leaderLog
	proposals    *proposals
	joining      *joining
	handover     *handover
	autopilot    *autopilot
	memberCheck  *memberCheck
	upgrades     *upgrades
	compaction   *compaction
	diskGuard    *diskGuard
	detector     *failureDetector
	takeover     *takeover

	services      sync.Map // the Service for each name; see HandleService
	leaderChanges atomic.Uint64
	lastLeaders   leaders
	logFirst      disk.Gauge[uint64]
	draining      atomic.Bool // set while the node hands its work over
	broken        atomic.Bool // after a fatal error

	lost       chan struct{} // see stopForLoss
	cancel     context.CancelFunc
	background sync.WaitGroup
	halted     sync.Once
	shutdown   sync.Once
	shutdownBy error
}

// NodeMeta is a node's description of itself in gossip.
type NodeMeta = gossip.NodeMeta

// meta returns the metadata that this node gossips.
func (n *Node) meta() *NodeMeta {
	offered, held := advertisedVersions(n.machine, n.opts.ManualUpgrade)
	return &NodeMeta{
		Id: n.opts.ID, HttpAddress: n.opts.HTTPAdvertise, ClusterAddress: n.port.Address(),
		Version: n.opts.Version, BootstrapExpect: n.opts.expects(),
		ClusterHash: port.ClusterHash(n.ClusterID()), NewestCommand: offered, HeldCommand: held, Stopping: n.draining.Load(),
	}
}

// ID returns the node's name.
func (n *Node) ID() string { return n.opts.ID }

// LiveNodes returns how many nodes gossip sees now, this one included.
func (n *Node) LiveNodes() int { return max(1, len(n.gossip.Members())) }

// LeaderID returns the leader that this node knows of; "" if there is none.
func (n *Node) LeaderID() string {
	id, _ := n.consensus.leader()
	return id
}

// Leads reports whether this node is the leader, as far as it knows.
func (n *Node) Leads() bool { return n.consensus.leads() }

// Votes reports whether this node is a voter, as far as it knows.
func (n *Node) Votes() bool {
	servers, _ := n.consensus.servers() // none once raft has stopped
	s, ok := find(servers, n.opts.ID)
	return ok && isVoter(s)
}

// CommitIndex returns the last entry that this node knows to be committed.
func (n *Node) CommitIndex() uint64 { return n.raft.CommitIndex() }

// Committed returns committed entries of this node's log in order. The parameter from is the index of the first entry. Committed entries are
// the same on every node and never change. maxEntries and maxBytes limit the result, but the first entry may exceed maxBytes. If the first
// entry is not committed yet, the result is empty. If a snapshot has replaced the first entry, the error is ErrLogCut.
func (n *Node) Committed(from uint64, maxEntries, maxBytes int) ([]fsm.Entry, error) {
	log, commit := n.store.Log(), n.raft.CommitIndex()
	var out []fsm.Entry
	size := 0
	for index := from; index <= commit && len(out) < maxEntries; index++ {
		var entry raft.Log
		err := log.Read(index, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			if len(out) > 0 {
				return out, nil
			}
			return nil, fmt.Errorf("%w: entry %d", ErrLogCut, index)
		}
		if err != nil {
			return nil, err
		}
		if size += len(entry.Data); size > maxBytes && len(out) > 0 {
			break
		}
		out = append(out, fsm.EntryOf(&entry))
	}
	return out, nil
}

// halt reports a fatal error.
func (n *Node) halt(err error) {
	n.broken.Store(true)
	n.halted.Do(func() {
		n.logger.Error("fatal error; this node stops", "error", err)
		go n.opts.Halt(err)
	})
}

// stopForGood stops this node because its state must not be used. It also writes a marker file that blocks a restart
// with that state.
func (n *Node) stopForGood(reason error) {
	if err := raftstore.MarkStopped(n.opts.Dir, reason); err != nil {
		// The node stops anyway. If it is restarted, the problem is detected again.
		n.logger.Error("writing "+raftstore.StoppedFile+" failed", "error", err)
	}
	n.halt(fmt.Errorf("%w: %w; %s", ErrStopped, reason, raftstore.StoppedHint(reason)))
}

// stopForLoss stops this node because the leader lacks entries that this node has committed. It triggers an immediate shutdown of raft, so
// that no read uses a read index from the leader's conflicting log.
func (n *Node) stopForLoss(reason error) {
	n.stopForGood(reason)
	wake.One(n.lost)
}

// endAfterLoss waits until stopForLoss has been called, and then shuts raft down. stopForLoss can't shut raft down directly,
// because it may run on raft's own goroutine.
func (n *Node) endAfterLoss(ctx context.Context) {
	select {
	case <-n.lost:
		if err := n.consensus.end(); err != nil {
			n.logger.Error("stopping raft failed", "error", err)
		}
	case <-ctx.Done():
	}
}

// Snapshot takes a snapshot now and compacts the log.
func (n *Node) Snapshot() error { return n.compaction.snapshot() }
