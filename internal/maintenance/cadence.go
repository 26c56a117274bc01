package maintenance

import (
	"slices"

	"github.com/floeberg/floeberg/internal/iceberg"
)

const (
	// A run can be scheduled in a pause between updates only if the pause is longer than 1/shortestPauseShare of the maintenance interval.
	shortestPauseShare = 15
	// If a pause lasts more than this many maintenance intervals, the prediction ignores all updates before that pause.
	longestPauseIntervals = 48
	// A job counts as stopped if it has missed this many of its usual intervals.
	missedIntervals = 2
)

// cadence predicts a table's next update from the times of its recent updates. Times are in milliseconds.
type cadence struct {
	// pause is the usual time between two jobs. It is 0 if there is no gap to wait for.
	pause uint64
	// opens and closes are the start and the end of the gap. The gap is the time window in which maintenance may commit. The next job starts
	// reading at an unknown time before its commit, so the gap lies early in the pause after the last update.
	opens, closes uint64
	// midJob is true if the last job has made fewer updates than usual, so that no gap follows yet.
	midJob bool
}

// stops returns the time from which no further update is expected.
func (c cadence) stops() uint64 { return c.opens + missedIntervals*c.pause }

// cadenceOf computes the cadence of updates, which must be ordered newest first.
func cadenceOf(updates []iceberg.Activity, intervalMs uint64) cadence {
	if len(updates) == 0 {
		return cadence{}
	}
	var pauses []uint64
	var span uint64
	for i, earlier := range updates[1:] {
		pause := uint64(max(updates[i].TimestampMs-earlier.TimestampMs, 0))
		if pause > longestPauseIntervals*intervalMs {
			break
		}
		pauses, span = append(pauses, pause), span+pause
	}
	c := cadence{pause: usualPause(pauses, span)}
	if c.pause <= intervalMs/shortestPauseShare {
		if isStream := span > intervalMs/4 || len(pauses) >= busyCommits; isStream {
			return cadence{}
		}
		c.pause = intervalMs // Only one job is known. Assume the period at which the next job would collide with the run.
	}
	// A job may commit several times, and the gap must not open before the job has finished. For short pauses within a job, wait a little longer
	// than those pauses before opening the gap. For longer pauses, such a wait would use up the gap. So count the longer pauses of each job
	// instead. If the last job has had fewer of them than usual, the job is not finished.
	wait, steps := c.pause/32, []int{0}
	for _, pause := range pauses {
		switch {
		case pause < c.pause/4:
			wait = max(wait, pause+pause/4)
		case pause < c.pause*2/3:
			steps[len(steps)-1]++
		default:
			steps = append(steps, 0)
		}
	}
	if earlier := slices.Sorted(slices.Values(steps[1:])); len(earlier) > 0 {
		c.midJob = steps[0] < earlier[len(earlier)/2]
	}
	last := uint64(updates[0].TimestampMs)
	c.opens, c.closes = last+wait, last+max(c.pause*2/5, wait+c.pause/8)
	return c
}

// usualPause returns the median of the pauses, weighted by their length, so that the many short pauses within one job
// don't dominate.
func usualPause(pauses []uint64, span uint64) uint64 {
	var sum uint64
	for _, pause := range slices.Sorted(slices.Values(pauses)) {
		if sum += pause; sum > span/2 {
			return pause
		}
	}
	return 0
}
