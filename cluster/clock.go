package cluster

import (
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// clock estimates replicated time: the last time that the leader sent, plus the time since
// then on the monotonic clock. Leaders keep it close to the clocks of a majority of voters, so
// a minority of wrong clocks has no effect, even if the leader's is one of them.
type clock struct {
	machine interface{ TimeMs() (uint64, time.Time) }
	wall    func() time.Time // this machine's clock, which may be wrong
	logger  *slog.Logger

	mu     sync.Mutex
	leader reading // replicated time that a leader has sent since the start
	last   uint64  // highest estimate that was returned
	// A majority of the voters' clocks has reached lower, and a majority has not passed upper.
	// They differ if not all voters answer. Only the leader knows upper.
	lower, upper reading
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

// slowdown is by which part replicated time runs slower while it is ahead. Then leases and
// deadlines last longer by that part.
const slowdown = 8

// estimate returns replicated time; 0 if there is none yet. The caller holds c.mu.
func (c *clock) estimate() uint64 {
	from := c.leader
	if ms, at := c.machine.TimeMs(); ms > from.ms {
		from = reading{ms, at}
	}
	best := from.now()
	if upper := c.upper.now(); upper > 0 && best > upper {
		best = max(upper, best-(best-from.ms)/slowdown)
	}
	return max(c.last, best, c.lower.now())
}

// now returns replicated time, and this machine's before there is any. It never goes
// back.
func (c *clock) now() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last = c.estimate(); c.last == 0 {
		return c.read()
	}
	return c.last
}

// read returns the time of this machine's clock.
func (c *clock) read() uint64 { return uint64(max(c.wall().UnixMilli(), 1)) }

// stamp returns the timestamp for a leader's next entry. This machine's clock only counts
// if there was no leader since the start and the clocks of a majority are unknown.
func (c *clock) stamp() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = c.estimate()
	if c.leader.ms == 0 && c.lower.ms == 0 {
		c.last = max(c.last, c.read())
	}
	c.leader = reading{c.last, time.Now()}
	return c.last
}

// heard takes over the leader's time; 0 means that the leader does not know it.
func (c *clock) heard(leader uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if leader > c.leader.ms {
		c.leader = reading{leader, time.Now()}
	}
}

// known returns replicated time for deadlines and other nodes; 0 until the node has heard from a
// leader. A restarted node knows only the time when it stopped.
func (c *clock) known() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leader.ms > 0 {
		c.last = c.estimate()
		return c.last
	}
	return 0
}

// compare learns the time from the clocks of the voters if a majority answers, and returns warnings.
func (c *clock) compare(members []memberStatus) []string {
	var clocks []uint64
	for _, m := range members {
		if isVoter(m.server) {
			clocks = append(clocks, m.clock.now())
		}
	}
	needed := quorum(len(clocks))
	clocks = slices.DeleteFunc(slices.Sorted(slices.Values(clocks)), func(ms uint64) bool { return ms == 0 })
	if len(clocks) < needed {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lower, c.upper = reading{clocks[len(clocks)-needed], time.Now()}, reading{clocks[needed-1], time.Now()}
	c.measured = true
	c.replicated.count(c.logger, max(c.estimate(), c.upper.ms)-c.upper.ms, timeAhead)
	return c.replicated.warnings(timeAhead)
}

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
