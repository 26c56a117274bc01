package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
)

// unreachedPauses returns the backoff between attempts to transfer leadership. The backoff is needed because a transfer may not help. A leader
// that accepts no connections may still be the only node that can connect to the others. The same leader is then reelected, so each attempt
// costs an election and gains nothing.
func unreachedPauses() backoff.Pauses {
	return backoff.Pauses{First: 10 * time.Second, Longest: 10 * time.Minute}
}

// unreached transfers leadership if a quorum of the voters can't call this node. Only the autopilot's goroutine uses this type.
type unreached struct {
	handOver func(ctx context.Context, id string) error
	logger   *slog.Logger

	// reportedIn describes the last status poll. If a quorum of voters reported that they can't call this node, reportedIn is the term of that
	// poll. Otherwise it is 0.
	reportedIn uint64
	pauses     backoff.Pauses
	notBefore  time.Time
}

// observe receives the result of each status poll while this node leads. If a quorum of voters can't call this node in two polls in a row,
// observe transfers leadership. One poll is not enough, because a term's first poll may still describe the previous leader.
func (u *unreached) observe(ctx context.Context, term uint64, members []memberStatus) {
	voters := 0
	var failing []string
	for _, m := range members {
		if isVoter(m.server) {
			voters++
			if m.status.GetCannotCallLeader() {
				failing = append(failing, string(m.server.ID))
			}
		}
	}
	if len(failing) < quorum(voters) {
		u.reportedIn = 0
		if time.Now().After(u.notBefore) {
			u.pauses.Reset()
		}
		return
	}
	again := u.reportedIn == term
	u.reportedIn = term
	if !again || time.Now().Before(u.notBefore) {
		return
	}
	u.notBefore = time.Now().Add(u.pauses.Next())
	u.logger.Warn("handing leadership over, because a quorum of the voters can't call this node; check its firewall and its cluster address", "voters", failing)
	if err := u.handOver(ctx, ""); err != nil {
		u.logger.Warn("leadership not handed over", "error", err)
	}
}
