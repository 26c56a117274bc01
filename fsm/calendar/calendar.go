// Package calendar relates the two times of a cluster. Steady time advances while nodes run, and never leaps or goes back.
// Replicated time is the date that users see: steady time plus an offset, which changes when the cluster follows a leap of the clocks.
// All times are milliseconds since the Unix epoch.
package calendar

import "slices"

// The constants below are part of the replicated format.
const (
	// MaxStepMs is the threshold for a leap: only a larger jump of the clocks counts as one. Iceberg's Java client tolerates
	// metadata timestamps that are up to twice MaxStepMs in the future.
	MaxStepMs = 30_000
	// TrustDelayMs is how long the cluster must run before it trusts the clocks again. The delay begins at a leap of the clocks, or at a start
	// of the cluster.
	TrustDelayMs = 24 * 60 * 60 * 1000
	// maxGaps limits the number of gaps in a calendar.
	maxGaps = 32
)

// Calendar relates replicated time to steady time. It is immutable. In the zero value both times are equal.
type Calendar struct {
	// OffsetMs is replicated time minus steady time.
	OffsetMs int64
	Gaps     Gaps
}

// Time converts steady time to replicated time. It returns 0 for 0.
func (c Calendar) Time(steadyMs uint64) uint64 { return add(steadyMs, c.OffsetMs) }

// Steady converts replicated time to steady time. It returns 0 for 0.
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

// Leap returns the updated gaps after replicated time has jumped from fromMs to toMs. A forward jump adds a gap, so
// that the skipped time is excluded from ages and delays. off is set if the jump is due to cluster downtime.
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

// startTrustDelayMs is a time window after a cluster start. Each start records the preceding downtime as a gap. If the clocks
// jump back within the window, the jump may cancel that gap. The window is short, because the recorded downtime is usually real
// and not a clock error.
const startTrustDelayMs = 60 * 60 * 1000

// TakenBack reports whether setting replicated time back from nowMs to clocksMs would only undo recent gaps.
func (gaps Gaps) TakenBack(nowMs, clocksMs uint64) bool {
	var skipped uint64
	for _, g := range gaps {
		if nowMs < gaps.TrustedFrom(g) && (!g.Off || nowMs < gaps.skip(g.ToMs, startTrustDelayMs)) {
			skipped += g.ToMs - g.FromMs
		}
	}
	return skipped > 0 && clocksMs+skipped+MaxStepMs >= nowMs
}
