// Package tick wakes the polling loops of a process at the same time. Waking an idle process takes more CPU time than most polls do.
package tick

import "time"

// Next returns the pause before the next poll. The pause lasts 0.5 to 1.5 intervals, and ends when the clock reaches a multiple
// of the interval. A loop with little work thus runs once per interval. Intervals should be multiples or simple fractions of a
// second.
func Next(interval time.Duration) time.Duration {
	now := time.Now()
	return now.Add(interval).Round(interval).Sub(now)
}

// After is like time.After, but waits for the pause that Next returns.
func After(interval time.Duration) <-chan time.Time { return time.After(Next(interval)) }
