package worker

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// walk traverses the files of a table's snapshots. It stops at the first problem that requires skipping the current part.
type walk struct {
	reach.Walker
	order *Order
	// uncounted disables the check against the file counts in snapshot summaries, which writers can get wrong.
	uncounted bool
	// lenient is set for a walk of expired snapshots. The walk then skips manifest lists and manifests that are gone or outside of
	// the table's directories.
	lenient bool
}

// newWalk returns a walk that is confined to the table's readable folders, as of the last time the table was loaded.
func (w *worker) newWalk(known reach.Known) walk {
	walker := reach.Walker{Store: w.store, Folders: w.store.readable, Known: known, AheadBytes: w.cache.limit}
	return walk{Walker: walker, order: w.Order, uncounted: w.ignores(GuardSummaryCounts)}
}

// run visits files with their canonical locations. It may visit a file several times.
func (k walk) run(ctx context.Context, snapshots []reach.Snapshot, visit func(reach.File)) error {
	if k.uncounted {
		for i := range snapshots {
			snapshots[i].DataFiles = 0
		}
	}
	return k.Snapshots(ctx, snapshots, func(f reach.File) (err error) {
		// Manifest lists and manifests must be readable, or the files that they refer to would be unknown. A data file
		// refers to no other file, so it may lie outside of the table's folders.
		needed := f.Height == reach.HeightList || f.Height == reach.HeightManifest && !k.SkipData
		unread := needed && (f.Missing || f.Outside)
		spelled := f.Location
		if f.Outside {
			if f.Location, err = canonical(spelled); err != nil {
				return err
			}
		}
		switch {
		case f.Damage != nil:
			return k.skipDamaged(f.Damage)
		case !unread:
			visit(f)
		case k.lenient:
		case f.Missing:
			return skipErrorf(CodeFile, "the table is damaged: %s is missing", spelled)
		default:
			return skipOutside(spelled)
		}
		return nil
	})
}

func (k walk) skipDamaged(d *reach.Damage) error {
	switch short, _ := errors.AsType[reach.Shortfall](d.Cause); {
	case k.lenient:
		return skipErrorf(CodeFile, "%v; only expired snapshots need it, so you can delete it", d)
	case short.OfList:
		return skipErrorf(string(GuardSummaryCounts), "%v; if no rows are missing, %s", d, k.order.advice(GuardSummaryCounts))
	}
	return skipErrorf(CodeFile, "%v", d)
}

func ignore(reach.File) {}

// walkExpired visits the files that are reachable from the given expiry records. It tolerates missing files, which
// other clients may have deleted.
func (w *worker) walkExpired(ctx context.Context, expired []*state.ExpiredFiles, known reach.Known, visit func(reach.File)) error {
	for _, e := range expired {
		if err := visitNamed(e.Statistics, visit); err != nil {
			return err
		}
	}
	k := w.newWalk(known)
	k.lenient = true
	return k.run(ctx, reach.ExpiredSnapshots(expired), visit)
}

// visitNamed visits files that the table metadata refers to directly, such as statistics files.
func visitNamed(locations []string, visit func(reach.File)) error {
	for _, location := range locations {
		path, err := canonical(location)
		if err != nil {
			return err
		}
		visit(reach.File{Location: path})
	}
	return nil
}
