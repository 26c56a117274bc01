package catalog

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/rowcount"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// recentSnapshots is how many of a table's newest snapshots countRows reads first. If the current snapshot is not among them, countRows reads
// all snapshots.
const recentSnapshots = 8

// arrives reports whether the change gives a name to a table or view that previously had a different name, or no name.
func (c *Change) arrives() bool {
	return c.Verb == "rename" || c.Verb == "undrop" || c.Verb == "register"
}

// describeArrival marks all branches as changed, because the table is new under this name: readers of the name saw other rows before,
// or none. A table without a snapshot has no branches, so it is described like a new table.
func (c *Change) describeArrival(after *state.View) error {
	t, err := metadata.ReadOutline(after, c.event.Id, nil)
	if err == nil {
		c.RowsChanged = t.Branches()
	}
	return err
}

// countRows sets c.Rows. Call Change.describe first.
func (c *Change) countRows(v *state.View) error {
	if c.Kind != TableObject || c.Visibility < WithoutFiles || !c.arrives() && !slices.Contains(c.RowsChanged, iceberg.MainBranch) {
		return nil
	}
	after, id := v.At(c.Revision), c.event.Id
	t, err := metadata.ReadOutline(after, id, nil)
	if err != nil {
		return err
	}
	snapshot, ok := t.CurrentSnapshotID()
	if !ok {
		c.Rows = currentRows(t)
		return nil
	}
	if c.event.Branch != "" {
		snapshot = c.event.SnapshotId
	}
	end := t.NextSnapshotOrdinal()
	for _, start := range []uint64{end - min(end, recentSnapshots), 0} {
		if t, err = metadata.ReadOutline(after, id, []state.KeyRange{snapshotRange(id, start, end)}); err != nil {
			return err
		}
		if _, found := t.Snapshot(snapshot); found {
			c.Rows = rowcount.Of(t.SnapshotSummary(snapshot))
			break
		}
	}
	return nil
}

// snapshotRange returns the keys of a table's snapshots with the ordinals in the range [start, end).
func snapshotRange(tableID []byte, start, end uint64) state.KeyRange {
	return state.KeyRange{Start: state.PartKey(tableID, uint8(iceberg.Snapshots), start), End: state.PartKey(tableID, uint8(iceberg.Snapshots), end)}
}

// currentRows returns the rows of the main branch, or nil if the summary of its snapshot has no count.
func currentRows(t *iceberg.Table) *rowcount.Estimate {
	id, ok := t.CurrentSnapshotID()
	if !ok {
		return &rowcount.Estimate{Exact: true}
	}
	return rowcount.Of(t.SnapshotSummary(id))
}
