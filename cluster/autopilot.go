package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// autopilot changes the membership without an operator while this node leads. It promotes nonvoters that have been healthy for a
// while. If RemoveDeadAfter is set, it also removes voters that have been down for that long.
type autopilot struct {
	// These are StatusInterval, StabilizeAfter, RemoveDeadAfter and ProposeTimeout of Options.
	interval, stabilizeAfter, removeDeadAfter, timeout time.Duration

	consensus interface {
		leads() bool
		term() uint64
	}
	configuration *configuration
	timekeeper    *timekeeper
	record        func(id string) (*state.Member, bool, error)
	statuses      func(context.Context, []raft.Server) []memberStatus
	change        func(context.Context, *MembershipRequest) *MembershipResponse
	clusterID     func() string
	unreached     *unreached
	logger        *slog.Logger

	// term is the term in which this node, as leader, observed the members. Observations from earlier terms are
	// discarded.
	term uint64
	seen map[string]*memberHealth
}

// memberHealth records the time at which a member became healthy or went down.
type memberHealth struct {
	fitSince  time.Time // zero while the member is unhealthy
	downSince time.Time // zero while the member responds
}

func (a *autopilot) run(ctx context.Context) {
	a.seen = make(map[string]*memberHealth)
	due := tick.After(a.interval)
	for {
		select {
		case <-due:
			due = tick.After(a.interval)
		case <-ctx.Done():
			return
		}
		if !a.consensus.leads() {
			clear(a.seen)
			continue
		}
		if now := a.consensus.term(); now != a.term {
			clear(a.seen)
			a.term = now
		}
		_, servers := a.configuration.committed()
		members := a.statuses(ctx, servers)
		a.timekeeper.observe(a.term, members)
		a.observe(members)
		a.unreached.observe(ctx, a.term, members)
		if id := a.toPromote(members); id != "" {
			a.apply(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_PROMOTE, Id: id})
		} else if id := a.toRemove(members); id != "" {
			a.logger.Warn("removing a voter that has been down for longer than remove-dead-after", "id", id, "after", a.removeDeadAfter)
			a.apply(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_REMOVE, Id: id})
		}
	}
}

// apply makes a membership change and ignores the result. The changer logs a refusal itself, and the autopilot decides again in
// its next round.
func (a *autopilot) apply(ctx context.Context, req *MembershipRequest) {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	a.change(ctx, req)
}

// observe updates the time at which each member became healthy or went down.
func (a *autopilot) observe(members []memberStatus) {
	now := time.Now()
	for _, m := range members {
		h := a.seen[string(m.server.ID)]
		if h == nil {
			h = &memberHealth{}
			a.seen[string(m.server.ID)] = h
		}
		switch {
		case m.err != nil:
			h.fitSince = time.Time{}
			if h.downSince.IsZero() {
				h.downSince = now
			}
			continue
		case unhealthy(m.status, a.clusterID()) != "":
			h.fitSince = time.Time{}
		case h.fitSince.IsZero():
			h.fitSince = now
		}
		h.downSince = time.Time{}
	}
}

// toPromote returns a nonvoter that should be promoted now; "" if there is none.
func (a *autopilot) toPromote(members []memberStatus) string {
	for _, m := range members {
		id := string(m.server.ID)
		if m.err != nil || isVoter(m.server) || m.status.GetNonvoter() {
			continue
		}
		h := a.seen[id]
		if h.fitSince.IsZero() || time.Since(h.fitSince) < a.stabilizeAfter {
			continue
		}
		if rec, _, err := a.record(id); err != nil || rec.GetHeld() {
			continue // an operator demoted it
		}
		return id
	}
	return ""
}

// minVoters is the number of voters below which the autopilot never shrinks the cluster.
const minVoters = 3

// toRemove returns a voter that should be removed now; "" if there is none. At least three voters must remain. The
// responding voters must also form a quorum of the current configuration, which still counts the voters that are down.
func (a *autopilot) toRemove(members []memberStatus) string {
	if a.removeDeadAfter <= 0 {
		return ""
	}
	voters, responding, oldest := 0, 0, ""
	for _, m := range members {
		if !isVoter(m.server) {
			continue
		}
		voters++
		if m.err == nil {
			responding++
			continue
		}
		id := string(m.server.ID)
		if time.Since(a.seen[id].downSince) >= a.removeDeadAfter &&
			(oldest == "" || a.seen[id].downSince.Before(a.seen[oldest].downSince)) {
			oldest = id
		}
	}
	if voters-1 < minVoters || responding < quorum(voters) {
		return ""
	}
	return oldest
}
