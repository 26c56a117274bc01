package cluster

import (
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// clock estimates steady time (see package calendar): the last time that the leader sent, plus the monotonic time
// elapsed since then. Leaders steer steady time toward the wall clocks of a majority of voters, so a minority of wrong
// clocks has no effect, even if it includes the leader's. Steady time does not follow a leap (a large jump) of the wall
// clocks; timekeeper handles those.
type clock struct {
	machine interface {
		SteadyMs() (uint64, time.Time)
		Calendar() calendar.Calendar
	}
	wall   func() time.Time // this machine's clock, which may be wrong
	logger *slog.Logger

	mu     sync.Mutex
	leader reading // the latest steady time received from a leader since this node started
	// found is set once this node has received the time from a leader, or has determined it as the leader.
	found bool
	last  uint64 // the highest estimate returned since found was set
	// offsetMs is the calendar's offset at the last estimate.
	offsetMs int64
	// lower and upper are bounds for the median of the voters' clocks. A majority of the clocks shows lower or a later time, and a
	// majority shows upper or an earlier time. The two bounds can differ if not all voters respond. Only the leader knows upper.
	lower, upper reading
	// leaped is the time to which the voters' clocks have jumped. It is set only if that time is far from replicated time. The leader takes it
	// from the field lower or upper, whichever is closer to replicated time.
	leaped reading
	// measured is true if the method compare has measured the voters' clocks, and the method announce has not returned that result yet.
	measured bool
	// The field "own" tracks how far this machine's clock is from the bound c.lower. The field "replicated" tracks how far replicated time is
	// ahead of the bound c.upper.
	own, replicated difference
}

// reading is a sample of a clock. ms is the clock's value, or 0 if it is unknown. at is when the sample was taken.
type reading struct {
	ms uint64
	at time.Time
}

// now returns the sampled value plus the time elapsed since the sample; 0 if the value is unknown.
func (r reading) now() uint64 {
	if r.ms == 0 {
		return 0
	}
	return r.ms + uint64(max(time.Since(r.at), 0).Milliseconds())
}

// slowdown controls how steady time is corrected while it is ahead of the voters' clocks: steady time then runs slower by the
// fraction 1/slowdown. Leases and deadlines last correspondingly longer.
const slowdown = 8

func (c *clock) calendar() calendar.Calendar { return c.machine.Calendar() }

// estimate returns steady time; 0 if there is none yet. The caller holds c.mu.
func (c *clock) estimate() uint64 {
	dates := c.calendar()
	ms, at := c.machine.SteadyMs()
	applied := reading{ms, at}
	if dates.OffsetMs != c.offsetMs && max(c.last, c.leader.now()) > applied.now()+calendar.MaxStepMs {
		// While this node was out of contact with the leader, it added the elapsed time to its estimate of steady time. The leader
		// added the same period to the calendar's offset instead. Discard the local estimate, so that the period is not counted
		// twice.
		c.leader, c.last = applied, 0
	}
	c.offsetMs = dates.OffsetMs
	from := c.leader
	if applied.ms > from.ms {
		from = applied
	}
	best := from.now()
	if upper := dates.Steady(c.upper.now()); upper > 0 && best > upper {
		best = max(upper, best-(best-from.ms)/slowdown)
	}
	if lower := dates.Steady(c.lower.now()); lower > best && lower-best <= calendar.MaxStepMs {
		best = lower
	}
	return max(c.last, best)
}

// now returns steady time, or this machine's wall clock if there is no steady time yet. Once c.found is set, the result is monotonic. Until
// then, the result is a local estimate that includes the time since this node's start. The first leader may add that time to the calendar's
// offset, and not to steady time. In that case the result steps back.
func (c *clock) now() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.estimate()
	if c.found {
		c.last = now
	}
	if now == 0 {
		return c.read()
	}
	return now
}

// stamp returns the timestamp for a leader's next entry.
func (c *clock) stamp() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = c.estimate()
	c.leader = reading{c.last, time.Now()}
	return c.last
}

// heard records the steady time that a leader has sent; 0 means that the leader does not know the time.
func (c *clock) heard(leader uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.found = c.found || leader > 0
	if leader > c.leader.ms {
		c.leader = reading{leader, time.Now()}
	}
}

// known returns steady time, or 0 until this node has learned the time from a leader. Use it for deadlines and for messages to other nodes.
// The node's own estimate is unsuitable for these, because after a restart the estimate resumes from the time at which the node stopped.
func (c *clock) known() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.found {
		return 0
	}
	c.last = c.estimate()
	return c.last
}

// compare updates the bounds c.lower and c.upper from the voters' clocks. It returns the latest time that a majority of these clocks has
// reached, or 0 if too few voters have responded.
func (c *clock) compare(members []memberStatus) uint64 {
	var clocks []uint64
	for _, m := range members {
		if isVoter(m.server) {
			clocks = append(clocks, m.clock.now())
		}
	}
	needed := quorum(len(clocks))
	clocks = slices.DeleteFunc(slices.Sorted(slices.Values(clocks)), func(ms uint64) bool { return ms == 0 })
	if len(clocks) < needed {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lower, c.upper = reading{clocks[len(clocks)-needed], time.Now()}, reading{clocks[needed-1], time.Now()}
	c.measured, c.leaped = true, reading{}
	if !c.found {
		return c.lower.ms
	}
	now := c.calendar().Time(c.estimate())
	ahead := max(now, c.upper.ms) - c.upper.ms
	if nearest := min(max(now, c.lower.ms), c.upper.ms); isLeap(now, nearest) {
		c.leaped, ahead = reading{nearest, time.Now()}, 0
	}
	c.replicated.count(c.logger, ahead, timeAhead)
	return c.lower.ms
}

// isLeap reports whether two times differ by more than calendar.MaxStepMs.
func isLeap(a, b uint64) bool { return max(a, b)-min(a, b) > calendar.MaxStepMs }

// leap detects a jump of the voters' clocks. If most of these clocks differ from replicated time by more than calendar.MaxStepMs, leap returns
// the time that the clocks show. Otherwise it returns 0.
func (c *clock) leap() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if clocks := c.leaped.now(); clocks > 0 && isLeap(clocks, c.calendar().Time(c.estimate())) {
		return clocks
	}
	return 0
}

// heardLeap records the time to which the voters' clocks have jumped, or 0 if they have not. The leader sends this
// value in its status requests; see leap.
func (c *clock) heardLeap(clocks uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaped = reading{clocks, time.Now()}
}

// stepWarnings returns a warning while replicated time is ahead of the voters' clocks, but not far enough for isLeap.
func (c *clock) stepWarnings() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.replicated.warnings(timeAhead)
}

// read returns the time of this machine's clock.
func (c *clock) read() uint64 { return uint64(max(c.wall().UnixMilli(), 1)) }

// announce returns the time that a majority of the voters' clocks has reached, as measured by compare. It returns each measurement only once,
// and then 0 until the next measurement. A process pause can distort a measurement. If members received a distorted time repeatedly, they
// would warn that their own clocks are wrong.
func (c *clock) announce() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.measured {
		return 0
	}
	c.measured = false
	return c.lower.now()
}

// agree stores the majority time that the leader has announced. It returns a warning if this machine's clock differs
// from that time.
func (c *clock) agree(agreed uint64) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if agreed > 0 {
		c.lower = reading{agreed, time.Now()}
		c.own.count(c.logger, c.read()-agreed, clockDiffers)
	}
	return c.own.warnings(clockDiffers)
}

// ahead returns how far this machine's clock is ahead of those of most nodes.
func (c *clock) ahead() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.own.by
}

const (
	timeAhead    = "replicated time, which new tables get, is %s ahead because clocks were wrong: it slows down until it matches them again"
	clockDiffers = "the clock differs from most nodes by %s: check NTP or chrony on all nodes"
)

const (
	maxDifference = time.Second
	// minComparisons is how many comparisons must find a clock difference before it is reported. A single one can be
	// distorted by a process pause.
	minComparisons = 3
	// comparisonPause is the minimum interval between two comparisons that count toward minComparisons. Requests that
	// queued up during a node's start arrive together, and all carry an outdated time.
	comparisonPause = maxDifference / 4
)

// difference tracks the skew between two clocks. A skew above maxDifference is reported only after minComparisons
// consecutive comparisons have found it.
type difference struct {
	by    time.Duration
	found int
	last  time.Time
}

// count records a measured skew of ms milliseconds. It logs a warning when the skew is first confirmed.
func (d *difference) count(logger *slog.Logger, ms uint64, format string) {
	by, before := time.Duration(ms)*time.Millisecond, d.found
	if by.Abs() < maxDifference/2 {
		d.found = 0
	} else if by.Abs() > maxDifference && time.Since(d.last) > comparisonPause {
		d.found, d.last = d.found+1, time.Now()
	}
	if by.Abs() <= maxDifference || d.found >= minComparisons {
		d.by = by
	}
	if before < minComparisons && d.found == minComparisons {
		logger.Warn(d.warnings(format)[0])
	}
}

// warnings returns a warning if the clocks are too far apart.
func (d *difference) warnings(format string) []string {
	if d.found < minComparisons {
		return nil
	}
	return []string{fmt.Sprintf(format, d.by.Round(maxDifference/10))}
}
