package load

import (
	"slices"
	"time"
)

// LongestGap returns the longest time in a span without an acknowledged change.
func (l *Load) LongestGap(from, to time.Time) time.Duration {
	at := l.History.Written(from, to)
	at = append(at, from, to)
	slices.SortFunc(at, time.Time.Compare)
	var longest time.Duration
	for i := 1; i < len(at); i++ {
		longest = max(longest, at[i].Sub(at[i-1]))
	}
	return longest.Round(time.Millisecond)
}

// Gaps returns the longest time without an acknowledged change between each of the given times and the next one, and
// between the last one and the end.
func (l *Load) Gaps(times []time.Time, end time.Time) Gaps {
	gaps := make(Gaps, len(times))
	for i, from := range times {
		to := end
		if i+1 < len(times) {
			to = times[i+1]
		}
		gaps[i] = l.LongestGap(from, to)
	}
	return gaps
}

// Gaps are times without an acknowledged change.
type Gaps []time.Duration

// P50 returns the median.
func (g Gaps) P50() time.Duration {
	if len(g) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(g))
	return sorted[(len(sorted)-1)/2]
}

// Worst returns the longest time.
func (g Gaps) Worst() time.Duration {
	if len(g) == 0 {
		return 0
	}
	return slices.Max(g)
}
