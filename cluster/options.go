package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/trace"
)

// Dial opens a connection to another node's cluster address.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// Options configure a node. A field with the zero value gets the default that is named in its comment.
type Options struct {
	// ID is the node's unique and stable name. Required.
	ID string
	// Dir is the directory for the Raft log and snapshots. Required.
	Dir string
	// Version is the binary's version, for status displays.
	Version string

	// Listen is the address of the cluster port: Raft and node-to-node calls. Required.
	Listen string
	// Advertise is where others reach the cluster port. Default: Listen.
	Advertise string
	// HTTPAdvertise is where clients reach this node.
	HTTPAdvertise string
	// TLS are the files for mutual TLS on the cluster port. Default: plain TCP.
	TLS *TLSFiles
	// OtherCertificates returns further certificates, so that the status warns before they expire. It must not block.
	// Optional.
	OtherCertificates func() []Certificate

	// GossipListen is the address for gossip. Default: no gossip, which only works for a
	// cluster of one node.
	GossipListen string
	// GossipAdvertise is where others reach this node's gossip. Default: GossipListen.
	GossipAdvertise string
	// GossipKey encrypts gossip: 16, 24 or 32 bytes. It is ignored if KeyringFile has
	// keys. Default: no encryption.
	GossipKey []byte
	// KeyringFile stores the gossip keys, which can change while the node runs. Default: the keys are not persisted.
	KeyringFile string
	// Join lists the gossip addresses of other nodes. The list may include this node's own address.
	Join []string
	// BootstrapExpect is how many new nodes bootstrap the cluster. With NeverBootstrap, this
	// node only joins an existing cluster. Default: 1.
	BootstrapExpect int
	// Nonvoter makes the node remain a nonvoter until an operator promotes it. It replicates the whole state and serves
	// reads. It does not bootstrap a cluster.
	Nonvoter bool
	// Host names the machine that runs the node. Voters with the same Host are assumed to fail together. Default:
	// unknown.
	Host string
	// ClusterName separates clusters that share a network. Default: none.
	ClusterName string

	// HeartbeatTimeout is how long a leader may be silent before the followers replace it. A crashed leader is replaced at once.
	// Default: 350 ms, longer than the usual stalls of a busy virtual machine.
	HeartbeatTimeout time.Duration
	// ElectionTimeout is how long a candidate waits before it tries again. The effective value is at least twice the
	// HeartbeatTimeout. Default: HeartbeatTimeout.
	ElectionTimeout time.Duration
	// CommitTimeout is how often an idle leader checks whether a follower lacks entries or the latest commit index. This
	// interval limits how fast a follower catches up. Default: 50 ms.
	CommitTimeout time.Duration
	// SnapshotThreshold is the number of entries after which a snapshot is taken and the log is compacted. Snapshots
	// are only needed for log compaction, because the state machine is durable. Default: 32768.
	SnapshotThreshold uint64
	// SnapshotInterval is how often the node checks whether it has reached SnapshotThreshold. Default: 2 min.
	SnapshotInterval time.Duration
	// TrailingLogs is how many entries remain after log compaction, so that a restarted node can catch up from the log.
	// Default: 65536.
	TrailingLogs uint64
	// LogBytes limits the size of the log. To enforce the limit, a snapshot is taken and the log is compacted to half
	// of LogBytes. Default: 1 GiB.
	LogBytes int64

	// StatusInterval is how often a leader asks all members for their status. Default: 1 s.
	StatusInterval time.Duration
	// StabilizeAfter is how long a new member must have been healthy without a break before
	// the autopilot promotes it. Default: 10 s, enough to notice an unstable node.
	StabilizeAfter time.Duration
	// RemoveDeadAfter is how long a voter must have been down before the leader removes it. Default: 0, which leaves
	// removals to the operator.
	RemoveDeadAfter time.Duration
	// ManualUpgrade keeps the cluster at its command version until FinishUpgrade, as long as this node is a member.
	// Default: the leader raises the version as soon as all members can apply it.
	ManualUpgrade bool

	// ProposeTimeout bounds proposals and reads if their context has no deadline.
	// Default: 30 s.
	ProposeTimeout time.Duration
	// QueueLength bounds the number of proposals that wait on a node. Default: 4096.
	QueueLength int
	// QueueBytes bounds the total size of these proposals. Default: 64 MiB.
	QueueBytes int
	// ReadyLag is how many entries a starting node may be behind the leader and still become ready. The same limit
	// applies to the promotion of a nonvoter. Default: 1024.
	ReadyLag uint64
	// ReadyDelay is how long a node may lack a committed entry before it stops being ready. On a node with a slow disk,
	// it also limits how long a read waits for an entry. Default: 2 s.
	ReadyDelay time.Duration

	// VerifyInterval is how often the leader compares the states of all members. A comparison
	// is one small call to each member. Default: never.
	VerifyInterval time.Duration

	// Disk monitors the writes to the Raft log. The server also registers the accesses to its other files here, because
	// the node withdraws from service while a monitored access hangs. Default: a new disk.Watch.
	Disk DiskWatch
	// Logger receives the log. Default: slog.Default().
	Logger *slog.Logger
	// Tracer records spans for incoming node-to-node calls that belong to a traced request. Default: none.
	Tracer *trace.Tracer
	// Events are callbacks for metrics and tests.
	Events Events
	// Halt is called once after a fatal error, in a goroutine of its own. The caller must stop the node then. Default:
	// the error is only logged.
	Halt func(error)
	// Dial opens outgoing connections, below TLS. Tests set Dial, OpenListener and OpenGossip to run nodes on an in-memory
	// network. Default: TCP.
	Dial Dial
	// OpenListener opens the cluster port at Listen, below TLS. Default: TCP.
	OpenListener func(address string) (net.Listener, error)
	// OpenGossip opens the transport of gossip at GossipListen. Default: UDP and TCP.
	OpenGossip func(address string) (memberlist.Transport, error)
	// Wall reads this machine's clock, which may be wrong. Default: time.Now.
	Wall func() time.Time
	// LeapAfter is how long the clocks of most voters must stay ahead after a jump before replicated time follows them.
	// Default: 10 min, which is much longer than a time server needs to correct a machine that booted with a wrong
	// clock.
	LeapAfter time.Duration
}

// NeverBootstrap is the BootstrapExpect of a node that only joins an existing cluster.
const NeverBootstrap = -1

// bootstraps reports whether the node may bootstrap a cluster.
func (o *Options) bootstraps() bool { return o.BootstrapExpect > 0 && !o.Nonvoter }

// expects returns how many nodes bootstrap the cluster; 0 if this node does not bootstrap.
func (o *Options) expects() uint32 {
	if !o.bootstraps() {
		return 0
	}
	return uint32(o.BootstrapExpect)
}

// raftElectionTimeout returns the election timeout to pass to raft. Raft rejects an election timeout below its heartbeat timeout.
func (o *Options) raftElectionTimeout() time.Duration {
	return max(o.ElectionTimeout, fallbackFactor*o.HeartbeatTimeout)
}

const (
	defaultHeartbeat      = 350 * time.Millisecond
	defaultCommitTimeout  = 50 * time.Millisecond
	defaultThreshold      = 32768
	defaultInterval       = 2 * time.Minute
	defaultTrailing       = 65536
	defaultLogBytes       = 1 << 30
	defaultTimeout        = 30 * time.Second
	defaultQueueLength    = 4096
	defaultQueueBytes     = 64 << 20
	defaultReadyLag       = 1024
	defaultReadyDelay     = 2 * time.Second
	defaultStatusInterval = time.Second
	defaultStabilize      = 10 * time.Second
	defaultLeapAfter      = 10 * time.Minute
)

func orDefault[T comparable](v *T, otherwise T) {
	var zero T
	if *v == zero {
		*v = otherwise
	}
}

func (o Options) withDefaults() (Options, error) {
	orDefault(&o.Advertise, o.Listen)
	orDefault(&o.GossipAdvertise, o.GossipListen)
	orDefault(&o.BootstrapExpect, 1)
	orDefault(&o.HeartbeatTimeout, defaultHeartbeat)
	orDefault(&o.ElectionTimeout, o.HeartbeatTimeout)
	orDefault(&o.CommitTimeout, defaultCommitTimeout)
	orDefault(&o.SnapshotThreshold, defaultThreshold)
	orDefault(&o.SnapshotInterval, defaultInterval)
	orDefault(&o.TrailingLogs, defaultTrailing)
	orDefault(&o.LogBytes, defaultLogBytes)
	orDefault(&o.ProposeTimeout, defaultTimeout)
	orDefault(&o.QueueLength, defaultQueueLength)
	orDefault(&o.QueueBytes, defaultQueueBytes)
	orDefault(&o.ReadyLag, defaultReadyLag)
	orDefault(&o.ReadyDelay, defaultReadyDelay)
	orDefault(&o.StatusInterval, defaultStatusInterval)
	orDefault(&o.StabilizeAfter, defaultStabilize)
	orDefault(&o.LeapAfter, defaultLeapAfter)
	orDefault(&o.Logger, slog.Default())
	orDefault[DiskWatch](&o.Disk, new(disk.Watch))
	o.Events.setDefaults()
	if o.Halt == nil {
		o.Halt = func(error) {}
	}
	if o.Wall == nil {
		o.Wall = time.Now
	}
	return o, o.validate()
}

// maxIDBytes bounds the node's id. The gossiped metadata contains this id and two addresses, and must fit memberlist's limit.
const maxIDBytes = 128

func (o Options) validate() error {
	var errs []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	check(o.ID != "", "the node's id is missing")
	check(len(o.ID) <= maxIDBytes, "the node's id is longer than %d bytes", maxIDBytes)
	check(o.Dir != "", "the data directory is missing")
	check(o.Listen != "", "the cluster address is missing")
	check(o.BootstrapExpect >= NeverBootstrap, "bootstrap-expect is negative")
	check(o.bootstraps() || o.GossipListen != "", "a node that does not bootstrap a cluster needs a gossip address, to find one")
	check(o.RemoveDeadAfter >= 0, "remove-dead-after is negative")
	check(o.ElectionTimeout >= o.HeartbeatTimeout, "the election timeout is shorter than the heartbeat timeout")
	check(o.GossipListen != "" || o.BootstrapExpect <= 1, "bootstrap-expect above 1 needs a gossip address")
	check(o.GossipListen != "" || len(o.Join) == 0, "addresses to join need a gossip address")
	switch len(o.GossipKey) {
	case 0, 16, 24, 32:
	default:
		errs = append(errs, fmt.Errorf("the gossip key has %d bytes, not 16, 24 or 32", len(o.GossipKey)))
	}
	for name, address := range map[string]string{
		"cluster address": o.Listen, "advertised cluster address": o.Advertise,
		"gossip address": o.GossipListen, "advertised gossip address": o.GossipAdvertise,
	} {
		if address == "" {
			continue
		}
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			errs = append(errs, fmt.Errorf("the %s is not host:port: %w", name, err))
			continue
		}
		ip := net.ParseIP(host)
		unspecified := host == "" || ip != nil && ip.IsUnspecified()
		check(!unspecified || !strings.HasPrefix(name, "advertised"), "the %s %s is not one that others can reach", name, address)
	}
	if len(errs) > 0 {
		return fmt.Errorf("%w: %w", ErrOptions, errors.Join(errs...))
	}
	return nil
}
