package worker

import (
	"context"
	"errors"
	"time"

	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
)

// listMetadata lists the directory that contains the table's current metadata file.
func (w *worker) listMetadata(ctx context.Context, t *table) ([]storage.Object, error) {
	current, err := confine(w.store.folders, t.MetadataLocation)
	if err != nil {
		return nil, err
	}
	return provenance.List(ctx, w.store.store, current)
}

// predecessors are the other tables that used this table's directory earlier, for example tables that were dropped without a purge.
type predecessors struct {
	// last is the newest metadata file that any predecessor wrote, or nil.
	last *storage.Object
}

// mayNeed reports whether a file is old enough to belong to a predecessor.
func (p predecessors) mayNeed(o storage.Object) bool {
	return p.last != nil && !o.Modified.After(p.last.Modified)
}

// requireAlone checks the metadata files from a listing. It returns a skipError if these files show that another table uses this table's
// directory, or that another catalog still commits to this table. The table t must have been loaded after the listing.
func (w *worker) requireAlone(ctx context.Context, t *table, listed []storage.Object, toDelete func(storage.Object) bool) (p predecessors, _ error) {
	history := provenance.New(t.Own, t.meta, t.MetadataLocation, listed)
	for _, o := range history.Suspects(toDelete) {
		if p.mayNeed(o) {
			break
		}
		other, err := w.readUnlogged(ctx, t, o)
		switch {
		case err != nil:
			return p, err
		case other == nil:
		case history.IsOfTable(other):
			if history.IsForeign(o, other) && !w.ignores(GuardOtherCatalog) {
				return p, w.guarded(GuardOtherCatalog, "another catalog may have changed the table: its metadata file %s is not in this catalog's history; "+
					"if no other catalog uses the table, delete that file or", o.Location)
			}
		case other.LastUpdatedMs() < t.CreatedMs || w.ignores(GuardOtherTable):
			p.last = &o
		default:
			return p, w.guarded(GuardOtherTable, "another table has files in this table's directory: %s has the UUID %s; "+
				"move one of the tables, or if nobody needs the other one,", o.Location, other.UUID())
		}
	}
	return p, nil
}

// isRecent reports whether a metadata file is so new that its commit may still be in progress.
func isRecent(t *table, o storage.Object) bool {
	return o.Modified.After(time.UnixMilli(t.NowMs).Add(-provenance.CommitTime))
}

// readUnlogged reads a metadata file that is not in the table's metadata log. It returns nil if the file is gone or is
// still being written.
func (w *worker) readUnlogged(ctx context.Context, t *table, o storage.Object) (*iceberg.Table, error) {
	other, err := reach.ReadMetadata(ctx, w.store, o.Location)
	damage, damaged := errors.AsType[*reach.Damage](err)
	switch {
	case errors.Is(err, storage.ErrNotFound), damaged && (isRecent(t, o) || o.Size == 0) && !errors.Is(damage.Cause, storage.ErrTooLarge):
		return nil, nil
	case damaged:
		return nil, skipErrorf(CodeFile, "%s can't be read, so it may belong to another table; delete it if nobody needs it: %v", o.Location, damage.Cause)
	}
	return other, err
}
