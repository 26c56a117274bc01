package worker

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// maxCleanings limits the attempts to remove deleted values from the manifests of main. Another attempt is needed if writers remove more files
// in the meantime.
const maxCleanings = 4

// maxSearchedBytes bounds the old metadata that one verification of erasure reads.
const maxSearchedBytes = 256 << 20

// rewriteAndCompact rewrites the files with deleted data and compacts the table. It compacts even if some deleted data
// can't be removed.
func (w *worker) rewriteAndCompact(ctx context.Context, t *table, fitForEngine bool, result *state.JobResult) (err error) {
	var incomplete error
	alreadyCounted := map[string]bool{}
	if w.Rewrite {
		if incomplete = w.rewriteDeleted(ctx, t, alreadyCounted, result); incomplete != nil && !errors.Is(incomplete, rewrite.ErrRefused) {
			return incomplete
		}
		w.rewritten = incomplete == nil
		if t, err = w.load(ctx, OpLoad); err != nil {
			return err
		}
	}
	return rewrite.MostSevere(incomplete, w.planAndCompact(ctx, t.meta, fitForEngine, alreadyCounted, result))
}

// rewriteDeleted rewrites the files of main without their deleted rows and dropped columns, and asks the node to record a round of
// erasure. A dry run only records, in the map "replaced", the files that a real run would replace.
func (w *worker) rewriteDeleted(ctx context.Context, t *table, replaced map[string]bool, result *state.JobResult) error {
	plan, err := rewrite.PlanErasure(ctx, w.inputs(), t.meta, w.ignores(GuardEqualityDeletes))
	var made progress
	if w.DryRun {
		for _, g := range plan.Groups {
			if !g.KeepsFiles {
				made.data.add(g.Before, rewrite.Count{Bytes: g.Before.Bytes})
				for _, in := range g.Inputs {
					replaced[in.File.Path] = true
				}
			}
		}
	} else {
		err = rewrite.MostSevere(w.compactGroups(ctx, t.meta, plan.Groups, &made), err)
	}
	addCounts(result, made.data.before, made.data.after)
	report(result, "%s %s with deleted rows or dropped columns", w.did("rewrote", "rewrite"), wording.Counted(made.data.before.Files, "data file"))
	if err != nil || w.DryRun {
		return err
	}
	for range maxCleanings {
		var checked *iceberg.Table
		change, err := w.commit(ctx, func(current *iceberg.Table) (*rewrite.Change, error) {
			if err := w.RequireNoBranchAhead(current); err != nil {
				return nil, err
			}
			checked = current
			return plan.CleanManifests(ctx, w.store, current, metadataFolder(current))
		})
		if err != nil {
			return err
		}
		if change == nil {
			return w.recordRound(ctx, checked, t.ReadMs)
		}
	}
	return errOvertaken
}

func (w *worker) recordRound(ctx context.Context, clean *iceberg.Table, throughMs int64) error {
	bound, err := BoundOf(clean)
	if err != nil {
		return err
	}
	id, _ := clean.CurrentSnapshotID()
	head, _ := clean.Snapshot(id)
	_, err = w.call(ctx, &Call{Op: OpRewritten, Round: &state.ErasureRound{ThroughMs: uint64(throughMs), SnapshotId: id, ManifestList: head.ManifestList, Stale: bound}})
	return err
}

// BoundOf returns an upper bound on the sequence numbers and timestamps of all snapshots that t has had.
func BoundOf(t *iceberg.Table) (*state.SnapshotBound, error) {
	bound := &state.SnapshotBound{SequenceNumber: t.LastSequenceNumber(), TimestampMs: t.LastUpdatedMs()}
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		bound.TimestampMs = max(bound.TimestampMs, s.TimestampMs)
	}
	return bound, nil
}

// verifyErasure lists the table's files to find the rounds of erasure that are complete, meaning that no old files are left. It
// reports the newest complete round to the node. It returns no error: after a failure, the verified erasure time just does not
// advance.
func (w *worker) verifyErasure(ctx context.Context) {
	if !w.Erases || w.DryRun {
		return
	}
	reply, err := w.call(ctx, &Call{Op: OpRounds})
	if err != nil || len(reply.Rounds) == 0 {
		return
	}
	report := &Call{Op: OpErased}
	left, err := w.findLeftovers(ctx)
	for i := 0; i < len(reply.Rounds) && err == nil; i++ {
		if err = left.requireNoneOf(reply.Rounds[i]); err == nil {
			report.Round = reply.Rounds[i]
		} else {
			report.Files = left.oldOrphans(reply.Rounds[i])
		}
	}
	if err != nil {
		report.Blocker = err.Error()
	}
	if report.Round != nil {
		report.Caveats = slices.DeleteFunc([]string{left.versionsCaveat, w.metadataCaveat(ctx, left, report.Round)}, func(c string) bool { return c == "" })
	}
	_, _ = w.call(ctx, report)
}

// metadataCaveat returns a caveat if an old metadata file may contain partition values in its snapshot summaries, and
// "" otherwise.
func (w *worker) metadataCaveat(ctx context.Context, left *leftovers, round *state.ErasureRound) string {
	budget := int64(maxSearchedBytes)
	for _, o := range left.metadata {
		if !left.isOld(o, round) {
			continue
		}
		body, err := w.store.store.Get(ctx, o.Location, budget)
		if zipped, errZip := gzip.NewReader(bytes.NewReader(body)); errZip == nil {
			body, err = io.ReadAll(io.LimitReader(zipped, budget))
		}
		if budget -= int64(len(body)); err != nil || budget <= 0 {
			return "not all old metadata files were checked for partition values"
		}
		if bytes.Contains(body, []byte(`"partitions.`)) {
			return "old metadata files keep partition values from write.summary.partition-limit"
		}
	}
	return ""
}

// leftovers are files in a table's directories that none of its snapshots refers to.
type leftovers struct {
	// orphans are the files that no snapshot, live or expired, refers to, the oldest first. The field lists contains the manifest
	// lists of the expired snapshots.
	orphans, lists []storage.Object
	recorded       orphanRecord
	// versions holds the oldest noncurrent object version in each directory, if the bucket is versioned.
	versions []storage.Object
	// versionsCaveat says why there may be further noncurrent versions, or is "".
	versionsCaveat string
	// metadata lists the table's earlier metadata files.
	metadata []storage.Object
	// ahead is how far the store's clock is ahead of the catalog's, or 0.
	ahead time.Duration
}

func (w *worker) findLeftovers(ctx context.Context) (*leftovers, error) {
	t, err := w.loadOwner(ctx)
	if err != nil {
		return nil, err
	}
	live, left, outside := w.newLiveFiles(), &leftovers{}, ""
	if err := live.addTable(ctx, t, func(f reach.File) {
		if !reach.Inside(t.Folders, f.Location) {
			outside = f.Location
		}
	}); err != nil {
		return nil, err
	}
	if outside != "" {
		return nil, skipOutside(outside)
	}
	current, _ := storepath.CanonicalObject(t.MetadataLocation) // addTable has checked it
	var unused []storage.Object
	listsCurrent := false
	for _, folder := range w.store.readable {
		for o, err := range w.store.store.List(ctx, folder) {
			switch {
			case err != nil:
				return nil, err
			case o.Location == current:
				listsCurrent, left.ahead = true, max(0, o.Modified.Sub(time.UnixMilli(t.meta.LastUpdatedMs())))
			case provenance.IsMetadataFile(o.Location):
				left.metadata = append(left.metadata, o)
			case mayHaveValues(o) && !live.has(o.Location):
				unused = append(unused, o)
			}
		}
		switch version, err := w.store.store.OldestNoncurrent(ctx, folder); {
		case errors.Is(err, storage.ErrVersionsUnknown):
			left.versionsCaveat = err.Error()
		case err != nil:
			return nil, fmt.Errorf("the old object versions can't be listed: %w", err)
		case version != nil:
			left.versions = append(left.versions, *version)
		}
	}
	if !listsCurrent {
		return nil, fmt.Errorf("the listing of the table's directories lacks %s", current)
	}
	// Reload the table, because the listing may include files of later commits.
	if t, err = w.loadOwner(ctx); err != nil {
		return nil, err
	}
	if err := live.addTable(ctx, t, ignore); err != nil {
		return nil, err
	}
	left.recorded = recordOf(t)
	isList := map[string]bool{}
	err = w.walkExpired(ctx, t.Expired, live.known, func(f reach.File) {
		if live.add(f); f.Height == reach.HeightList {
			isList[f.Location] = true
		}
	})
	if err == nil && len(live.names) > 0 {
		err = skipOtherf("statistics, old metadata or expired snapshots have files outside of the table's directories")
	}
	for _, o := range unused {
		if isList[o.Location] {
			left.lists = append(left.lists, o)
		} else if !live.has(o.Location) {
			left.orphans = append(left.orphans, o)
		}
	}
	slices.SortStableFunc(left.orphans, func(a, b storage.Object) int { return a.Modified.Compare(b.Modified) })
	return left, err
}

// mayHaveValues reports whether a file may contain row data. Empty files, checksums and version hints can't.
func mayHaveValues(o storage.Object) bool {
	return o.Size > 0 && !strings.HasSuffix(o.Location, ".crc") && path.Base(o.Location) != "version-hint.text"
}

// isOld reports whether the file o may contain data that the erasure round has removed. A job could copy that data from the round's stale
// snapshots until they expired. So isOld returns true if the file was written no later than that expiry.
func (l *leftovers) isOld(o storage.Object, round *state.ErasureRound) bool {
	return !o.Modified.After(state.Time(round.ExpiredMs).Add(l.ahead))
}

// oldOrphans returns the oldest orphan files that may contain data that the erasure round has removed.
func (l *leftovers) oldOrphans(round *state.ErasureRound) (locations []string) {
	for _, o := range l.orphans[:min(len(l.orphans), deleteBatch)] {
		if l.isOld(o, round) {
			locations = append(locations, o.Location)
		}
	}
	return locations
}

// requireNoneOf returns an error if a leftover file may still contain data that was deleted before the given round of
// erasure.
func (l *leftovers) requireNoneOf(round *state.ErasureRound) error {
	isOld := func(o storage.Object) bool { return l.isOld(o, round) }
	if i := slices.IndexFunc(l.versions, isOld); i >= 0 {
		return fmt.Errorf("the bucket keeps an old version of %s; a lifecycle rule must expire noncurrent versions", l.versions[i].Location)
	}
	if i := slices.IndexFunc(l.orphans, func(o storage.Object) bool { return isOld(o) && !l.recorded.mayDelete(o) }); i >= 0 {
		return fmt.Errorf("the file %s may have deleted values, and orphan removal leaves it, because its name is not that of an Iceberg writer; "+
			"delete it, or move it out of the table's directories", l.orphans[i].Location)
	}
	if old := l.oldOrphans(round); len(old) > 0 {
		return fmt.Errorf("the orphan file %s may have deleted values; wait for orphan removal, or delete it if no job needs it", old[0])
	}
	// Also check the manifest lists by their age. The records of expired files are not enough: if two undos happen between two
	// runs, a stale snapshot can move to a later record. Stores round times down to seconds.
	own, _ := storepath.CanonicalObject(round.ManifestList)
	before := time.UnixMilli(round.Stale.GetTimestampMs()).Add(l.ahead).Truncate(time.Second)
	for _, o := range l.lists {
		if o.Location != own && o.Modified.Before(before) {
			return fmt.Errorf("the files of the expired snapshot %s wait for their deletion", o.Location)
		}
	}
	return nil
}
