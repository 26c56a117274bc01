package cluster

import (
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
)

// clock estimates steady time: the last time that the leader sent, plus the time since
// then on the monotonic clock. Leaders keep it close to the clocks of a majority of voters, so
// a minority of wrong clocks has no effect, even if the leader's is one of them. It makes no leaps: see timekeeper.
type clock struct {
	machine interface {
		SteadyMs() (uint64, time.Time)
		Calendar() calendar.Calendar
	}
	wall   func() time.Time // this machine's clock, which may be wrong
	logger *slog.Logger

	mu     sync.Mutex
	leader reading // steady time that a leader has sent since the start
	// found is set once a leader has sent the time, or this node has found it as the first leader since its start.
	found bool
	last  uint64 // highest estimate that was returned since then
	// offsetMs is the calendar's offset at the last estimate.
	offsetMs int64
	// A majority of the voters' clocks has reached lower, and a majority has not passed upper. They differ if not all
	// voters respond. Only the leader knows upper.
	lower, upper reading
	// leaped is the nearer of both if they were a leap away from replicated time.
	leaped reading
	// measured is set from a comparison until its result is announced.
	measured bool
	// own is between this machine's clock and lower, replicated between replicated time and upper.
	own, replicated difference
}

// reading is a time in milliseconds, 0 if it is unknown, and when it was read.
type reading struct {
	ms uint64
	at time.Time
}

// now returns the present time of the clock.
func (r reading) now() uint64 {
	if r.ms == 0 {
		return 0
	}
	return r.ms + uint64(max(time.Since(r.at), 0).Milliseconds())
}

// slowdown is by which part steady time runs slower while it is ahead. Then leases and
// deadlines last longer by that part.
const slowdown = 8

func (c *clock) calendar() calendar.Calendar { return c.machine.Calendar() }

// estimate returns steady time; 0 if there is none yet. The caller holds c.mu.
func (c *clock) estimate() uint64 {
	dates := c.calendar()
	ms, at := c.machine.SteadyMs()
	applied := reading{ms, at}
	if dates.OffsetMs != c.offsetMs && max(c.last, c.leader.now()) > applied.now()+calendar.MaxStepMs {
		// This node has counted time that the leader, which did not reach it, has put into the offset.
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

// now returns steady time, and this machine's before there is any. It does not go back once it is found. Before that, the node
// counts the time since its own start, which the first leader may have put into the offset.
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

// heard takes over a leader's time; 0 means that the leader does not know it.
func (c *clock) heard(leader uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.found = c.found || leader > 0
	if leader > c.leader.ms {
		c.leader = reading{leader, time.Now()}
	}
}

// known returns steady time for deadlines and other nodes; 0 until the node has heard from a
// leader. A restarted node knows only the time when it stopped.
func (c *clock) known() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.found {
		return 0
	}
	c.last = c.estimate()
	return c.last
}

// compare learns the time from the clocks of the voters. It returns the time that a majority has reached, or 0 if too
// few have responded.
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

// isLeap reports whether two times are a leap apart.
func isLeap(a, b uint64) bool { return max(a, b)-min(a, b) > calendar.MaxStepMs }

// leap returns the time of the clocks of most voters if it is a leap away from replicated time; otherwise 0.
func (c *clock) leap() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if clocks := c.leaped.now(); clocks > 0 && isLeap(clocks, c.calendar().Time(c.estimate())) {
		return clocks
	}
	return 0
}

// heardLeap takes over what leap returned on the leader.
func (c *clock) heardLeap(clocks uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaped = reading{clocks, time.Now()}
}

// stepWarnings returns a warning while replicated time is ahead by less than a leap.
func (c *clock) stepWarnings() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.replicated.warnings(timeAhead)
}

// read returns the time of this machine's clock.
func (c *clock) read() uint64 { return uint64(max(c.wall().UnixMilli(), 1)) }

// announce returns the time that a majority of the voters' clocks has reached, once after each comparison, and
// otherwise 0. A pause during a comparison makes its result wrong. If it was repeated, the members would warn of their clocks.
func (c *clock) announce() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.measured {
		return 0
	}
	c.measured = false
	return c.lower.now()
}

// agree takes over what announce returned on the leader, and returns warnings.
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
	// minComparisons is more than one, because processes pause during a comparison.
	minComparisons = 3
	// comparisonPause is the shortest time between two comparisons that count. Requests that
	// waited for a node's start arrive together, and all of them are late.
	comparisonPause = maxDifference / 4
)

// difference is how far two clocks are apart. More than maxDifference counts only after minComparisons in a row have found it.
type difference struct {
	by    time.Duration
	found int
	last  time.Time
}

// count adds a comparison, and logs the warning when it begins.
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
