package calendar

import (
	"math"
	"slices"
)

// Gap is an interval of replicated time that was skipped by a clock jump or while the cluster was down. The clocks may have been wrong before
// or after a gap, so the skipped time may never have passed. A gap therefore does not count toward the delays that protect data from deletion.
type Gap struct {
	FromMs uint64 `json:"FromMs"`
	ToMs   uint64 `json:"ToMs"`
	// Off is set if the gap is cluster downtime. Such a gap is treated as elapsed time once the cluster trusts the
	// clocks; see TrustedFrom.
	Off bool `json:"Off"`
}

// Gaps is a sorted list of gaps that don't overlap.
type Gaps []Gap

// End returns the time at which a delay that began at sinceMs ends.
func (gaps Gaps) End(sinceMs, delayMs uint64) uint64 {
	end := gaps.skip(sinceMs, delayMs)
	for _, g := range gaps {
		if g.Off && g.ToMs > sinceMs {
			from := gaps.TrustedFrom(g)
			end = min(end, max(from, gaps.At(from).skip(sinceMs, delayMs)))
		}
	}
	return end
}

// Before returns the latest start time for which a delay of delayMs is over at nowMs.
func (gaps Gaps) Before(nowMs, delayMs uint64) uint64 {
	since := nowMs - min(delayMs, nowMs)
	for _, g := range slices.Backward(gaps.At(nowMs)) {
		if since < g.ToMs && g.ToMs <= nowMs {
			since -= min(g.ToMs-g.FromMs, since)
		}
	}
	return since
}

// TrustedFrom returns the time at which the cluster has run for TrustDelayMs after a gap.
func (gaps Gaps) TrustedFrom(g Gap) uint64 { return gaps.skip(g.ToMs, TrustDelayMs) }

// At returns the gaps that are still excluded from delays at nowMs. Downtime is no longer excluded once the cluster
// trusts the clocks.
func (gaps Gaps) At(nowMs uint64) (open Gaps) {
	for _, g := range gaps {
		if !g.Off || nowMs < gaps.TrustedFrom(g) {
			open = append(open, g)
		}
	}
	return open
}

// skip returns sinceMs plus delayMs, extended by every gap in between.
func (gaps Gaps) skip(sinceMs, delayMs uint64) uint64 {
	end := sum(sinceMs, delayMs)
	for _, g := range gaps {
		if g.ToMs > sinceMs && end > g.FromMs {
			end = sum(end, g.ToMs-max(g.FromMs, sinceMs))
		}
	}
	return end
}

// sum returns a + b, saturating at math.MaxUint64.
func sum(a, b uint64) uint64 { return a + min(b, math.MaxUint64-a) }

// After returns the total time that the gaps have skipped after the time ms.
func (gaps Gaps) After(ms uint64) (skipped uint64) {
	for _, g := range gaps {
		skipped += max(g.ToMs, ms) - max(g.FromMs, ms)
	}
	return skipped
}
