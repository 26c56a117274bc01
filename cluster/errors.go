package cluster

import (
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/cluster/port"
	"github.com/floeberg/floeberg/cluster/raftstore"
)

var (
	// ErrUnavailable is returned when no leader responded before the deadline. The proposal was not applied and never
	// will be.
	ErrUnavailable = errors.New("cluster: no leader could be reached in time")
	// ErrUnknown is returned when a transaction was proposed and no outcome arrived before
	// the deadline: it may have been applied or not.
	ErrUnknown = errors.New("cluster: the outcome of the proposal is unknown")
	// ErrBusy is returned when the queue of proposals is full. Nothing was proposed.
	ErrBusy = errors.New("cluster: too many proposals are waiting")
	// ErrInvalidTransaction is returned when a transaction breaks a rule and can
	// never be proposed.
	ErrInvalidTransaction = errors.New("cluster: invalid transaction")
	// ErrClosed is returned once the node is shut down.
	ErrClosed = port.ErrClosed
	// ErrInUse is returned when another process holds the data directory.
	ErrInUse = raftstore.ErrInUse
	// ErrLogLost is returned when the node's files show that the log has lost entries, its term or its vote.
	ErrLogLost = raftstore.ErrLogLost
	// ErrUnsettled is returned with ErrUnavailable when a read could return older data than this node served before its
	// restart.
	ErrUnsettled = errors.New("since its start this node may lack data that it has shown before; it waits for a leader")
	// ErrLogCut is returned when a requested entry is no longer in the log, because a snapshot has replaced it.
	ErrLogCut = errors.New("cluster: the entry was cut off the log")
	// ErrTooOld is returned when the log holds commands that this binary does not know.
	ErrTooOld = errors.New("cluster: this binary is too old for its data directory")
	// ErrDamaged is returned when a file of this node does not match its checksum, or when further writes could damage it.
	ErrDamaged = raftstore.ErrDamaged
	// ErrDiverged is the reason for stopping a node if its state differs from the others'.
	ErrDiverged = errors.New("its state differs from that of the other nodes")
	// ErrLostChanges is the reason for stopping a node if the leader lacks committed entries that the node has.
	ErrLostChanges = raftstore.ErrLostChanges
	// ErrStopped is returned when a node must not run with its data directory.
	ErrStopped = raftstore.ErrStopped
	// ErrNoRaftFiles is returned when a cluster can't be recovered from a directory.
	ErrNoRaftFiles = errors.New("cluster: nothing to recover from")
	// ErrRemoved is returned when the node is no longer a member of its cluster.
	ErrRemoved = errors.New("cluster: this node was removed from the cluster")
	// ErrSuperseded is returned with ErrUnavailable or ErrUnknown once this cluster has learned of a successor: a cluster that
	// was restored or recovered from this cluster's data; see Node.Keep.
	ErrSuperseded = errors.New("this cluster takes no changes, because another one was restored or recovered from it")
	// ErrUpgradeRequired is returned with ErrUnavailable while the cluster uses a command version below command.OldestWritten.
	ErrUpgradeRequired = errors.New("changes are refused until the upgrade is final, because the data is from before the last release: " +
		"run this release on all members, and remove those that are permanently lost; with --upgrade manual, then run floeberg cluster upgrade finish")
	// ErrRefused is returned when a change of the membership was refused; see Refusal.
	ErrRefused = errors.New("cluster: refused")
	// ErrDisk is returned when this node's disk is full or too slow to replicate the log. Other nodes may be able to
	// serve the request.
	ErrDisk = errors.New("cluster: this node's disk is full or too slow")
	// ErrDiskHangs is returned while a node refuses requests because its disk does not respond. It wraps ErrDisk.
	ErrDiskHangs = fmt.Errorf("%w", ErrDisk)
	// ErrNoSuchNode is returned when a named node is neither a member nor visible in gossip.
	ErrNoSuchNode = errors.New("cluster: no such node")
	// ErrNotReady is returned when a node should get no requests now; see Node.Ready.
	ErrNotReady = errors.New("cluster: not ready")
	// ErrOptions is returned when options are missing or contradict each other.
	ErrOptions = errors.New("cluster: bad options")
)

// These errors mean that a retry may succeed. Callers get them only wrapped in
// ErrUnavailable.
var (
	errNoLeader    = errors.New("no leader is known")
	errNotLeader   = errors.New("not the leader")
	errTermNotOpen = errors.New("the leader has not yet applied an entry of its term")
)

// foreignDataHint is advice for the operator. It is appended to error messages about a node that has the data of another cluster.
const foreignDataHint = `its data directory may have changes that exist nowhere else: stop it and see the last one with "floeberg cluster recover --survey"; if none is needed, move its data aside ("floeberg cluster reset")`
