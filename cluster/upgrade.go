package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/gossip"
	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// upgradePoll is how often a leader checks whether all members know a newer version.
const upgradePoll = time.Second

// upgrades raises the cluster's command version as soon as every member supports a newer version. If a member has the option ManualUpgrade,
// the version stays unchanged until FinishUpgrade is called.
type upgrades struct {
	consensus interface {
		leads() bool
		servers() ([]raft.Server, error)
		nextChange() <-chan struct{}
	}
	machine interface {
		versioned
		viewer
	}
	gossip interface {
		NextChange() <-chan struct{}
		Last(id string) (gossip.Member, bool)
	}
	// changes is the lock that blocks membership changes.
	changes interface {
		lock(ctx context.Context) bool
		unlock()
	}
	statuses func(context.Context, []raft.Server) []memberStatus
	write    func(*command.Command) error
	logger   *slog.Logger
	// began is the time at which this node started.
	began time.Time

	// blocked holds a string: the reason why the leader does not raise the version.
	blocked atomic.Value
}

func (u *upgrades) why() string {
	why, _ := u.blocked.Load().(string)
	return why
}

// run keeps checking until the node stops, because members may be upgraded at any time.
func (u *upgrades) run(ctx context.Context) {
	logged := ""
	for {
		members, leader := u.gossip.NextChange(), u.consensus.nextChange()
		reason := ""
		if err := u.raiseIfBehind(ctx, automaticVersion); err != nil {
			reason = err.Error()
		}
		if reason != logged && reason != "" {
			u.logger.Info("command version not raised yet", "because", reason)
		}
		u.blocked.Store(reason)
		logged = reason
		select {
		case <-members:
		case <-leader:
		case <-tick.After(upgradePoll):
		case <-ctx.Done():
			return
		}
	}
}

// begin raises a new cluster to the newest command version that all members support. It ignores ManualUpgrade, because
// a new cluster has no older binary to roll back to. A cluster is new until it has an id, so a leader calls begin after
// opening its term and before creating the id.
func (u *upgrades) begin(ctx context.Context) {
	view, err := u.machine.View()
	if err != nil {
		return // the node is stopping
	}
	_, hasID, err := view.Cluster()
	view.Close()
	if err == nil && !hasID {
		_ = u.raiseIfBehind(ctx, commonVersion) // if this fails, upgrades.run reports the reason later
	}
}

// raiseIfBehind calls raise if this node leads and its binary has a newer version than is in use.
func (u *upgrades) raiseIfBehind(ctx context.Context, rule versionRule) error {
	behind := func() bool { return u.consensus.leads() && commandVersion(u.machine) < newestCommand(u.machine) }
	if !behind() || !u.changes.lock(ctx) {
		return nil
	}
	defer u.changes.unlock()
	if !behind() {
		return nil
	}
	return u.raise(ctx, rule)
}

// raise raises the command version to the one that rule chooses. The caller holds u.changes, so no node can join
// meanwhile.
func (u *upgrades) raise(ctx context.Context, rule versionRule) error {
	versions, err := u.memberVersions(ctx)
	if err != nil {
		return err
	}
	inUse := commandVersion(u.machine)
	to, err := rule(versions, inUse)
	if err != nil || to <= inUse {
		return err
	}
	err = u.write(&command.Command{Kind: &command.Command_RaiseVersion{RaiseVersion: &command.RaiseVersion{Version: to}}})
	if err != nil {
		return fmt.Errorf("raising the command version to %d failed: %w", to, err)
	}
	u.blocked.Store("")
	u.logger.Info("command version raised; older versions can no longer take part", "from", inUse, "to", to)
	return nil
}

// FinishUpgrade raises the command version to the newest one that the members' binaries support, even if some members have
// ManualUpgrade. It returns the version that is then in use. It succeeds if there is nothing to raise. It returns the same errors
// as the methods of Membership. A refusal names the members that are too old or don't respond.
func (n *Node) FinishUpgrade(ctx context.Context) (version uint32, err error) {
	if err := n.Membership.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_FINISH_UPGRADE}); err != nil {
		return 0, err
	}
	if err := n.CatchUp(ctx); err != nil {
		return 0, fmt.Errorf("%w: %s", ErrUnknown, err.Error())
	}
	return commandVersion(n.machine), nil
}

// checkCompatible refuses a node if the node's binary does not support the command version in use. Such a node would stop at the first log
// entry.
func checkCompatible(hello *HelloResponse, inUse uint32) error {
	oldest, newest := hello.GetOldestCommand(), hello.GetNewestCommand()
	switch {
	case newest < inUse:
		return refuse("%s runs a version that is too old: the cluster uses command version %d, and it knows up to %d: upgrade it",
			hello.GetId(), inUse, newest)
	case oldest > inUse:
		return refuse("%s runs a version that is too new: the cluster uses command version %d, and it knows %d and up: "+
			"start it with a binary that supports %d, or upgrade the cluster first", hello.GetId(), inUse, oldest, inUse)
	}
	return nil
}

// checkKnown returns an error if the log ends with a command that this binary does not know. The state machine would stop at
// that command too, but only after the node has joined the cluster.
func checkKnown(log *raftstore.Log, newest uint32) error {
	return log.Backwards(func(entry *raft.Log) (done bool, err error) {
		if entry.Type != raft.LogCommand {
			return false, nil
		}
		if _, err := command.Decode(entry.Data, newest); errors.Is(err, command.ErrUnknownCommand) {
			return true, fmt.Errorf("%w: entry %d of the log: %w", ErrTooOld, entry.Index, err)
		}
		return true, nil // the state machine reports any other fault
	})
}
