package load

import (
	"slices"
	"time"
)

// LongestGap returns the longest interval within the given period in which no write was acknowledged.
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

// Gaps returns the LongestGap of several periods. Period i lasts from times[i] until times[i+1]. The last period lasts until end.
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

// Gaps are the lengths of intervals in which no write was acknowledged.
type Gaps []time.Duration

// P50 returns the median.
func (g Gaps) P50() time.Duration {
	if len(g) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(g))
	return sorted[(len(sorted)-1)/2]
}

// Worst returns the longest gap.
func (g Gaps) Worst() time.Duration {
	if len(g) == 0 {
		return 0
	}
	return slices.Max(g)
}
