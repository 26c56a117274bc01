package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/calls"
	"github.com/floeberg/floeberg/cluster/gossip"
	"github.com/floeberg/floeberg/cluster/internal/logging"
	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/cluster/transport"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/base/background"
)

// maxAppendEntries bounds the entries that are sent to a follower, synced and applied at
// once.
const maxAppendEntries = 64

// Node is one member of the cluster. It starts and stops its parts, and each part has
// the methods of its subject: reads and proposals, Membership, Verifier, KeyRotation.
type Node struct {
	*consensus
	*peers
	*reads
	*proposals
	*catchUp
	*Membership
	*Verifier
	*KeyRotation

	store      *raftstore.Store
	port       *port.Port
	transport  *transport.Transport
	compaction *compaction
	leaderLog  *leaderLog
	joining    *joining
	upgrades   *upgrades
	// memberCheck finds out whether this node was removed.
	memberCheck *memberCheck
	calls       *calls.Server
	services    sync.Map // the Service for each name; see HandleService

	leaderChanges atomic.Uint64
	lastLeaders   leaders
	draining      atomic.Bool // it hands its work over
	broken        atomic.Bool // after a fatal error

	cancel     context.CancelFunc
	background sync.WaitGroup
	halted     sync.Once
	shutdown   sync.Once
	shutdownBy error
}

// Start starts a node. It returns when the node takes part, which may be before there is
// a leader. The context bounds only the start.
func Start(ctx context.Context, opts Options, machine Machine) (*Node, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	n := &Node{}
	running, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.consensus = newConsensus(running, &opts, machine)
	n.peers = &peers{consensus: n.consensus, ownStatus: n.answerStatus}
	if err := n.start(ctx); err != nil {
		n.draining.Store(true)
		return nil, errors.Join(err, n.stop())
	}
	return n, nil
}

// start starts each part after those that it needs: the files, the port, raft, the calls
// of other nodes, and last gossip, by which others find this node.
func (n *Node) start(ctx context.Context) error {
	var found atomic.Pointer[gossip.Gossip] // some parts need gossip and start before it
	logger := logging.NewRaft(n.opts.Logger)
	logger.IsStopped = func(node string) bool { return found.Load().IsStopped(node) }
	var err error
	n.configuration, n.catchUp = newConfiguration(), new(catchUp)
	n.store, err = raftstore.Open(raftstore.Options{
		Dir: n.opts.Dir, Logger: logger, Damaged: n.halt, Configured: n.configuration.update,
		Received: func(bytes int) { n.catchUp.received.Add(int64(bytes)) }, SnapshotTaken: n.opts.Events.SnapshotTaken,
	})
	if err != nil {
		return err
	}
	n.writes = n.store.Writes()
	noRestore, err := n.store.Check(n.machine)
	if err != nil {
		return err
	}
	if err := checkKnown(n.store.Log(), n.newestCommand()); err != nil {
		return err
	}
	// Before the port opens, so that nodes of another cluster are refused.
	if err := n.learnClusterID(); err != nil {
		return err
	}
	n.joining = &joining{peers: n.peers, found: &found, recoveredAt: n.store.RecoveredAt}
	if n.port, err = port.Open(port.Options{
		Listen: n.opts.Listen, Advertise: n.opts.Advertise, TLS: n.opts.TLS, CertificatesRead: n.opts.Events.CertificatesRead,
		Accepts: n.joining.accepts, Dial: n.opts.Dial, OpenListener: n.opts.OpenListener, Logger: n.opts.Logger,
	}); err != nil {
		return err
	}
	n.advertise = n.port.Address()
	n.caller = calls.NewCaller(n.opts.ID, n.port, n.ClusterID, n.logger)

	var ref atomic.Pointer[raft.Raft] // the transport is made before raft
	streams := &raftStreams{
		Listener: n.port.Raft(), peers: n.peers, port: n.port,
		addresses: func(node, configured string) []string { return found.Load().Addresses(node, configured) },
	}
	n.transport, err = transport.New(transport.Options{
		Streams: streams, Closed: streams.Closed(), Load: n.store.Log().Load, Logger: logger,
		Committed: func(term uint64) (uint64, bool) { return committedIn(ref.Load(), term) },
		Follows:   func(term uint64) bool { return followsIn(ref.Load(), term) },
		IsMember:  func(id raft.ServerID) bool { return isServer(ref.Load(), id) },
	})
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	n.makeParts(streams)
	watched := &watchedMachine{
		Machine: n.machine, log: n.store.Log(), configuration: n.configuration, catchUp: n.catchUp,
		before: n.transport.Announce, after: n.opts.Events.Applied,
		damaged: n.stopForGood,
	}
	if n.raft, err = n.store.Start(n.raftConfig(logger, noRestore), watched, n.transport); err != nil {
		return fmt.Errorf("cluster: raft: %w", err)
	}
	ref.Store(n.raft)
	n.compaction = &compaction{
		store: n.store, raft: n.raft, machine: n.machine, progress: n.catchUp, logger: n.logger,
		threshold: n.opts.SnapshotThreshold, trailing: n.opts.TrailingLogs, logBytes: n.opts.LogBytes, interval: n.opts.SnapshotInterval,
	}
	// A node that has voted has a term. One without a term has a new disk, and does not
	// know what it voted on an old one.
	n.joining.admitted.Store(n.InCluster() || n.raft.CurrentTerm() > 0)

	seen := make(chan raft.Observation, 64)
	n.raft.RegisterObserver(raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	}))
	n.goRun(func(ctx context.Context) { n.observe(ctx, seen) })
	if n.gossip, err = gossip.Start(ctx, gossip.Options{
		ID: n.opts.ID, ClusterName: n.opts.ClusterName, Listen: n.opts.GossipListen, Advertise: n.opts.GossipAdvertise,
		Key: n.opts.GossipKey, KeyringFile: n.opts.KeyringFile, Join: n.opts.Join, Expect: n.opts.BootstrapExpect,
		Meta: n.meta, Halt: n.halt, OpenTransport: n.opts.OpenGossip, Logger: n.opts.Logger,
	}); err != nil {
		return err
	}
	found.Store(n.gossip)
	n.calls = n.serveCalls()
	n.goRun(func(context.Context) { n.answerTermStreams(n.port.Terms()) })
	n.goRun(func(ctx context.Context) { n.leaderLog.openTerms(ctx, n.peers, n.createClusterID) })
	n.goRun(n.port.WatchCertificates)
	n.goRun(n.watchClusterID)
	n.goRun(n.joining.run)
	n.goRun(func(ctx context.Context) { n.catchUp.run(ctx, n.reads) })
	n.goRun(n.compaction.replaceDamaged)
	n.goRun(n.compaction.limitLog)
	n.goRun(n.upgrades.run)
	n.goRun((&autopilot{Membership: n.Membership}).run)
	n.goRun(n.Verifier.run)
	n.goRun(n.memberCheck.run)
	return nil
}

// makeParts makes the parts that need the port and the transport.
func (n *Node) makeParts(streams *raftStreams) {
	n.leaderLog = &leaderLog{consensus: n.consensus}
	n.reads = newReads(n.peers, streams, n.catchUp)
	n.proposals = newProposals(n.peers, n.reads, n.leaderLog)
	n.Membership = &Membership{
		peers: n.peers, joining: n.joining, transport: n.transport, proposals: n.proposals, changing: make(chan struct{}, 1),
	}
	n.memberCheck = &memberCheck{Membership: n.Membership, reads: n.reads}
	n.upgrades = &upgrades{Membership: n.Membership, log: n.leaderLog}
	n.Verifier = &Verifier{peers: n.peers, log: n.store.Log(), stop: n.stopForGood}
	n.KeyRotation = &KeyRotation{peers: n.peers}
}

// goRun runs f in the background until the node shuts down. After a panic it runs f again.
func (n *Node) goRun(f func(context.Context)) {
	n.background.Go(func() { background.Run(n.ctx, n.logger, f) })
}

// observe turns raft's observations into events.
func (n *Node) observe(ctx context.Context, seen <-chan raft.Observation) {
	for {
		select {
		case o := <-seen:
			if leader, ok := o.Data.(raft.LeaderObservation); ok {
				id, term := string(leader.LeaderID), n.raft.CurrentTerm()
				n.lastLeaders.add(id, term)
				if id != "" {
					n.leaderChanges.Add(1)
					n.caller.LeaderIs(id)
					n.logger.Info("leader elected", "leader", id, "term", term)
					n.opts.Events.LeaderChanged()
				} else {
					n.logger.Info("no leader", "term", term)
				}
			}
			n.leaderChanged.Changed()
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) raftConfig(logger *logging.Raft, noRestore bool) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(n.opts.ID)
	conf.HeartbeatTimeout = n.opts.HeartbeatTimeout
	conf.ElectionTimeout = n.opts.ElectionTimeout
	conf.LeaderLeaseTimeout = n.opts.LeaderLease
	conf.CommitTimeout = n.opts.CommitTimeout
	conf.MaxAppendEntries = maxAppendEntries
	conf.SnapshotInterval = n.opts.SnapshotInterval
	conf.SnapshotThreshold = n.opts.SnapshotThreshold
	conf.TrailingLogs = n.opts.TrailingLogs
	conf.NoSnapshotRestoreOnStart = noRestore
	conf.NoLegacyTelemetry = true
	// memberCheck ends raft after a removal, and logs the reason.
	conf.ShutdownOnRemove = false
	conf.Logger = logger
	return conf
}

// committedIn returns the commit index; ok is false if r does not lead in the term. It
// must read the term after the index.
func committedIn(r *raft.Raft, term uint64) (index uint64, ok bool) {
	if r == nil {
		return 0, false
	}
	index = r.CommitIndex()
	return index, r.State() == raft.Leader && r.CurrentTerm() == term
}

func followsIn(r *raft.Raft, term uint64) bool {
	return r != nil && r.State() == raft.Follower && r.CurrentTerm() == term
}

func isServer(r *raft.Raft, id raft.ServerID) bool {
	if r == nil {
		return false
	}
	config := r.GetConfiguration()
	if config.Error() != nil {
		return false
	}
	_, ok := find(config.Configuration().Servers, string(id))
	return ok
}

// NodeMeta is what a node gossips about itself.
type NodeMeta = gossip.NodeMeta

// meta returns the metadata that this node gossips.
func (n *Node) meta() *NodeMeta {
	return &NodeMeta{
		Id: n.opts.ID, HttpAddress: n.opts.HTTPAdvertise, ClusterAddress: n.advertise,
		Version: n.opts.Version, BootstrapExpect: n.joining.expects(),
		ClusterHash: port.ClusterHash(n.ClusterID()), NewestCommand: n.newestCommand(), Stopping: n.draining.Load(),
	}
}

// ID returns the node's name.
func (n *Node) ID() string { return n.opts.ID }

// LiveNodes returns how many nodes gossip sees now, this one included.
func (n *Node) LiveNodes() int { return max(1, len(n.gossip.Members())) }

// LeaderID returns the leader that this node knows of; "" if there is none.
func (n *Node) LeaderID() string {
	id, _ := n.leader()
	return id
}

// Leads reports whether this node is the leader, as far as it knows.
func (n *Node) Leads() bool { return n.leads() }

// CommitIndex returns the last entry that this node knows to be committed.
func (n *Node) CommitIndex() uint64 { return n.raft.CommitIndex() }

// Committed returns committed entries of this node's log in order, beginning with from.
// They are the same on every node and never change. It returns at most maxEntries and,
// after the first, maxBytes; none if from is not committed yet. It returns ErrLogCut if
// a snapshot has replaced the entries.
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

// NowMs returns replicated time in milliseconds since the Unix epoch: documents are
// stamped with it, and deadlines depend on it. It never goes back on one node.
func (n *Node) NowMs() uint64 { return n.clock.now() }

// halt reports a fatal error.
func (n *Node) halt(err error) {
	n.broken.Store(true)
	n.halted.Do(func() {
		n.logger.Error("fatal error; this node stops", "error", err)
		go n.opts.Halt(err)
	})
}

// stopForGood stops this node because its state must not be used, and keeps it from
// starting again with that state.
func (n *Node) stopForGood(reason error) {
	if err := raftstore.MarkStopped(n.opts.Dir, reason); err != nil {
		// It stops anyway. If it is started again, the fault is found again.
		n.logger.Error("writing "+raftstore.StoppedFile+" failed", "error", err)
	}
	n.halt(fmt.Errorf("%w: %w; %s", ErrStopped, reason, raftstore.RepairHint))
}

// Snapshot takes a snapshot now and cuts the log.
func (n *Node) Snapshot() error { return n.compaction.snapshot() }

// HandOver makes the node not ready, and hands leadership over if it leads. The node
// still serves and forwards, so that requests under way can finish. Shutdown includes it.
func (n *Node) HandOver(ctx context.Context) {
	n.draining.Store(true)
	if n.raft.State() != raft.Leader || n.isOnlyVoter() || n.store.EndedRaft() {
		// After damage, raft has ended and would never answer.
		return
	}
	// A transfer that takes too long may still succeed.
	if err := n.handOver(ctx, ""); err != nil && n.raft.State() == raft.Leader {
		n.logger.Warn("leadership not handed over; the others will elect a leader when this node stops", "error", err)
	}
}

// Shutdown hands leadership over, then stops everything. The state machine stays open:
// the caller closes it. Further calls return the result of the first.
func (n *Node) Shutdown(ctx context.Context) error {
	n.shutdown.Do(func() {
		n.HandOver(ctx)
		done := make(chan error, 1)
		go func() { done <- n.stop() }()
		select {
		case n.shutdownBy = <-done:
		case <-ctx.Done():
			n.shutdownBy = fmt.Errorf("cluster: shutdown: %w", ctx.Err())
		}
	})
	return n.shutdownBy
}

// Abort stops everything at once: it neither hands over its work nor informs other nodes.
func (n *Node) Abort() error {
	n.draining.Store(true)
	n.shutdown.Do(func() {
		n.gossip.Abandon()
		n.port.Close()
		n.shutdownBy = n.stop()
	})
	return n.shutdownBy
}

// stop stops each part before those that it needs. After a failed start, some are nil.
func (n *Node) stop() error {
	n.cancel()
	var errs []error
	if n.gossip != nil {
		errs = append(errs, n.gossip.Close())
	}
	if n.reads != nil {
		n.reads.close()
		n.forwarder.close()
	}
	if n.raft != nil {
		n.store.Release()
		// Raft answers what is under way, and the coalescer waits for those answers.
		errs = append(errs, n.raft.Shutdown().Error(), n.transport.Close())
		close(n.raftEnded)
		n.transport.CloseStreams()
	} else if n.transport != nil {
		errs = append(errs, n.transport.Close())
	}
	if n.proposals != nil {
		n.coalescer.close()
	}
	n.leaderChanged.Changed()
	if n.calls != nil {
		n.calls.Close()
	}
	if n.port != nil {
		n.port.Close()
		n.caller.Close()
	}
	n.background.Wait()
	if n.store != nil {
		errs = append(errs, n.store.Close())
	}
	return errors.Join(errs...)
}

// closeDeadline bounds Close.
const closeDeadline = 10 * time.Second

// Close is Shutdown with a deadline of its own.
func (n *Node) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeDeadline)
	defer cancel()
	return n.Shutdown(ctx)
}
