package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// SteadyMs estimates steady time, which deadlines and the expiry of values use. It never goes back.
func (n *Node) SteadyMs() uint64 { return n.clock.now() }

// Calendar returns the relation of replicated time to steady time in this node's state.
func (n *Node) Calendar() calendar.Calendar { return n.clock.calendar() }

// NowMs estimates replicated time. Before a leader has stamped an entry, it is this machine's time.
func (n *Node) NowMs() uint64 { return n.Calendar().Time(n.SteadyMs()) }

// LeapMs returns the time of the clocks of most voters while it is a leap away from replicated time; otherwise 0.
func (n *Node) LeapMs() uint64 { return n.clock.leap() }

// Time is the cluster's time as a node knows it.
type Time struct {
	// NowMs is replicated time. ClocksMs is the time of the clocks of most voters if it is a leap away; otherwise it equals NowMs.
	NowMs, ClocksMs uint64
	// Gaps count toward no delay that protects data.
	Gaps calendar.Gaps
}

// Ahead returns how far replicated time is ahead of the clocks.
func (t Time) Ahead() time.Duration {
	return time.UnixMilli(int64(t.NowMs)).Sub(time.UnixMilli(int64(t.ClocksMs)))
}

// Time returns the cluster's time. It calls no other node.
func (n *Node) Time() Time {
	dates := n.Calendar()
	now := dates.Time(n.SteadyMs())
	return Time{NowMs: now, ClocksMs: cmp.Or(n.LeapMs(), now), Gaps: dates.Gaps.At(now)}
}

// CompareClocks is Time after a look at the voters' clocks. It needs no leader, but a majority of the voters.
func (n *Node) CompareClocks(ctx context.Context) (Time, error) {
	servers, err := n.consensus.servers()
	if err == nil {
		err = n.timekeeper.compare(ctx, servers)
	}
	return n.Time(), err
}

// SetTime sets replicated time to the clocks of most voters, if they are a leap away in either direction.
func (m *Membership) SetTime(ctx context.Context) error {
	return m.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_SET_TIME})
}
