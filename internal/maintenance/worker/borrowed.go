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

// reportBorrowed reports the table's files outside of its own folders to the node. add_files makes such files. The tables
// in whose folders they lie then delete nothing. The parts report a damaged table, so this only leaves the records as they are.
func (w *worker) reportBorrowed(ctx context.Context) {
	t, err := w.load(ctx, OpLoad)
	complete := err == nil && t.Borrows && !w.Brief
	if complete {
		t, err = w.load(ctx, OpLoadUnused)
	}
	if err != nil {
		return
	}
	snapshots, err := reach.AllSnapshots(t.meta)
	if err != nil {
		return
	}
	snapshots = append(snapshots, reach.ExpiredSnapshots(t.Expired)...) // An undo or a restore can bring them back.
	// Only all snapshots can prove that a file is no longer needed. Other runs leave out those that take no file from elsewhere, and
	// brief ones also those from before the last run. All runs read the heads of branches and tags.
	if !complete {
		isHead := map[int64]bool{}
		for _, head := range t.meta.Heads() {
			isHead[head.ID] = true
		}
		snapshots = slices.DeleteFunc(snapshots, func(s reach.Snapshot) bool {
			return !isHead[s.ID] && ((w.Brief && s.TimestampMs < t.RanMs) || t.meta.AddsOnlyNewFiles(s.ID))
		})
	}
	byFolder := map[string]string{}
	walker := reach.Walker{Store: w.store, Folders: t.Folders}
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

// RequireNoBorrower returns a doubt if another table has a file in this table's folders. It does not name that table, which may be
// hidden from the caller.
func (o *Order) RequireNoBorrower(borrowedFile string) error {
	if borrowedFile == "" {
		return nil
	}
	return o.guarded(GuardOtherTable, "no file is deleted, because another table uses files in this table's folder, such as %s (the node's log names it); "+
		"give it its own copies and maintain it, or if it needs none of the unused files,", borrowedFile)
}
