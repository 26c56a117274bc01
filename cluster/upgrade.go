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
)

// upgradePoll is how often a leader checks whether all members know a newer version.
const upgradePoll = time.Second

// upgrades raises the cluster's command version as soon as every member applies a
// newer one than is in use.
type upgrades struct {
	consensus interface {
		leads() bool
		servers() ([]raft.Server, error)
		nextChange() <-chan struct{}
	}
	machine versioned
	gossip  interface {
		NextChange() <-chan struct{}
		Last(id string) (gossip.Member, bool)
	}
	// changes keeps the membership as it is while it is locked.
	changes interface {
		lock(ctx context.Context) bool
		unlock()
	}
	statuses func(context.Context, []raft.Server) []memberStatus
	write    func(*command.Command) error
	logger   *slog.Logger

	// blocked is why the leader does not raise the version, a string.
	blocked atomic.Value
}

func (u *upgrades) why() string {
	why, _ := u.blocked.Load().(string)
	return why
}

// run ends with the node: members may be replaced by newer programs at any time.
func (u *upgrades) run(ctx context.Context) {
	logged := ""
	for {
		members, leader := u.gossip.NextChange(), u.consensus.nextChange()
		reason := ""
		if inUse, newest := u.machine.CommandVersions(); u.consensus.leads() && inUse < newest {
			reason = u.raise(ctx, inUse)
		}
		if reason != logged && reason != "" {
			u.logger.Info("command version not raised yet", "because", reason)
		}
		u.blocked.Store(reason)
		logged = reason
		select {
		case <-members:
		case <-leader:
		case <-time.After(upgradePoll):
		case <-ctx.Done():
			return
		}
	}
}

// raise raises the command version to the newest that all members apply, or returns why
// it can't. No node can join meanwhile.
func (u *upgrades) raise(ctx context.Context, inUse uint32) (reason string) {
	if !u.changes.lock(ctx) {
		return ""
	}
	defer u.changes.unlock()
	to, reason := u.commonVersion(ctx, inUse)
	if reason != "" {
		return reason
	}
	err := u.write(&command.Command{Kind: &command.Command_RaiseVersion{RaiseVersion: &command.RaiseVersion{Version: to}}})
	if err != nil {
		return fmt.Sprintf("raising it to %d failed: %v", to, err)
	}
	u.logger.Info("command version raised; older programs can no longer take part", "from", inUse, "to", to)
	return ""
}

// commonVersion returns the newest command version that every member applies, voter or
// not. It asks the members, because one may run an older program than it last gossiped.
// For a member that is down the gossiped version counts.
func (u *upgrades) commonVersion(ctx context.Context, inUse uint32) (to uint32, reason string) {
	servers, err := u.consensus.servers()
	if err != nil {
		return 0, fmt.Sprintf("the members are not known: %v", err)
	}
	to = newestCommand(u.machine)
	for _, m := range u.statuses(ctx, servers) {
		newest := orFirstVersion(m.status.GetNewestCommand())
		if m.err != nil {
			last, seen := u.gossip.Last(string(m.server.ID))
			if !seen {
				return 0, fmt.Sprintf("%s is down and its program's version is unknown: start it, or remove it", m.server.ID)
			}
			newest = orFirstVersion(last.GetNewestCommand())
		}
		if newest <= inUse {
			return 0, fmt.Sprintf("%s knows command versions up to %d: upgrade it", m.server.ID, newest)
		}
		to = min(to, newest)
	}
	return to, ""
}

// orFirstVersion returns the version that a node sent. The first programs sent none.
func orFirstVersion(version uint32) uint32 { return max(version, command.FirstVersion) }

// checkCompatible refuses a node whose program does not apply the command version in
// use: it would stop at the first log entry.
func checkCompatible(hello *HelloResponse, inUse uint32) error {
	oldest, newest := orFirstVersion(hello.GetOldestCommand()), orFirstVersion(hello.GetNewestCommand())
	switch {
	case newest < inUse:
		return refuse("%s runs a program that is too old: the cluster uses command version %d, and it knows up to %d: upgrade it",
			hello.GetId(), inUse, newest)
	case oldest > inUse:
		return refuse("%s runs a program that is too new: the cluster uses command version %d, and it knows %d and up: "+
			"start it with a program that knows %d, or upgrade the cluster first", hello.GetId(), inUse, oldest, inUse)
	}
	return nil
}

// checkKnown refuses a log that ends with a command which this program does not know.
// The state machine would stop there as well, but only after the node has joined.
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
