package maintenance

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// maxExpired and maxExpiredRefs limit the snapshots and the references that one transaction expires.
const maxExpired, maxExpiredRefs = 5000, 1000

// expire plans a transaction that removes a table's expired snapshots and references. The same transaction stores a record of the snapshots'
// files, for later deletion. expire returns the number of removed snapshots.
func (m *maintained) expire(ctx context.Context, t *iceberg.Table) (int, error) {
	if !t.OwnsFiles() {
		return 0, skip("the property gc.enabled is not true")
	}
	expiry, err := t.Expiry(int64(m.tx.NowMs()), m.tx.View.Calendar.Gaps.End)
	if err != nil {
		return 0, metadata.Refusal(err)
	}
	snapshots := expiry.Snapshots[:min(len(expiry.Snapshots), maxExpired)]
	rec := catalog.FilesOf(snapshots, m.tx.NowMs())
	rec.MetadataVersion = int32(t.OldestMetadataVersion(m.Record.MetadataLocation))
	if err := m.reviewRounds(t); err != nil {
		return 0, metadata.Refusal(err)
	}
	removals := t.Removals
	if len(m.rounds()) > 0 {
		removals = t.ErasingRemovals
	}
	updates, err := removals(ctx, snapshots, expiry.Refs[:min(len(expiry.Refs), maxExpiredRefs)])
	if err != nil {
		return 0, metadata.Refusal(err)
	}
	next, err := m.tx.Commit(ctx, catalog.CommitTable{Identifier: m.Name, Updates: updates})
	if err != nil {
		return 0, err
	}
	if next != nil {
		if rec.Statistics, err = removedStatistics(t, next); err != nil {
			return 0, err
		}
	}
	m.schedule.MetadataVersion = rec.MetadataVersion
	if err := m.save(m.tx.Plan, m.schedule.DueMs); err != nil {
		return 0, err
	}
	// The key includes the revision, so that records from the same millisecond don't collide.
	return len(snapshots), m.tx.Put(state.ExpiredFilesKey(m.id, rec.ExpiredMs, m.tx.View.Revision), rec)
}

func removedStatistics(before, after *iceberg.Table) ([]string, error) {
	removed, err := before.StatisticsFiles()
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	kept, err := after.StatisticsFiles()
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	slices.Sort(kept)
	return slices.DeleteFunc(removed, func(location string) bool { _, found := slices.BinarySearch(kept, location); return found }), nil
}

// beginDeletion handles the ExpiredFiles records with an expiry time up to throughMs. It marks the files in these records as being deleted, so
// that no undo can restore their snapshots.
func (m *maintained) beginDeletion(throughMs uint64) error {
	for e, err := range state.All[state.ExpiredFiles](m.tx.View, state.ExpiredFilesOf(m.id)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if e.Record.ExpiredMs > throughMs || e.Record.Deleting {
			continue
		}
		e.Record.Deleting = true
		m.tx.Require(command.KeyUnchanged(e.Key, e.Revision))
		if err := m.tx.Put(e.Key, e.Record); err != nil {
			return err
		}
	}
	return nil
}

// forgetExpired plans to delete the table's ExpiredFiles records with an expiry time up to throughMs.
func (m *maintained) forgetExpired(throughMs uint64) {
	m.tx.Write(command.DeleteKeys(state.ExpiredFilesOf(m.id).Start, state.ExpiredFilesKey(m.id, throughMs+1, 0)))
}

// recordOrphans plans to store the result of a search for orphan files.
// New orphans replace an earlier record only if that record's files were due for deletion, or if this run ignores more guards.
func (m *maintained) recordOrphans(digests []byte, kept *keptFiles, wereDue bool, order *worker.Order) error {
	earlier, err := m.tx.View.OrphanFiles(m.id)
	if err != nil {
		return ledger.Unreadable(err)
	}
	key, rec := state.OrphanFilesKey(m.id), &state.OrphanFiles{FoundMs: m.tx.NowMs(), Digests: digests, Ignored: order.Ignore}
	kept.addTo(rec)
	switch {
	case len(digests)%reach.DigestBytes != 0:
		return skip("the digests of the orphan files are incomplete")
	case len(rec.Digests) == 0:
		m.tx.Write(command.DeleteKey(key))
	case wereDue || earlier.FoundMs == 0 || order.IgnoresMoreThan(earlier.Ignored):
		if err := m.tx.Put(key, rec); err != nil {
			return err
		}
	}
	m.schedule.OrphansMs = m.tx.NowMs()
	return m.save(m.tx.Plan, m.schedule.DueMs)
}

// unusedFiles are the records of a table's files that wait for their deletion.
type unusedFiles struct {
	expired []*state.ExpiredFiles
	orphans *state.OrphanFiles
	gaps    calendar.Gaps
	*clusterSettings
}

// dueMs returns when the delete delay ends for files that became unused at sinceMs.
func (u *unusedFiles) dueMs(sinceMs uint64) uint64 { return u.gaps.End(sinceMs, u.delayMs) }

func readUnused(v *state.View, tableID []byte) (u *unusedFiles, err error) {
	u = &unusedFiles{gaps: v.Calendar.Gaps}
	if u.expired, err = v.ExpiredFiles(tableID); err != nil {
		return nil, ledger.Unreadable(err)
	}
	if u.orphans, err = v.OrphanFiles(tableID); err != nil {
		return nil, ledger.Unreadable(err)
	}
	u.clusterSettings, err = readSettings(v)
	return u, err
}

// gatherMs is the extra time that scheduled runs wait after the delete delay, so that files are deleted in larger batches. Batching saves
// work, because each deletion must read all manifests of the table.
func (s *clusterSettings) gatherMs() uint64 { return s.delayMs / inherit.GatherShare }

// horizon is a cutoff for deletions. A file may be deleted if it has been unused since timeMs or earlier. A file counts as unused from the
// time when its snapshot expired, or when it was found as an orphan.
type horizon struct {
	timeMs uint64
	// backups says why backups still block the deletion of files whose delete delay is over.
	backups string
}

// deletable returns the cutoff time that decides which of a table's unused files may be deleted. It asks the backup store only if the delete
// delay of some files is over.
func (m Maintain) deletable(ctx context.Context, u *unusedFiles, nowMs uint64) horizon {
	h := horizon{timeMs: u.gaps.Before(nowMs, u.delayMs)}
	over := len(u.expired) > 0 && u.expired[0].ExpiredMs <= h.timeMs || u.orphans.FoundMs != 0 && u.orphans.FoundMs <= h.timeMs
	if !over || u.fixedDelay || m.OldestBackup == nil {
		return h
	}
	switch oldest, err := m.OldestBackup(ctx); {
	case err != nil:
		return horizon{backups: fmt.Sprintf("until the backups can be listed (%v)", err)}
	case !oldest.IsZero() && oldest.UnixMilli() <= int64(h.timeMs):
		return horizon{uint64(oldest.UnixMilli() - 1), "while backups need them (the oldest is of " + oldest.UTC().Format(time.RFC3339) + ")"}
	}
	return h
}

// describe fills in the fields of t that describe the unused files and when they may be deleted.
func (u *unusedFiles) describe(t *worker.Table, h horizon, scheduled bool) {
	now := uint64(t.NowMs)
	backupsHold := func(sinceMs uint64) bool { return h.backups != "" && u.dueMs(sinceMs) <= now }
	wait := func(sinceMs uint64) string {
		if backupsHold(sinceMs) {
			return h.backups
		}
		until := "until " + state.Time(u.dueMs(sinceMs)).UTC().Format(time.RFC3339)
		if !u.fixedDelay {
			until += ", or longer if a backup needs them"
		}
		return until
	}
	if u.delayMs > 0 {
		t.NewWait = wait(now)
	}
	t.Expired, t.Orphans, t.OrphansIgnored = u.expired, u.orphans.Digests, u.orphans.Ignored
	if gathers := scheduled && len(u.expired) > 0 && u.dueMs(u.expired[0].ExpiredMs)+u.gatherMs() > now; !gathers {
		for t.Due < len(u.expired) && u.expired[t.Due].ExpiredMs <= h.timeMs {
			t.Due++
		}
	}
	if t.Due < len(u.expired) {
		t.ExpiredWait, t.BackupsHold = wait(u.expired[t.Due].ExpiredMs), backupsHold(u.expired[t.Due].ExpiredMs)
	}
	t.OrphansDue = u.orphans.FoundMs != 0 && u.orphans.FoundMs <= h.timeMs
	if t.OrphansWait = wait(u.orphans.FoundMs); t.OrphansDue || u.orphans.FoundMs == 0 {
		t.OrphansWait = wait(now)
	}
}
