package worker

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// holder is the reason why a file is still stored. If several reasons apply, the first of the constants below counts.
type holder uint8

const (
	byCurrent holder = iota
	byKept
	// byReaders is for snapshots that are retained only for streaming readers. byExpiring is for snapshots that a run
	// would expire.
	byReaders
	byExpiring
	// byRecords is for files that are recorded as expired or orphaned, and await deletion.
	byRecords
	// byOldLog is for metadata files that have dropped out of the metadata log, but are not yet recorded for deletion.
	byOldLog
	byNothing
)

// tally adds up the sizes of a table's files, grouped by the reason why each file is still stored.
type tally struct {
	*table
	holders map[reach.Digest]holder
	// oldestLogged is the lowest version in the metadata log. recorded is the version below which metadata files are
	// already recorded for deletion.
	oldestLogged, recorded int
	expiring               int
	files                  int64
	bytes                  [byNothing + 1]int64
}

// measureTables measures the run's table, and then each further table that the node assigns.
func (w *worker) measureTables(ctx context.Context) error {
	for more := w.Measure; more; {
		usage, err := w.measure(ctx)
		if err != nil {
			usage = &state.TableUsage{Problem: err.Error()}
		}
		reply, err := w.call(ctx, &Call{Op: OpUsage, Usage: usage})
		if err != nil {
			return w.lost
		}
		more = reply.More
		w.cache.empty()
	}
	return nil
}

func (w *worker) measure(ctx context.Context) (*state.TableUsage, error) {
	w.step(ctx, "measuring the table's storage")
	t, err := w.load(ctx, OpLoadUnused)
	if err != nil {
		return nil, err
	}
	y := &tally{table: t, holders: map[reach.Digest]holder{}, oldestLogged: t.meta.OldestMetadataVersion(t.MetadataLocation)}
	if err := w.findHolders(ctx, y); err != nil && !t.Dropped { // Some clients delete the files of a dropped table themselves.
		return nil, err
	}
	for _, folder := range t.Folders {
		if reach.Inside(t.Folders, folder) {
			continue
		}
		for o, err := range w.store.store.List(ctx, folder) {
			if err != nil {
				return nil, err
			}
			y.count(y.holderOf(o.Location), o.Size)
		}
	}
	usage := &state.TableUsage{
		MeasuredMs: uint64(t.NowMs), Files: y.files, LiveBytes: y.bytes[byCurrent], ForReadersBytes: y.bytes[byReaders],
		HeldBytes:    y.bytes[byKept] + y.bytes[byReaders] + y.bytes[byExpiring],
		WaitingBytes: y.bytes[byRecords], UnreferencedBytes: y.bytes[byOldLog] + y.bytes[byNothing],
	}
	if w.Forecast && w.DryRun && !t.Dropped {
		w.orphans = nil
		usage.Forecast = w.forecast(ctx, y)
	}
	return usage, nil
}

// findHolders walks the table once, and records why each file is still stored. It also counts the files outside of the table's directories,
// because the caller later lists only those directories.
func (w *worker) findHolders(ctx context.Context, y *tally) error {
	snapshots, err := y.snapshotsByHolder(ctx)
	if err != nil {
		return err
	}
	statistics, err := y.meta.StatisticsFiles()
	if err != nil {
		return err
	}
	if err := visitNamed(append(statistics, y.MetadataLocation), y.hold(byCurrent)); err != nil {
		return err
	}
	if err := visitNamed(metadataFiles(y.MetadataLocation, y.meta), y.hold(byKept)); err != nil {
		return err
	}
	known := reach.Known{}
	for h, some := range snapshots {
		if err := w.newWalk(known).run(ctx, some, y.hold(holder(h))); err != nil {
			return err
		}
	}
	wait := y.hold(byRecords)
	err = w.walkExpired(ctx, y.Expired, known, func(f reach.File) {
		if !f.Outside {
			wait(f)
		}
	})
	for _, e := range y.Expired {
		y.recorded = max(y.recorded, int(e.MetadataVersion))
	}
	for id := range recordOf(y.table).files {
		if _, held := y.holders[id]; !held {
			y.holders[id] = byRecords
		}
	}
	return err
}

// snapshotsByHolder groups the table's snapshots by the reason why they are kept. No snapshot counts as expiring if the table's
// retention settings are invalid.
func (y *tally) snapshotsByHolder(ctx context.Context) (sorted [byRecords][]reach.Snapshot, err error) {
	holders := map[int64]holder{}
	if expiry, err := y.meta.Expiry(y.NowMs, y.Gaps.End); err == nil && y.meta.OwnsFiles() {
		if expiry.HeldForReaders > 0 {
			unheld, err := y.expiryWithoutReaders(ctx)
			if err != nil {
				return sorted, err
			}
			for _, s := range unheld.Snapshots {
				holders[s.ID] = byReaders
			}
		}
		for _, s := range expiry.Snapshots {
			holders[s.ID] = byExpiring
		}
		y.expiring = len(expiry.Snapshots)
	}
	if current, ok := y.meta.CurrentSnapshotID(); ok {
		holders[current] = byCurrent
	}
	for s, err := range y.meta.AllSnapshots() {
		if err != nil {
			return sorted, err
		}
		h, ok := holders[s.ID]
		if !ok {
			h = byKept
		}
		sorted[h] = append(sorted[h], reach.Snapshot{Snapshot: s})
	}
	return sorted, nil
}

// expiryWithoutReaders computes which snapshots would expire if none were kept for streaming readers. It simulates the
// setting that is suggested to users, history.expire.min-snapshots-to-keep=1.
func (y *tally) expiryWithoutReaders(ctx context.Context) (*iceberg.Expiry, error) {
	updates, err := iceberg.ParseUpdates(ctx, []byte(`[{"action":"set-properties","updates":{"history.expire.min-snapshots-to-keep":"1"}}]`))
	if err != nil {
		return nil, err
	}
	changed, _, err := iceberg.Apply(ctx, iceberg.Env{NowMs: y.NowMs}, y.meta, nil, updates)
	if err != nil {
		return nil, err
	}
	return changed.Expiry(y.NowMs, y.Gaps.End)
}

// hold returns a visitor that assigns h to each file that has no holder yet.
func (y *tally) hold(h holder) func(reach.File) {
	return func(f reach.File) {
		id := reach.DigestOf(f.Location)
		if _, held := y.holders[id]; held {
			return
		}
		y.holders[id] = h
		if f.Outside && !reach.Inside(y.SourceFolders, f.Location) {
			y.count(h, f.Size)
		}
	}
}

func (y *tally) count(h holder, size int64) {
	y.files++
	y.bytes[h] += max(size, 0)
}

// holderOf returns the holder of a listed file.
func (y *tally) holderOf(location string) holder {
	location = subject(location)
	if h, held := y.holders[reach.DigestOf(location)]; held {
		return h
	}
	switch version := iceberg.MetadataVersion(location); {
	case !provenance.IsMetadataFile(location) || version < 0:
	case version < y.recorded:
		return byRecords
	case version < y.oldestLogged:
		return byOldLog
	}
	return byNothing
}

// forecast predicts the effect of a maintenance run. If snapshot expiry or orphan removal may have work to do, forecast makes a dry
// run of that part, to learn whether a real run would skip it.
func (w *worker) forecast(ctx context.Context, y *tally) *state.Forecast {
	f := &state.Forecast{Snapshots: int64(y.expiring), ExpiredBytes: y.bytes[byExpiring], MetadataBytes: y.bytes[byOldLog]}
	f.WrittenBytes, _ = rewrite.EstimateCompaction(ctx, w.inputs(), y.meta) // After an error, a run would write nothing either.
	if y.expiring > 0 || f.MetadataBytes > 0 || !y.meta.OwnsFiles() {
		if err := w.expire(ctx, &state.JobResult{}); err != nil {
			f.ExpireSkipped = err.Error()
		}
	}
	if y.bytes[byNothing]+f.MetadataBytes > 0 {
		if err := w.removeOrphans(ctx, &state.JobResult{}); err != nil {
			f.OrphansSkipped = err.Error()
			return f
		}
		for _, o := range w.orphans {
			if y.holderOf(o.Location) == byNothing {
				f.OrphanBytes += o.Size
			}
		}
	}
	return f
}
