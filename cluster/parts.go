package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/floeberg/floeberg/cluster/internal/wake"
)

// newNode returns a node with only the components that need neither files nor sockets.
func newNode(opts *Options, machine Machine) *Node {
	running, cancel := context.WithCancel(context.Background())
	n := &Node{opts: opts, machine: machine, logger: opts.Logger.With("component", "cluster"), cancel: cancel}
	n.lost = make(chan struct{}, 1)
	n.life = &lifetime{ctx: running, removed: make(chan struct{}), timeout: opts.ProposeTimeout}
	n.identity = &identity{machine: machine, logger: n.logger}
	n.clock = &clock{machine: machine, offsetMs: machine.Calendar().OffsetMs, wall: opts.Wall, logger: n.logger}
	n.succession = &succession{machine: machine, logger: n.logger, recordSoon: make(chan struct{}, 1), predecessors: make(map[string]time.Time)}
	n.consensus = &consensus{
		life: n.life, silence: silenceBound * opts.HeartbeatTimeout, leaderChanged: wake.NewSignal(), raftEnded: make(chan struct{}),
		resigned: wake.NewSignal(),
	}
	n.configuration, n.catchUp = newConfiguration(), &catchUp{machine: machine}
	n.clusterIdentity = clusterIdentity{clusterID: n.identity.clusterID, inCluster: n.consensus.inCluster}
	return n
}

// makeHandshakes creates the handshake component and loads its persisted results. It must run before raft opens its
// first stream.
func (n *Node) makeHandshakes() error {
	saveSoon := make(chan struct{}, 1)
	terms, members := &termHistory{machine: n.machine, saveSoon: saveSoon}, newDivergenceDetector()
	n.handshakes = &handshakes{
		self: n.opts.ID, identity: n.identity, admission: n.admission, termHistory: terms, divergence: members, log: n.store.Log(),
		caller: n.caller, stop: n.stopForLoss, saveSoon: saveSoon, roundSoon: make(chan struct{}, 1), logger: n.logger,
	}
	n.memory = &memory{
		notes: n.store, termHistory: terms, divergence: members, admission: n.admission, failing: n.store.Writes().Failing,
		saveSoon: saveSoon, logger: n.logger,
	}
	n.admission.minVoteIndex.notes = n.store
	return errors.Join(n.memory.load(), n.admission.minVoteIndex.load())
}

// makeParts creates the components that need raft and gossip. Each receives only the components and options that it
// uses.
func (n *Node) makeParts(streams *raftStreams) {
	o := n.opts
	n.peers = &peers{
		self: Peer{ID: o.ID, Cluster: n.port.Address(), HTTP: o.HTTPAdvertise, Version: o.Version}, servers: n.consensus.servers, gossip: n.gossip,
	}
	n.statusPoller = &statusPoller{consensus: n.consensus, clock: n.clock, caller: n.caller, ownStatus: n.handleStatus}
	n.diskGuard = &diskGuard{
		self: o.ID, dir: o.Dir, hangAfter: max(minHang, hangHeartbeats*o.HeartbeatTimeout), watch: o.Disk, consensus: n.consensus,
		setCandidacy: n.transport.SetCandidacy, logFails: n.store.Writes().Failing, lastSync: n.store.LastSync,
		status: n.statusPoller.status, logger: n.logger,
	}
	n.makeFailover(streams)
	n.makeReads(streams)
	n.makeProposals()
	n.makeMembership()
	n.compaction = &compaction{
		store: n.store, raft: n.raft, machine: n.machine, progress: n.catchUp, logger: n.logger,
		threshold: o.SnapshotThreshold, trailing: o.TrailingLogs, logBytes: o.LogBytes, interval: o.SnapshotInterval,
	}
	n.Verifier = &Verifier{
		clusterIdentity: n.clusterIdentity, self: o.ID, interval: o.VerifyInterval, life: n.life, consensus: n.consensus, machine: n.machine,
		caller: n.caller, logger: n.logger, log: n.store.Log(), stop: n.stopForGood,
	}
	n.KeyRotation = &KeyRotation{
		clusterIdentity: n.clusterIdentity, self: o.ID, timeout: o.ProposeTimeout, consensus: n.consensus, keyring: n.gossip.Keys(),
		list: n.peers.list, caller: n.caller, logger: n.logger,
	}
}

func (n *Node) makeFailover(streams *raftStreams) {
	n.takeover = &takeover{
		self: n.opts.ID, timeout: n.opts.HeartbeatTimeout, raft: n.raft, transport: n.transport, servers: n.consensus.servers,
		statuses: n.statusPoller.statuses, canLead: n.canLead, logger: n.logger,
	}
	n.detector = &failureDetector{
		timeout: n.opts.HeartbeatTimeout, raft: n.raft, nextChange: n.consensus.nextChange, streamEnded: streams.ended,
		status: n.statusPoller.status, longestWait: n.caller.LongestWait, votes: n.takeover.votes, replace: n.takeover.replace, logger: n.logger,
	}
}

func (n *Node) makeReads(streams *raftStreams) {
	n.readIndexes = &readIndexes{
		self: n.opts.ID, life: n.life, consensus: n.consensus, clock: n.clock, caller: n.caller,
		openStream: streams.openTerms, onRequest: n.opts.Events.ReadIndex, logger: n.logger,
	}
	n.readIndexes.open()
	n.reads = &reads{
		life: n.life, machine: n.machine, inCluster: n.inCluster, readIndex: n.readIndexes.readIndex, unsettled: n.unsettled.check,
		writes: n.store.Writes(), progress: n.catchUp, readyDelay: n.opts.ReadyDelay, checkDisk: n.consensus.checkDisk,
	}
	n.probe = &probe{
		self: n.opts.ID, life: n.life, timeout: max(n.opts.ReadyDelay, n.consensus.silence), consensus: n.consensus, caller: n.caller,
		askOnce: n.readIndexes.askOnce, learn: n.reads.learn,
	}
}

func (n *Node) makeProposals() {
	o := n.opts
	n.leaderLog = &leaderLog{
		self: o.ID, enqueueTimeout: o.ElectionTimeout, raft: n.raft, consensus: n.consensus, machine: n.machine, clock: n.clock,
		succession: n.succession, proposed: o.Events.Proposed, logger: n.logger,
	}
	n.timekeeper = &timekeeper{
		leapAfter: o.LeapAfter, clock: n.clock, statuses: n.statusPoller.statuses,
		awaitApplied: n.leaderLog.awaitApplied, write: n.leaderLog.write, logger: n.logger,
	}
	n.proposals = &proposals{
		self: o.ID, life: n.life, consensus: n.consensus, clock: n.clock, caller: n.caller, readIndex: n.readIndexes.readIndex,
		checkSuccessor: n.succession.check, onForward: o.Events.Forwarded, tracer: o.Tracer, logger: n.logger,
	}
	n.proposals.coalescer = newBatcher(o.QueueLength, o.QueueBytes, entriesInFlight, n.leaderLog.apply)
	n.proposals.forwarder = newBatcher(o.QueueLength, o.QueueBytes, callsInFlight, n.proposals.forward)
}

// makeMembership creates the components that change the membership or depend on membership changes.
func (n *Node) makeMembership() {
	o := n.opts
	first := &firstElection{
		self: o.ID, raft: n.raft, servers: n.consensus.servers, poll: n.takeover.poll, pauses: n.takeover.pauses(), logger: n.logger,
	}
	n.joining = &joining{
		self: o.ID, advertise: n.port.Address(), gossipAdvertise: o.GossipAdvertise, expect: o.expects(), elect: first.run,
		raft: n.raft, consensus: n.consensus, machine: n.machine, admission: n.admission, helloClient: n.helloClient, gossip: n.gossip,
		clusterID: n.clusterID, adoptRecovered: n.identity.adoptRecovered, recoveredAt: n.store.RecoveredAt, logger: n.logger,
	}
	n.handover = &handover{
		self: o.ID, timeout: o.HeartbeatTimeout, raft: n.raft, list: n.peers.list, status: n.statusPoller.status, setHandingOver: n.transport.SetHandingOver,
	}
	records := &memberRecords{machine: n.machine, propose: n.proposals.propose}
	changer := &changer{
		self: o.ID, enqueueTimeout: o.ElectionTimeout, readyLag: o.ReadyLag,
		raft: n.raft, consensus: n.consensus, machine: n.machine, configuration: n.configuration, records: records,
		helloClient: n.helloClient, statusPoller: n.statusPoller, handOver: n.handover.handOver, clusterID: n.clusterID, nowMs: n.NowMs, logger: n.logger,
		voterCheck: &voterCheck{
			self: o.ID, life: n.life, silence: n.consensus.silence, term: n.consensus.term,
			statuses: n.statusPoller.statuses, lastContact: n.transport.LastContact,
		},
		finishUpgrade: func(ctx context.Context) error { return n.upgrades.raise(ctx, finalVersion) },
		setTime:       n.timekeeper.setNow,
		changing:      make(chan struct{}, 1),
	}
	n.Membership = &Membership{
		commitIndex: n.raft.CommitIndex, clusterIdentity: n.clusterIdentity, self: o.ID, life: n.life, consensus: n.consensus, caller: n.caller, change: changer.change,
		gossip: n.gossip, configuration: n.configuration, notJoined: n.joining.why,
	}
	n.autopilot = &autopilot{
		interval: o.StatusInterval, stabilizeAfter: o.StabilizeAfter, removeDeadAfter: o.RemoveDeadAfter, timeout: o.ProposeTimeout,
		consensus: n.consensus, configuration: n.configuration, timekeeper: n.timekeeper, record: records.get,
		statuses: n.statusPoller.statuses, change: changer.change, clusterID: n.clusterID, logger: n.logger,
		unreached: &unreached{handOver: n.handover.handOver, pauses: unreachedPauses(), logger: n.logger},
	}
	n.memberCheck = &memberCheck{
		self: o.ID, advertise: n.port.Address(), life: n.life, consensus: n.consensus, machine: n.machine, configuration: n.configuration,
		caller: n.caller, clusterID: n.clusterID, otherAddresses: n.peers.otherAddresses, requestAdd: n.helloClient.requestAdd, admission: n.admission,
		change: changer.change, confirm: n.readIndexes.confirming.join, spans: n.handshakes.termHistory.list, stop: n.stopForLoss, logger: n.logger,
	}
	n.upgrades = &upgrades{
		began: time.Now(), consensus: n.consensus, machine: n.machine, gossip: n.gossip, changes: changer,
		statuses: n.statusPoller.statuses, write: n.leaderLog.write, logger: n.logger,
	}
}
