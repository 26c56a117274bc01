package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxKeptLogged bounds the log lines about files that are kept.
const maxKeptLogged = 10

// Store is the part of an object store that a purge uses.
type Store interface {
	reach.Store
	// List yields the objects below a location.
	List(ctx context.Context, location string) iter.Seq2[storage.Object, error]
	// DeleteMany deletes objects. Missing ones are no error.
	DeleteMany(ctx context.Context, locations []string) error
	// RemoveEmptyFolders is described at storage.Store.
	RemoveEmptyFolders(ctx context.Context, location string, unused func() bool) error
}

// Purge deletes the files that a dropped table reaches, if they are in the table's own folders.
//
// A file is deleted after all files that it refers to, and the metadata file last. So an
// interrupted purge finds the remaining files, and a missing file needs no more work.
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

	outside *outsideSearch
}

// Kind returns the kind of task that a drop with purge creates.
func (p Purge) Kind() tasks.Kind {
	p.outside = newOutsideSearch(p.Catalog, p.Ledger)
	return tasks.Kind{Name: state.TaskKindPurge, Run: p.run, Release: catalog.ReleasePurge}
}

func (p Purge) run(ctx context.Context, attempt *tasks.Attempt) error {
	work := attempt.Task.GetPurge()
	if work.GetLocation() == "" {
		return errors.New("the purge names no location")
	}
	// A backup can have a purge that has begun, and a warehouse can become read only during one.
	allow := func(_ context.Context, files []string) error {
		v, err := attempt.View()
		if err != nil {
			return err
		}
		defer v.Close()
		return requireNoHold(v, deletion.Request{Warehouse: attempt.Task.Warehouse, Files: files, Directories: work.AllFolders()})
	}
	if err := allow(ctx, nil); err != nil {
		return err
	}
	attempt.Logger.Info("deleting the files of a dropped table", "location", work.Location, "metadata_location", work.MetadataLocation)
	store, err := p.Stores(ctx, attempt.Task.Warehouse)
	if err != nil {
		return err
	}
	t, err := reach.ReadMetadata(ctx, store, work.MetadataLocation)
	if errors.Is(err, storage.ErrNotFound) {
		return p.finish(ctx, attempt, store) // an earlier attempt deleted it as the last file
	}
	if err != nil {
		return err
	}
	expired, err := expiredFiles(attempt, work.TableId)
	if err != nil {
		return err
	}
	lent, err := p.isLent(ctx, attempt, store)
	if err != nil {
		return err
	}
	// Like the reference implementation, keep data files that other tables may share.
	walker := reach.Walker{Store: store, Folders: work.AllFolders(), SkipData: work.KeepsData || !t.OwnsFiles()}
	files := &deleter{attempt: attempt, store: store, allow: allow, batch: cmp.Or(p.Batch, 4000), deleted: p.Deleted}
	var kept uint64
	var firstDamage *reach.Damage
	damaged := 0
	err = walker.Table(ctx, work.MetadataLocation, t, expired, func(f reach.File) error {
		switch {
		case f.Damage != nil:
			if firstDamage, damaged = cmp.Or(firstDamage, f.Damage), damaged+1; damaged <= maxKeptLogged {
				attempt.Logger.Warn("kept a file of a dropped table that can't be read to its end", "file", f.Location, "error", f.Damage.Cause)
			}
			return nil
		case f.Missing:
			return nil
		case !f.Outside && (!lent || f.Height != reach.HeightLeaf):
			return files.add(ctx, f)
		}
		kept++
		attempt.Progress(func(p *state.TaskProgress) { p.FilesKept = max(p.FilesKept, kept) }) // earlier attempts counted the same files
		switch {
		case kept > maxKeptLogged:
		case f.Outside:
			attempt.Logger.Warn("kept a file of a dropped table that is outside the table's own folders", "file", f.Location)
		default:
			attempt.Logger.Warn("kept a file of a dropped table because another table uses files in its folder", "file", f.Location)
		}
		return nil
	})
	if err == nil {
		err = files.flush(ctx)
	}
	if err == nil && damaged > 0 {
		return fmt.Errorf("damaged files (%d) and the files that refer to them were kept; restore or delete them, or cancel the task; first error: %w",
			damaged, firstDamage)
	}
	if err == nil {
		err = p.finish(ctx, attempt, store)
	}
	return err
}

// isLent reports whether another table uses files in the purged directories. Only maintenance runs record that, so a purge that no
// client has requested also searches the warehouse.
func (p Purge) isLent(ctx context.Context, attempt *tasks.Attempt, store Store) (bool, error) {
	work := attempt.Task.GetPurge()
	if work.Lent || !work.Implied {
		return work.Lent, nil
	}
	used, err := p.outside.directories(ctx, attempt, store)
	own := work.AllFolders()
	return slices.ContainsFunc(used, func(directory string) bool { return reach.Inside(own, directory+"/") }), err
}

// expiredFiles returns the files of a table's expired snapshots that have not been deleted yet.
func expiredFiles(attempt *tasks.Attempt, tableID []byte) ([]*state.ExpiredFiles, error) {
	v, err := attempt.View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	return v.ExpiredFiles(tableID)
}
