package maintenance

import (
	"slices"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const (
	// fullRunIntervals is the maximum age of a changed table's stored usage statistics, in maintenance intervals. Once the statistics reach this
	// age, the next run reads all snapshots to measure the table again.
	fullRunIntervals = 24
	// A table is measured sooner if it has grown both by 1/growthShare of its size and by minGrowthBytes.
	growthShare, minGrowthBytes = 20, 64 << 20
)

// fullRunDue returns the time after which a scheduled run must read all snapshots, and not only the new ones.
func (m *maintained) fullRunDue(settings *clusterSettings) uint64 {
	return m.schedule.Usage.GetMeasuredMs() + fullRunIntervals*settings.intervalMs
}

// isBrief reports whether a scheduled run is brief, which means that it reads only new snapshots. A run that deletes files is never brief,
// because it must read all snapshots anyway.
func (r *run) isBrief(m *maintained, unused *unusedFiles, expiryDueMs uint64) bool {
	now := m.tx.NowMs()
	deletesAtOnce := unused.delayMs == 0 && expiryDueMs <= now
	deletesExpired := slices.Contains(r.parts, worker.Expire) && (deletesAtOnce || unused.deletionDue() <= now)
	return !deletesExpired && !slices.Contains(r.parts, worker.Orphans) && now < m.fullRunDue(unused.clusterSettings) && !m.hasGrown()
}

// hasGrown reports whether the summaries of new snapshots show that the stored usage is much too low.
func (m *maintained) hasGrown() bool {
	usage, added := m.schedule.Usage, int64(0)
	for a := range recentActivity(m.tx.View, m.id) {
		if a.TimestampMs < int64(usage.GetMeasuredMs()) {
			break
		}
		added += a.AddedBytes
	}
	return added >= max(minGrowthBytes, (usage.GetLiveBytes()+usage.GetHeldBytes()+usage.GetWaitingBytes())/growthShare)
}
