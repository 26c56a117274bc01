package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// SteadyMs estimates steady time, which deadlines and the expiry of values use. It never goes back once this node has
// learned the time from a leader, or has determined it as the leader.
func (n *Node) SteadyMs() uint64 { return n.clock.now() }

// Calendar returns the relation of replicated time to steady time in this node's state.
func (n *Node) Calendar() calendar.Calendar { return n.clock.calendar() }

// NowMs estimates replicated time. Before a leader has stamped an entry, it is this machine's time.
func (n *Node) NowMs() uint64 { return n.Calendar().Time(n.SteadyMs()) }

// LeapMs returns the time of most voters' clocks if it differs from replicated time by more than calendar.MaxStepMs (a leap); otherwise 0.
func (n *Node) LeapMs() uint64 { return n.clock.leap() }

// Time is the cluster's time as a node knows it.
type Time struct {
	// NowMs is replicated time. ClocksMs normally equals NowMs. After a leap it is the time of most voters' clocks; see Node.LeapMs.
	NowMs, ClocksMs uint64
	// Gaps are the skipped intervals of replicated time. Delays that protect data from deletion are paused during them.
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

// CompareClocks queries the voters' clocks, and then returns the same result as Time. It needs a quorum of voters, but no leader.
func (n *Node) CompareClocks(ctx context.Context) (Time, error) {
	servers, err := n.consensus.servers()
	if err == nil {
		err = n.timekeeper.compare(ctx, servers)
	}
	return n.Time(), err
}

// SetTime sets replicated time to the time of most voters' clocks, if those clocks have leaped forward or backward; see Node.LeapMs.
func (m *Membership) SetTime(ctx context.Context) error {
	return m.request(ctx, &MembershipRequest{Kind: MembershipRequest_KIND_SET_TIME})
}
