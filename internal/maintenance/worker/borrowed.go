package worker

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/floeberg/floeberg/internal/maintenance/reach"
)

// maxBorrowedFolders bounds the folders that one run reports.
const maxBorrowedFolders = 10_000

// reportBorrowed tells the node about the files of the table that lie outside of its folders, as after add_files. The tables
// in whose folders they lie then delete nothing. The parts report a damaged table, so this only leaves the records as they are.
func (w *worker) reportBorrowed(ctx context.Context) {
	t, err := w.load(ctx, OpLoad)
	if err != nil {
		return
	}
	// Only all snapshots can prove that a file is no longer needed. They are many, so the usual run reads only the heads.
	snapshots := reach.WithCounts(t.meta, t.meta.Heads())
	if t.Borrows {
		if snapshots, err = reach.AllSnapshots(t.meta); err != nil {
			return
		}
	}
	byFolder := map[string]string{}
	walker := reach.Walker{Store: w.store, Folders: t.Folders}
	complete := t.Borrows
	err = walker.Snapshots(ctx, snapshots, func(f reach.File) error {
		complete = complete && f.Damage == nil && !f.Missing && (!f.Outside || f.Height == reach.HeightLeaf)
		if !f.Outside {
			return nil
		}
		if location, err := canonical(f.Location); err == nil && len(byFolder) < maxBorrowedFolders {
			byFolder[path.Dir(location)] = location
		}
		return nil
	})
	if complete = complete && err == nil && len(byFolder) < maxBorrowedFolders; complete || len(byFolder) > 0 {
		// An older node refuses the call, and the next call returns any other error.
		_, _ = w.call(ctx, &Call{Op: OpBorrowed, Files: slices.Sorted(maps.Values(byFolder)), Complete: complete})
	}
}

// requireNoBorrower returns a doubt if another table has files in this table's folders.
func (w *worker) requireNoBorrower(t *table) error {
	if t.Borrower == "" {
		return nil
	}
	return w.guarded(GuardOtherTable, "no file is deleted, because the table %s uses files in this table's folder, such as %s; "+
		"give it its own copies and maintain it, or if it needs none of the unused files,", t.Borrower, t.BorrowedFile)
}
