package maintenance

import (
	"cmp"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// A gap is the time window between writers' jobs in which maintenance may commit. While a table waits for a gap, the window grows by
// 1/gapGrowthShare of the waiting time. After the table has missed maxMissedGaps gaps, a run may start at any time.
const gapGrowthShare, maxMissedGaps = 20, 12

// movesMain reports whether a part commits snapshots, which would conflict with a writer's update in progress.
func movesMain(part worker.Part) bool { return !part.IsCleanup() }

// writeGaps decides when a scheduled run may commit to the main branch.
type writeGaps struct {
	cadence
	updates []iceberg.Activity
	nowMs   uint64
	// waitedMs is the time since the first postponed run, and commits is the number of commits since then.
	waitedMs uint64
	commits  int
}

func (s *scheduled) writeGaps(v *state.View, settings *clusterSettings, nowMs uint64) writeGaps {
	sinceMs := min(cmp.Or(s.schedule.PostponedMs, nowMs), nowMs)
	g := writeGaps{nowMs: nowMs, waitedMs: nowMs - sinceMs}
	for a := range recentActivity(v, s.id) {
		if a.TimestampMs > int64(sinceMs) {
			g.commits++
		}
		if a.IsUpdate() {
			g.updates = append(g.updates, a)
		}
	}
	g.cadence = cadenceOf(g.updates, settings.intervalMs)
	return g
}

// next returns the earliest time, now or later, at which maintenance may commit to main, assuming that no further
// update arrives.
func (g writeGaps) next() uint64 {
	switch overdue := g.waitedMs >= maxMissedGaps*g.pause || g.commits >= busyCommits; {
	case overdue:
		return g.nowMs
	case g.midJob || g.nowMs > g.closes+g.waitedMs/gapGrowthShare:
		return max(g.nowMs, g.stops())
	}
	return max(g.nowMs, g.opens)
}

func (g writeGaps) isOpen() bool { return g.next() == g.nowMs }

// activeUpdates returns the sequence numbers of the updates that recent jobs have made. It returns nil if no further update is expected.
func (g writeGaps) activeUpdates() (sequences []int64) {
	for _, a := range g.updates {
		if g.pause > 0 && uint64(a.TimestampMs)+missedIntervals*g.pause > g.nowMs {
			sequences = append(sequences, a.SequenceNumber)
		}
	}
	return sequences
}

// avoidJobs checks whether a scheduled run begins inside a gap between the writers' jobs. If not, it postpones the maintenance
// parts that commit to main.
func (r *run) avoidJobs(m *maintained, settings *clusterSettings) {
	gaps := m.writeGaps(m.tx.View, settings, m.tx.NowMs())
	r.postponed = !gaps.isOpen() && slices.ContainsFunc(r.parts, movesMain)
	if r.postponed {
		r.parts = slices.DeleteFunc(r.parts, movesMain)
	}
	r.order.ActiveUpdates = gaps.activeUpdates()
}

// requireGap refuses a commit of a scheduled run that falls outside of a gap, because it could conflict with a writer's
// job.
func (r *run) requireGap(m *maintained) error {
	settings, err := readSettings(m.tx.View)
	if err != nil || !r.attempt.Task.Scheduled || m.writeGaps(m.tx.View, settings, m.tx.NowMs()).isOpen() {
		return err
	}
	r.postponed = true
	return ledger.Refuse(ledger.KindCommitFailed, "A job may be updating the table")
}

// recordPostponed notes at the end of a scheduled run whether the table waits for a gap.
func (r *run) recordPostponed(m *maintained) {
	switch {
	case r.postponed:
		m.schedule.PostponedMs = cmp.Or(m.schedule.PostponedMs, m.tx.NowMs())
	case r.attempt.Task.Scheduled:
		m.schedule.PostponedMs = 0
	}
}

// gapDue returns the due time of the work that earlier runs have postponed to avoid conflicts with jobs.
func (m *maintained) gapDue(settings *clusterSettings, compacts bool, soonMs uint64) uint64 {
	gaps := m.writeGaps(m.tx.View, settings, m.tx.NowMs())
	switch {
	case m.schedule.PostponedMs != 0:
		return gaps.next()
	case compacts && gaps.stops() > m.schedule.StartedMs: // The run may have skipped partitions that were being updated.
		return max(gaps.stops(), soonMs)
	}
	return notDue
}
