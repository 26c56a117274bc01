package cluster

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// firstTakeoverPause is the pause after the first poll of the voters. It is short, because all voters notice a leader's crash
// at about the same time.
const firstTakeoverPause = 2 * time.Millisecond

// takeover starts an election as soon as a quorum has lost the leader. Raft still runs the election itself, so a wrong decision
// to start one is safe and costs only that election. The section "Failover" of DESIGN.md has the reasons.
type takeover struct {
	self string
	// timeout is Options.HeartbeatTimeout.
	timeout time.Duration
	raft    interface {
		State() raft.RaftState
		CurrentTerm() uint64
		LeaderWithID() (raft.ServerAddress, raft.ServerID)
	}
	transport interface {
		ForgetLeader(term uint64)
		Campaign()
	}
	servers  func() ([]raft.Server, error)
	statuses func(context.Context, []raft.Server) []memberStatus
	// canLead reports whether this node would be a working leader.
	canLead func() bool
	logger  *slog.Logger

	// lostTerm is the term of the leader that this node tries to replace; 0 if the node tries to replace no leader.
	lostTerm atomic.Uint64
}

// isOffered reports whether this node offers to replace the leader of a term.
func (t *takeover) isOffered(term uint64) bool {
	return term > 0 && t.lostTerm.Load() == term && t.canLead()
}

// votes reports whether this node is a voter.
func (t *takeover) votes() bool {
	servers, err := t.servers()
	return err == nil && slices.Contains(votersOf(servers), t.self)
}

// replace makes this node forget the leader of the given term, and then polls the voters. If the poll shows that this node should lead next,
// replace starts an election.
func (t *takeover) replace(ctx context.Context, leader raft.ServerID, term uint64) {
	t.lostTerm.Store(term)
	t.transport.ForgetLeader(term)
	if !t.awaitQuorum(ctx, leader, term) {
		t.lostTerm.Store(0)
		return
	}
	// Leave lostTerm set, so that this node keeps offering to take over. Then no other voter starts an election while this node
	// writes its new term.
	t.logger.Warn("a quorum has lost the leader; starting an election", "leader", leader, "term", term)
	t.transport.Campaign()
}

// awaitQuorum polls the voters until a quorum would elect this node. If this node hears from a leader or an election begins in the meantime,
// awaitQuorum returns false.
func (t *takeover) awaitQuorum(ctx context.Context, leader raft.ServerID, term uint64) bool {
	servers, err := t.servers()
	if err != nil {
		return false
	}
	needed := quorum(len(votersOf(servers)))
	voters := slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return !isVoter(s) || s.ID == leader })
	pauses := t.pauses()
	waitedForRival := false
	for ctx.Err() == nil && t.isLeaderless(term) {
		statuses := t.poll(ctx, voters)
		switch {
		case successorAmong(statuses, term, needed) != t.self:
			pauses.Wait(ctx)
		case !waitedForRival && slices.ContainsFunc(statuses, mayBeRival):
			waitedForRival = true
			backoff.Sleep(ctx, pauses.Longest)
		default:
			return t.isLeaderless(term)
		}
	}
	return false
}

// pauses returns the pauses between polls.
func (t *takeover) pauses() backoff.Pauses {
	return backoff.Pauses{First: firstTakeoverPause, Longest: t.timeout / 10}
}

// isLeaderless reports whether this node is a follower without a leader in the term.
func (t *takeover) isLeaderless(term uint64) bool {
	_, leader := t.raft.LeaderWithID()
	return leader == "" && t.raft.State() == raft.Follower && t.raft.CurrentTerm() == term
}

// poll returns the status of the voters that respond.
func (t *takeover) poll(ctx context.Context, voters []raft.Server) (statuses []*StatusResponse) {
	ctx, cancel := context.WithTimeout(ctx, t.timeout/2)
	defer cancel()
	for _, member := range t.statuses(ctx, voters) {
		if member.err == nil {
			statuses = append(statuses, member.status)
		}
	}
	return statuses
}

// mayBeRival reports whether a voter could start a competing election while this node takes over. There are two such cases:
//   - The voter still knows a leader, and so has not offered to take over yet.
//   - Raft's timeout has made the voter a candidate.
func mayBeRival(s *StatusResponse) bool {
	return s.GetLeaderId() != "" || s.GetState() == raft.Candidate.String()
}

// successorAmong returns the voter that should start the election. Among the voters that offer to take over, it picks the
// one with the newest log, and breaks ties by the smallest id. It returns "" if that voter would not get the needed votes,
// or if a later term has begun.
func successorAmong(statuses []*StatusResponse, term uint64, needed int) string {
	var leaderless, offers []*StatusResponse
	for _, s := range statuses {
		if s.GetTerm() > term {
			return ""
		}
		canVote := !s.GetAbstains() && s.GetDiskProblem() == "" && s.GetState() != raft.Shutdown.String()
		if s.GetLeaderId() != "" || !canVote {
			continue
		}
		leaderless = append(leaderless, s)
		if s.GetOffersTakeover() {
			offers = append(offers, s)
		}
	}
	if len(offers) == 0 {
		return ""
	}
	successor := slices.MaxFunc(offers, compareSuccessors)
	votes := slices.DeleteFunc(leaderless, func(s *StatusResponse) bool { return compareLogs(s, successor) > 0 })
	if len(votes) < needed {
		return ""
	}
	return successor.GetId()
}

// compareSuccessors orders voters so that the greatest has the newest log, and then the smallest id.
func compareSuccessors(a, b *StatusResponse) int {
	return cmp.Or(compareLogs(a, b), cmp.Compare(b.GetId(), a.GetId()))
}

// compareLogs compares the logs of two leaderless nodes as an election does: first by last term, then by last index.
func compareLogs(a, b *StatusResponse) int {
	return cmp.Or(cmp.Compare(a.GetLastTerm(), b.GetLastTerm()), cmp.Compare(a.GetLastIndex(), b.GetLastIndex()))
}
