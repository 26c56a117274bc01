package maintenance

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxKeptLogged bounds the log lines about files that are kept.
const maxKeptLogged = 10

// Store is the part of an object store that a purge uses.
type Store interface {
	reach.Store
	// List yields the objects below a location.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
	// DeleteMany deletes objects. It is not an error if an object is missing.
	DeleteMany(ctx context.Context, locations []string) error
	// RemoveEmptyFolders removes the empty directories at and below a location. It stops if the function unused returns false. See storage.Store
	// for details.
	RemoveEmptyFolders(ctx context.Context, location string, unused func() bool) error
}

// Purge deletes the files that are reachable from a dropped table's metadata. It deletes a file only if the file is in the table's own
// directories and no other table refers to the file.
//
// A file is deleted after all files that it refers to. The table's metadata file is deleted last. So after an interruption, a purge can still
// reach all remaining files. If a file is missing, the files that it referred to are already deleted.
type Purge struct {
	// Catalog and Ledger are required to run a purge.
	Catalog *catalog.Catalog
	Ledger  *ledger.Ledger
	// Stores returns the store of a warehouse. Required to run a purge.
	Stores func(ctx context.Context, warehouse string) (Store, error)
	// Batch is how many files are deleted between two checks of the lease, at most. Default 4,000.
	Batch int
	// Deleted is called with the number of files after each deletion. Optional.
	Deleted func(n int)

	search *search
}

// Kind returns the kind of task that a drop with purge creates.
func (p Purge) Kind() tasks.Kind {
	p.search = newSearch(p.Catalog, p.Ledger)
	return tasks.Kind{Name: state.TaskKindPurge, Run: p.run, Release: catalog.ReleasePurge}
}

// purging is one attempt at a purge.
type purging struct {
	Purge
	attempt *tasks.Attempt
	work    *state.Purge
	store   Store
	files   *deleter
	others  *claimants
	// tombstone is nil for a purge from before command version 7.
	tombstone *state.Tombstone
	expired   []*state.ExpiredFiles
	own       provenance.Own
	// last is the table's current metadata file, which is deleted last. The field "updated" is the time of the table's last update. The field
	// longAgo is a cutoff time: an older file can't belong to a pending commit.
	last             reach.File
	updated, longAgo time.Time
	kept             uint64
	// paused is true if maintenance is paused and this task is an automatic follow-up of a purge, which no client has requested.
	paused bool
	// again is true if a file could not be deleted because another table still refers to that file. In that case, the field "held" contains the
	// metadata files through which the file is reachable. These metadata files are kept so that a later task can find the file.
	again bool
	held  map[string]bool
	// keptOrphans are unused files that maintenance has kept for other tables. No metadata leads to them.
	keptOrphans map[reach.Digest]bool
	// waitsForClone is true if a clone of the table needs a file in the table's directories.
	waitsForClone bool
	// sweepsAgain is true if a later task can delete unreferenced files that this task must leave.
	sweepsAgain bool
}

func (p Purge) run(ctx context.Context, attempt *tasks.Attempt) (err error) {
	g := &purging{Purge: p, attempt: attempt, work: attempt.Task.GetPurge(), held: map[string]bool{}}
	if g.work.GetLocation() == "" {
		return errors.New("the purge names no location")
	}
	if err := g.readState(); err != nil || (g.work.HasTombstone && !bytes.Equal(g.tombstone.GetTaskId(), attempt.Task.Id)) {
		return err // Without an error, another task has taken over, or the warehouse is gone.
	}
	if err := g.allow(ctx, nil); err != nil {
		return err
	}
	if g.paused {
		return g.end(ctx, catalog.PurgeResult{Waits: "until maintenance is resumed"}, (*clusterSettings).soonMs)
	}
	attempt.Logger.Info("deleting the files of a dropped table", "location", g.work.Location, "metadata_location", g.work.MetadataLocation)
	if g.store, err = p.Stores(ctx, attempt.Task.Warehouse); err != nil {
		return err
	}
	g.files = &deleter{attempt: attempt, store: g.store, spare: g.spare, allow: g.allow, batch: cmp.Or(p.Batch, 4000), deleted: p.Deleted}
	tookFiles := g.tombstone.GetSharing() != state.Sharing_SHARING_NONE
	g.others = newClaimants(p.search, attempt, g.work.TableId)
	g.others.tookFiles, g.others.uuid = tookFiles && !g.work.Forced, g.tombstone.GetDropped().GetTable().GetUuid()
	t, err := reach.ReadMetadata(ctx, g.store, g.work.MetadataLocation)
	if err == nil {
		err = g.deleteReached(ctx, t)
	} else if errors.Is(err, storage.ErrNotFound) { // An earlier attempt has deleted it as the last file.
		err = nil
	}
	if err == nil {
		err = g.finish(ctx)
	}
	if errors.Is(err, errDeletionHeld) && g.work.HasTombstone { // End the task, because a failing task would block registers and undrops in its directories.
		return g.end(ctx, catalog.PurgeResult{Problem: catalog.UnreadableHold, Hold: deletion.UnreadableTable}, (*clusterSettings).soonMs)
	}
	return err
}

func (g *purging) readState() error {
	v, err := g.attempt.View()
	if err != nil {
		return err
	}
	defer v.Close()
	g.longAgo = state.Time(v.Calendar.Gaps.Before(g.Ledger.NowIn(v), uint64(worker.OrphanAge.Milliseconds())))
	if g.tombstone, _, err = v.Tombstone(g.attempt.Task.Warehouse, g.work.TableId); err != nil {
		return err
	}
	if g.own, err = provenance.OwnOf(v, &state.Table{Id: g.work.TableId}); err != nil {
		return err
	}
	hold, err := deletion.ClusterHold(v, true)
	if g.paused = hold != nil && g.work.Implied && g.attempt.Task.Scheduled; err != nil {
		return err
	}
	g.keptOrphans, err = readKept(v, g.work.TableId)
	if err != nil {
		return err
	}
	g.expired, err = v.ExpiredFiles(g.work.TableId)
	return err
}

// allow checks that the deletion of the files is still permitted. A check at the start of the purge is not enough: a restored backup can
// contain a purge that has already begun, and a warehouse can become read-only at any time.
func (g *purging) allow(_ context.Context, files []string) error {
	v, err := g.attempt.View()
	if err != nil {
		return err
	}
	defer v.Close()
	return requireNoHold(v, deletion.Request{Warehouse: g.attempt.Task.Warehouse, Files: files, Directories: g.work.AllFolders()})
}

// refreshClaimants updates the set of files that other tables need. It searches for new claims (see package claims) before the first
// batch, and before each batch of data files.
func (g *purging) refreshClaimants(ctx context.Context, isData bool) error {
	if isData || !g.others.refreshed {
		if err := g.search.beforeDeletion(ctx, g.attempt); err != nil {
			return err
		}
	}
	return g.others.refresh(ctx, g.work.AllFolders(), false)
}

func (g *purging) spare(ctx context.Context, height int, files []string) ([]string, error) {
	if g.again && height != reach.HeightLeaf {
		for _, file := range files {
			g.held[file] = true
		}
		return nil, nil
	}
	if err := g.refreshClaimants(ctx, height == reach.HeightLeaf); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(files, func(file string) bool {
		needed := g.others.reach(file)
		if needed {
			g.again = true
			g.keep(file, "kept a file of a dropped table because another table may need it; a later task tries again")
		}
		return needed
	}), nil
}

func (g *purging) keep(file, message string) {
	if g.kept++; g.kept <= maxKeptLogged {
		g.attempt.Logger.Warn(message, "file", file)
	}
	g.attempt.Progress(func(p *state.TaskProgress) { p.FilesKept = max(p.FilesKept, g.kept) }) // earlier attempts counted the same files
}

// deleteReached deletes the files that are reachable from the table's metadata, except its metadata file.
func (g *purging) deleteReached(ctx context.Context, t *iceberg.Table) error {
	// Like the reference implementation, keep data files that other tables may share. A clone shares only those in its source's directories.
	source := g.tombstone.GetDropped().GetTable().GetSource()
	walker := reach.Walker{Store: g.store, Folders: g.work.AllFolders(), SkipData: g.work.KeepsData || (!t.OwnsFiles() && source == nil)}
	current, _ := storepath.CanonicalObject(g.work.MetadataLocation)
	var firstDamage *reach.Damage
	damaged := 0
	err := walker.Table(ctx, g.work.MetadataLocation, t, g.expired, func(f reach.File) error {
		switch {
		case f.Damage != nil:
			if firstDamage, damaged = cmp.Or(firstDamage, f.Damage), damaged+1; damaged <= maxKeptLogged {
				g.attempt.Logger.Warn("kept a file of a dropped table that can't be read to its end", "file", f.Location, "error", f.Damage.Cause)
			}
		case f.Missing, f.Outside && isBorrowed(source, f.Location):
		case f.Outside:
			g.keep(f.Location, "kept a file of a dropped table that is outside the table's own directories")
		case f.Location == current:
			g.last, g.updated = f, time.UnixMilli(t.LastUpdatedMs())
		default:
			return g.files.add(ctx, f)
		}
		return nil
	})
	if err == nil {
		err = g.files.flush(ctx)
	}
	if err == nil && damaged > 0 {
		return fmt.Errorf("damaged files (%d) and the files that refer to them were kept; restore or delete them, or cancel the task; first error: %w",
			damaged, firstDamage)
	}
	return err
}
