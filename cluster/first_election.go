package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// firstElection starts the election after a bootstrap, or after a start of all voters. Otherwise raft would first wait one to two
// of its heartbeat timeouts for a leader that does not exist.
type firstElection struct {
	self string
	raft interface {
		State() raft.RaftState
		LeaderWithID() (raft.ServerAddress, raft.ServerID)
		ReloadableConfig() raft.ReloadableConfig
		ReloadConfig(raft.ReloadableConfig) error
	}
	servers func() ([]raft.Server, error)
	// poll returns the status of the voters that respond.
	poll func(context.Context, []raft.Server) []*StatusResponse
	// pauses are the pauses between two polls.
	pauses backoff.Pauses
	logger *slog.Logger
}

// run polls the voters until all respond, and starts the election if this node has the newest log, and then the smallest id.
// It returns early if a voter knows a leader, or if raft's timer fires.
//
// A quorum without a leader is not enough: two followers that restart together would depose a healthy leader.
func (e *firstElection) run(ctx context.Context) {
	servers, err := e.servers()
	if err != nil || !slices.Contains(votersOf(servers), e.self) {
		return
	}
	voters := slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return !isVoter(s) })
	if len(voters) == 1 {
		e.skipTimer()
		return
	}
	pauses := e.pauses
	for ctx.Err() == nil && e.waitsForLeader() {
		statuses := e.poll(ctx, voters)
		if slices.ContainsFunc(statuses, hasOrReplacesLeader) {
			return
		}
		if len(statuses) == len(voters) {
			if slices.MaxFunc(statuses, compareSuccessors).GetId() == e.self {
				e.skipTimer()
			}
			return
		}
		pauses.Wait(ctx)
	}
}

func (e *firstElection) waitsForLeader() bool {
	_, leader := e.raft.LeaderWithID()
	return leader == "" && e.raft.State() == raft.Follower
}

// skipTimer makes raft begin its pre-vote now, unless it has heard from a leader.
func (e *firstElection) skipTimer() {
	timeouts := e.raft.ReloadableConfig()
	longer := timeouts
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	// Raise the heartbeat timeout and lower it again: raft stops waiting for a leader when the timeout is lowered.
	err := errors.Join(e.raft.ReloadConfig(longer), e.raft.ReloadConfig(timeouts))
	if err != nil {
		e.logger.Warn("the election can't be started early", "error", err)
	}
}

func hasOrReplacesLeader(s *StatusResponse) bool {
	return s.GetLeaderId() != "" || s.GetOffersTakeover()
}
