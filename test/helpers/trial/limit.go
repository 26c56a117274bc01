package trial

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/load"
)

// These are the limits for the pause in writes during a failover. A failover that takes longer is broken. An idle machine needs far less time
// (docs/reliability.md).
const (
	usualGap = 3 * time.Second
	worstGap = 10 * time.Second
)

// LimitGaps runs a scenario as a benchmark, which fails if writes paused for too long.
func LimitGaps(b *testing.B, scenario func(testing.TB) load.Gaps) {
	b.Helper()
	var gaps load.Gaps
	for b.Loop() {
		gaps = append(gaps, scenario(b)...)
	}
	Limit(b, "median-gap", gaps.P50(), usualGap)
	Limit(b, "worst-gap", gaps.Worst(), worstGap)
}

// Limit reports a duration as a benchmark metric, and fails the benchmark if the duration exceeds the limit.
func Limit(b *testing.B, name string, took, limit time.Duration) {
	b.Helper()
	b.ReportMetric(float64(took.Milliseconds()), name+"-ms")
	if took > limit {
		b.Errorf("%s: %s is above the limit of %s", name, took, limit)
	}
}
