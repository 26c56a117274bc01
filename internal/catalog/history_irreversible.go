package catalog

import (
	"bytes"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// undoCheck finds the changes that an undo certainly can't take back. It reads only the state, so an undo's preview may find more problems.
type undoCheck struct {
	history *History
	view    *state.View
	// waiting caches readWaitingFiles by the table's id.
	waiting map[string]waitingFiles
}

// mark sets Irreversible on changes that Change.visible has accepted.
func (u *undoCheck) mark(changes []*Change) (err error) {
	for _, c := range changes {
		switch {
		case c.Kind == NamespaceObject:
		case c.today == nil:
			c.Irreversible = true
		case c.Kind == TableObject:
			c.Irreversible, err = u.hasLostSnapshot(c)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hasLostSnapshot reports whether the snapshot that was current before a change has expired, and its files may be deleted.
func (u *undoCheck) hasLostSnapshot(c *Change) (bool, error) {
	before, id := u.view.At(c.Revision-1), c.event.Id
	old, err := findObject(before, c.event.Warehouse, TableObject, c.pathBefore())
	if err != nil || old == nil || !bytes.Equal(old.record.GetId(), id) {
		return false, err
	}
	outline, err := metadata.ReadOutline(before, id, nil)
	if err != nil {
		return false, err
	}
	current, hasCurrent := outline.CurrentSnapshotID()
	if !hasCurrent {
		return false, nil
	}
	end := outline.NextSnapshotOrdinal()
	recent := snapshotRange(id, end-min(end, recentSnapshots), end)
	snapshot, found, err := snapshotIn(before, id, recent, current)
	if err != nil || !found {
		return false, err
	}
	if _, isInTable, err := snapshotIn(u.view, id, recent, current); err != nil || isInTable {
		return false, err
	}
	if waits, err := u.awaitsDeletion(id, snapshot); err != nil || waits {
		return false, err
	}
	// An undo may have brought the snapshot back under another key.
	today, err := u.history.cache.Table(u.view, id, c.today.revision)
	if err != nil {
		return false, err
	}
	_, returned := today.Snapshot(current)
	return !returned, nil
}

// awaitsDeletion reports whether the catalog still keeps the files of an expired snapshot.
func (u *undoCheck) awaitsDeletion(tableID []byte, snapshot iceberg.Snapshot) (_ bool, err error) {
	waiting := u.waiting[string(tableID)]
	if waiting == nil {
		waiting, err = readWaitingFiles(u.view, tableID)
		u.waiting[string(tableID)] = waiting
	}
	_, waits := waiting.of(snapshot)
	return waits, err
}

// snapshotIn looks for a snapshot in a range of a table's keys.
func snapshotIn(v *state.View, tableID []byte, keys state.KeyRange, id int64) (_ iceberg.Snapshot, found bool, _ error) {
	t, err := metadata.ReadOutline(v, tableID, []state.KeyRange{keys})
	if err != nil {
		return iceberg.Snapshot{}, false, err
	}
	snapshot, found := t.Snapshot(id)
	return snapshot, found, nil
}
