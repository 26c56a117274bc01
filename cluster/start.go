package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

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

// Start starts a node. It returns once the node's components are running, which may be before there is a leader. The
// context bounds only the start.
func Start(ctx context.Context, opts Options, machine Machine) (*Node, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	n := newNode(&opts, machine)
	if err := n.start(ctx); err != nil {
		n.draining.Store(true)
		return nil, errors.Join(err, n.stop())
	}
	return n, nil
}

// start starts the components in dependency order: the files, the port, raft, gossip (through which others find this
// node), and finally the call server and the background work.
func (n *Node) start(ctx context.Context) (err error) {
	var found atomic.Pointer[gossip.Gossip] // some components need gossip, but start before gossip does
	logger := logging.NewRaft(n.opts.Logger)
	logger.MayBeAbsent = func(node string) bool { return found.Load().MayBeAbsent(node) }
	if err := n.openStore(ctx, logger); err != nil {
		return err
	}
	// Load the cluster's id before the port opens, so that nodes of another cluster are refused.
	n.identity.notes = n.store
	if err := n.identity.recall(n.store.Log()); err != nil {
		return err
	}
	streams, err := n.openPort(&found)
	if err != nil {
		return err
	}
	if err := n.startRaft(streams, logger); err != nil {
		return err
	}
	if err := n.followGossipKey(); err != nil {
		return err
	}
	n.gossip, err = gossip.Start(ctx, gossip.Options{
		ID: n.opts.ID, ClusterName: n.opts.ClusterName, Listen: n.opts.GossipListen, Advertise: n.opts.GossipAdvertise,
		Key: n.opts.GossipKey, KeyringFile: n.opts.KeyringFile, Join: n.opts.Join, Expect: n.opts.BootstrapExpect,
		Meta: n.meta, Halt: n.halt, OpenTransport: n.opts.OpenGossip, Logger: n.opts.Logger,
	})
	if err != nil {
		return err
	}
	found.Store(n.gossip)
	n.makeParts(streams)
	if problem := n.startedAlone(); problem != "" {
		n.logger.Warn("this node does not join the others", "problem", problem)
	}
	n.calls = n.serveCalls()
	n.runParts()
	return nil
}

// openStore opens raft's files, checks them against the state machine, and applies the committed entries.
func (n *Node) openStore(ctx context.Context, logger *logging.Raft) (err error) {
	n.store, err = raftstore.Open(raftstore.Options{
		Dir: n.opts.Dir, Watch: n.opts.Disk.Do, Logger: logger, Damaged: n.halt, Lost: n.stopForLoss, Configured: n.configuration.update,
		Received: func(bytes int) { n.catchUp.received.Add(int64(bytes)) }, SnapshotTaken: n.opts.Events.SnapshotTaken,
	})
	if err != nil {
		return err
	}
	if _, err := n.store.Check(n.machine); err != nil {
		return err
	}
	if err := checkKnown(n.store.Log(), newestCommand(n.machine)); err != nil {
		return err
	}
	err = n.store.Replay(ctx, n.machine)
	if errors.Is(err, fsm.ErrForeignSnapshot) {
		return fmt.Errorf("%w; after an interrupted recovery, move the state directory into the newest before-recovery directory and start again: "+
			"the state is rebuilt from the log and the snapshot", err)
	}
	if err != nil {
		return err
	}
	n.unsettled, err = findUnsettled(ctx, n.store, n.machine, n.catchUp)
	return err
}

// openPort opens the cluster port. It also creates the components that use the port and must exist before gossip starts.
func (n *Node) openPort(found *atomic.Pointer[gossip.Gossip]) (_ *raftStreams, err error) {
	n.admission = &admission{
		self: n.opts.ID, clusterID: n.clusterID, expect: n.opts.expects(), others: func() []string { return found.Load().Others() },
	}
	n.port, err = port.Open(port.Options{
		Listen: n.opts.Listen, Advertise: n.opts.Advertise, TLS: n.opts.TLS, CertificatesRead: n.opts.Events.CertificatesRead,
		Accepts: n.admission.accepts, Dial: n.opts.Dial, OpenListener: n.opts.OpenListener, Logger: n.opts.Logger,
	})
	if err != nil {
		return nil, err
	}
	n.caller = calls.NewCaller(n.opts.ID, n.port, n.clusterID, n.logger)
	n.caller.MetSuccessor = n.succession.meet
	n.helloClient = &helloClient{self: n.opts.ID, advertise: n.port.Address(), clusterID: n.clusterID, caller: n.caller}
	if err := n.makeHandshakes(); err != nil {
		return nil, err
	}
	ended := make(chan struct{}, 1)
	return &raftStreams{
		Listener: n.admission.guard(servedListener{n.port.Raft(), ended}), ended: ended,
		self: n.opts.ID, clusterID: n.clusterID, dial: n.port.Dial, locate: n.helloClient.locate,
		addresses: func(node, configured string) []string { return found.Load().Addresses(node, configured) },
		handshake: n.handshakes.exchange, leadingTerm: n.handshakes.leadingTerm, takesPart: n.admission.takesPart,
	}, nil
}

// startRaft starts raft with its transport, and observes it.
func (n *Node) startRaft(streams *raftStreams, logger *logging.Raft) (err error) {
	var ref atomic.Pointer[raft.Raft] // the transport is made before raft
	n.transport, err = transport.New(transport.Options{
		Streams: streams, Closed: n.port.Raft().Closed(), Load: n.store.Log().Load, Logger: logger,
		Committed:        func(term uint64) (uint64, bool) { return committedIn(ref.Load(), term) },
		Follows:          func(term uint64) bool { return followsIn(ref.Load(), term) },
		CandidateFollows: func() bool { return candidateFollows(ref.Load()) },
		Servers:          func() []raft.Server { return latestServers(ref.Load()) },
	})
	if err != nil {
		return fmt.Errorf("cluster: %w", err)
	}
	watched := &watchedMachine{
		Machine: n.machine, log: n.store.Log(), configuration: n.configuration, catchUp: n.catchUp,
		before: n.transport.Announce, after: n.opts.Events.Applied,
		damaged: n.stopForGood, termHistory: n.handshakes.termHistory,
	}
	if n.raft, err = n.store.Start(n.raftConfig(logger), watched, n.transport); err != nil {
		return fmt.Errorf("cluster: raft: %w", err)
	}
	ref.Store(n.raft)
	n.consensus.raft, n.consensus.writes, n.consensus.mute = n.raft, n.store.Writes(), n.transport.Resign
	// If this node has Raft state, it may take part in Raft at once. A node without a term must wait for admission, because its disk may have
	// been replaced. Such a node would have forgotten its earlier votes.
	n.admission.admitted.Store(n.InCluster() || n.raft.CurrentTerm() > 0)
	n.handshakes.raft.Store(n.raft)

	seen := make(chan raft.Observation, 64)
	n.raft.RegisterObserver(raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	}))
	n.goRun(func(ctx context.Context) { n.observe(ctx, seen) })
	return nil
}

// runParts starts the components' background goroutines.
func (n *Node) runParts() {
	createID := func(ctx context.Context) {
		n.upgrades.begin(ctx)
		n.identity.create(ctx, n.consensus.leads, n.NowMs, n.proposals.propose)
	}
	n.goRun(func(context.Context) { n.readIndexes.handleTermStreams(n.admission.guard(n.port.Terms())) })
	n.goRun(func(ctx context.Context) { n.leaderLog.openTerms(ctx, n.timekeeper.begin, createID) })
	n.goRun(n.port.WatchCertificates)
	n.goRun(func(ctx context.Context) { n.identity.watch(ctx, n.gossip.Refresh) })
	n.goRun(n.joining.run)
	n.goRun(func(ctx context.Context) {
		n.catchUp.run(ctx, n.readIndexes.readIndex, n.life.isRemoved, n.opts.ReadyLag)
	})
	n.goRun(n.probe.run)
	n.goRun(n.detector.run)
	n.goRun((&elections{timeout: n.opts.raftElectionTimeout(), raft: n.raft, logger: n.logger}).run)
	n.goRun(n.compaction.replaceDamaged)
	n.goRun(n.compaction.limitLog)
	n.goRun(n.diskGuard.runProbes)
	n.goRun(n.diskGuard.run)
	n.goRun(n.upgrades.run)
	n.goRun(n.autopilot.run)
	n.goRun(n.Verifier.run)
	n.goRun(n.memberCheck.run)
	n.goRun(func(ctx context.Context) { n.handshakes.run(ctx, n.consensus.servers, n.readIndexes.confirming.join) })
	n.goRun(n.memory.run)
	n.goRun(n.watchSuccession)
	n.goRun(n.endAfterLoss)
}

// goRun runs f in the background until the node shuts down. After a panic it runs f again.
func (n *Node) goRun(f func(context.Context)) {
	n.background.Go(func() { background.Run(n.life.ctx, n.logger, f) })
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
			n.consensus.leaderChanged.Changed()
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) raftConfig(logger *logging.Raft) *raft.Config {
	conf := raft.DefaultConfig()
	conf.LocalID = raft.ServerID(n.opts.ID)
	conf.HeartbeatTimeout = fallbackFactor * n.opts.HeartbeatTimeout
	conf.ElectionTimeout = n.opts.raftElectionTimeout()
	conf.LeaderLeaseTimeout = conf.HeartbeatTimeout
	conf.CommitTimeout = n.opts.CommitTimeout
	conf.MaxAppendEntries = maxAppendEntries
	conf.SnapshotInterval = n.opts.SnapshotInterval
	conf.SnapshotThreshold = n.opts.SnapshotThreshold
	conf.TrailingLogs = n.opts.TrailingLogs
	conf.NoSnapshotRestoreOnStart = true // openStore has already restored the snapshot if needed
	conf.NoLegacyTelemetry = true
	// Raft need not shut itself down after a removal: memberCheck does that, and also logs the reason.
	conf.ShutdownOnRemove = false
	conf.Logger = logger
	return conf
}

// committedIn returns the commit index; ok is false if r does not lead in the given term. The function must read the index first and the
// current term second. Terms only grow. So if the current term still matches, the index can't be from a later term.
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

func latestServers(r *raft.Raft) []raft.Server {
	if r == nil {
		return nil
	}
	config := r.GetConfiguration()
	if config.Error() != nil {
		return nil
	}
	return config.Configuration().Servers
}

// candidateFollows reports whether raft is in the candidate state although it knows a leader.
func candidateFollows(r *raft.Raft) bool {
	if r == nil {
		return false
	}
	leader, _ := r.LeaderWithID()
	return leader != "" && r.State() == raft.Candidate
}
