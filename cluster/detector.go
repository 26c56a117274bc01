package cluster

import (
	"context"
	"errors"
	"log/slog"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// fallbackFactor is the factor by which raft's own timeouts and its leader lease exceed Options.HeartbeatTimeout. Raft's timeouts are only a
// fallback: they matter if the failure detector does not manage to replace the leader first.
const fallbackFactor = 2

// The reasons for which a follower considers its leader lost.
var (
	errLeaderRefuses     = errors.New("its machine refuses connections")
	errLeaderSteppedDown = errors.New("it has stepped down")
	errLeaderSilent      = errors.New("it did not respond within the heartbeat timeout")
)

// failureDetector detects that this follower has lost its leader, earlier than raft's own timers would. The section "Failover" of
// DESIGN.md has the reasons.
type failureDetector struct {
	// timeout is Options.HeartbeatTimeout.
	timeout time.Duration
	raft    interface {
		State() raft.RaftState
		CurrentTerm() uint64
		LeaderWithID() (raft.ServerAddress, raft.ServerID)
		LastContact() time.Time
	}
	// nextChange signals a new leader or role. streamEnded signals that an incoming Raft stream was closed.
	nextChange  func() <-chan struct{}
	streamEnded <-chan struct{}
	status      func(ctx context.Context, id, address string) (*StatusResponse, error)
	// longestWait returns how long the oldest read or proposal has waited for the leader.
	longestWait func(leader string) time.Duration
	// votes reports whether this node is a voter. Nonvoters take no part in a takeover, and may be far away.
	votes   func() bool
	replace func(ctx context.Context, leader raft.ServerID, term uint64)
	logger  *slog.Logger

	// checked is the time at which the last check ended.
	checked time.Time
}

func (d *failureDetector) run(ctx context.Context) {
	for ctx.Err() == nil {
		changed := d.nextChange()
		term := d.raft.CurrentTerm() // read the term first, so that the leader is not from an earlier term
		address, id := d.raft.LeaderWithID()
		if id == "" || d.raft.State() != raft.Follower {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		if !d.awaitSuspicion(ctx, changed) {
			continue
		}
		var cause error
		if d.votes() {
			cause = d.check(ctx, string(id), string(address))
		}
		if cause != nil && ctx.Err() == nil && d.raft.CurrentTerm() == term {
			d.logger.Info("the leader is lost", "leader", id, "term", term, "because", cause)
			d.replace(ctx, id, term)
		}
		d.checked = time.Now()
	}
}

// silence returns the time since the leader's last message or since the last check, whichever is shorter.
func (d *failureDetector) silence() time.Duration {
	return min(time.Since(d.raft.LastContact()), time.Since(d.checked))
}

// awaitSuspicion waits until a stream ends or a heartbeat is missing. It returns false if the leader changes or the context ends first.
func (d *failureDetector) awaitSuspicion(ctx context.Context, changed <-chan struct{}) bool {
	for d.silence() < d.timeout/2 {
		select {
		case <-time.After(d.timeout/2 - d.silence()):
		case <-d.streamEnded:
			return true
		case <-changed:
			return false
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// check calls the leader. It returns the reason if the leader is lost, and nil otherwise.
func (d *failureDetector) check(ctx context.Context, id, address string) error {
	began := time.Now()
	// Always wait at least half of the timeout for a response, because the silence may mean that this node has stalled while the leader works.
	ctx, cancel := context.WithTimeout(ctx, max(d.timeout-d.overdue(id), d.timeout/2))
	defer cancel()
	for pauses := leaderPauses(); ctx.Err() == nil; {
		status, err := d.status(ctx, id, address)
		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
			return errLeaderRefuses
		case err != nil:
			backoff.Sleep(ctx, pauses.Next()) // A broken connection does not mean that the leader is gone, so dial again.
		case status.GetState() != raft.Leader.String():
			return errLeaderSteppedDown
		default:
			return nil
		}
	}
	if d.raft.LastContact().After(began) {
		return nil
	}
	return errLeaderSilent
}

// overdue returns how long a heartbeat or a response from the leader has been overdue.
func (d *failureDetector) overdue(leader string) time.Duration {
	heartbeatPause := fallbackFactor * d.timeout / 5 // raft's longest pause between heartbeats
	heartbeat := d.silence() - heartbeatPause
	response := min(d.silence(), d.longestWait(leader))
	return max(heartbeat, response)
}
