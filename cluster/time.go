package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// SteadyMs estimates steady time, which is the cluster's time without large jumps; see package calendar. Deadlines and the expiry of values
// use steady time. A follower learns this time from a leader, and a new leader determines the time itself. Once the node knows the time, the
// result never decreases.
func (n *Node) SteadyMs() uint64 { return n.clock.now() }

// Calendar returns the relation of replicated time to steady time in this node's state.
func (n *Node) Calendar() calendar.Calendar { return n.clock.calendar() }

// NowMs estimates replicated time. Until a leader has written a time into a log entry, NowMs returns this machine's time.
func (n *Node) NowMs() uint64 { return n.Calendar().Time(n.SteadyMs()) }

// ExpiryTimeMs returns the time by which credentials expire. It equals NowMs once this node has applied a read index of a leader. Until then
// it is at least this machine's time: after a restart NowMs resumes from the last entry, and only a later entry has the time of an outage.
func (n *Node) ExpiryTimeMs() uint64 {
	steady := n.clock.known()
	if steady > 0 && !n.CurrentAt().IsZero() {
		return n.Calendar().Time(steady)
	}
	return max(n.NowMs(), n.clock.read())
}

// LeapMs returns the time of most voters' clocks if these clocks have leaped, and 0 otherwise. The clocks have leaped if they differ from
// replicated time by more than calendar.MaxStepMs.
func (n *Node) LeapMs() uint64 { return n.clock.leap() }

// Time is the cluster's time as a node knows it.
type Time struct {
	// NowMs is replicated time. ClocksMs normally equals NowMs. After a leap it is the time of most voters' clocks; see Node.LeapMs.
	NowMs, ClocksMs uint64
	// Gaps are the intervals that replicated time has skipped. A gap does not count toward the delays that protect data from deletion.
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
