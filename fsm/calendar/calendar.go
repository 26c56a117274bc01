// Package calendar relates the two times of a cluster. Steady time advances while nodes run, and never leaps or goes back.
// Replicated time is the date that users see: steady time plus an offset, which changes when the cluster follows a leap of the clocks.
// All times are milliseconds since the Unix epoch.
package calendar

import "slices"

// The numbers below are part of the replicated format.
const (
	// MaxStepMs is the largest step of the clocks that does not count as a leap. Iceberg's Java client accepts metadata
	// that is twice as far ahead.
	MaxStepMs = 30_000
	// TrustDelayMs is how long the cluster must run after a leap or a start until it trusts the clocks.
	TrustDelayMs = 24 * 60 * 60 * 1000
	// maxGaps bounds the gaps of a calendar.
	maxGaps = 32
)

// Calendar relates replicated time to steady time. It is immutable. In the zero value both times are equal.
type Calendar struct {
	// OffsetMs is replicated time minus steady time.
	OffsetMs int64
	Gaps     Gaps
}

// Time returns the replicated time at a steady time. 0 stays 0.
func (c Calendar) Time(steadyMs uint64) uint64 { return add(steadyMs, c.OffsetMs) }

// Steady returns the steady time at a replicated time. 0 stays 0.
func (c Calendar) Steady(timeMs uint64) uint64 { return add(timeMs, -c.OffsetMs) }

func add(ms uint64, by int64) uint64 {
	switch {
	case ms == 0:
		return 0
	case by < 0:
		return ms - min(uint64(-by), ms-1)
	}
	return sum(ms, uint64(by))
}

// Leap returns the gaps after replicated time has jumped from fromMs to toMs. The skipped time does not count toward
// any age. off says that the cluster was not running.
func (gaps Gaps) Leap(fromMs, toMs uint64, off bool) Gaps {
	next := slices.Clone(gaps.At(fromMs))
	if toMs > sum(fromMs, MaxStepMs) {
		next = append(next, Gap{FromMs: fromMs, ToMs: toMs, Off: off})
	}
	if len(next) > maxGaps {
		next[1].FromMs, next[1].Off = next[0].FromMs, next[0].Off && next[1].Off
		next = next[1:]
	}
	// A jump backward shortens or removes the newest gaps.
	for back := fromMs - min(toMs, fromMs); back > 0 && len(next) > 0; {
		last := &next[len(next)-1]
		part := min(back, last.ToMs-last.FromMs)
		last.ToMs, back = last.ToMs-part, back-part
		if last.ToMs-last.FromMs <= MaxStepMs {
			next = next[:len(next)-1]
		}
	}
	return next
}

// startTrustDelayMs is how long after a cluster start the clocks may undo the gap of that start. It is short, because
// the downtime before most starts is real.
const startTrustDelayMs = 60 * 60 * 1000

// TakenBack reports whether clocks that are behind replicated time merely undo the gaps of recent leaps or starts.
func (gaps Gaps) TakenBack(nowMs, clocksMs uint64) bool {
	var skipped uint64
	for _, g := range gaps {
		if nowMs < gaps.TrustedFrom(g) && (!g.Off || nowMs < gaps.skip(g.ToMs, startTrustDelayMs)) {
			skipped += g.ToMs - g.FromMs
		}
	}
	return skipped > 0 && clocksMs+skipped+MaxStepMs >= nowMs
}
