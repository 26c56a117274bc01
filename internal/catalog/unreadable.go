package catalog

import (
	"bytes"
	"context"
	"math"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file has the rule for tables that the search for claims can't read. Such a table holds the deletion of files in its own warehouse. If it
// has a name mapping, it also holds all other warehouses. A table that only lacks files holds nothing.

// UnreadableHold is the reason why a purge or a cleanup deletes nothing. It omits the unreadable table, which the reader may not be allowed to see.
const UnreadableHold = "another table can't be read, and may use these files; an admin finds it with floeberg cluster status"

// UnreadableTables returns the tables of a warehouse that hold deletion, sorted by name.
func UnreadableTables(v *state.View, warehouse string) (tables []*Unsearched, _ error) {
	f, err := newTableFinder(v, warehouse, func(failure *state.SearchFailure) bool { return failure != nil && !failure.Missing })
	if err != nil {
		return nil, err
	}
	isComplete, err := f.findByName()
	if err == nil && !isComplete { // An older release has stored no name.
		err = f.scan(math.MaxUint64)
	}
	if err != nil {
		return nil, err
	}
	for _, t := range f.tables() {
		tombstone, _, err := readTombstone(v, warehouse, t.Record.Id)
		if err != nil {
			return nil, err
		}
		if isRegisteredAgain := t.Left.GetHasTombstone() && tombstone == nil; !isRegisteredAgain {
			tables = append(tables, t)
		}
	}
	return tables, nil
}

// HoldsAllWarehouses reports whether an unreadable table has a name mapping, which add_files sets. It returns true if that is unknown.
func HoldsAllWarehouses(v *state.View, warehouse string, tableID []byte) bool {
	outline, err := metadata.ReadOutline(v, tableID, nil)
	if err == nil {
		return hasNameMapping(outline)
	}
	tombstone, _, _ := v.Tombstone(warehouse, tableID)
	if tombstone == nil {
		return true
	}
	// The other values take precedence over SHARING_NAME_MAPPING, so they don't rule out a name mapping.
	return tombstone.Sharing != state.Sharing_SHARING_NONE && tombstone.Sharing != state.Sharing_SHARING_REGISTERED
}

// DeletionIsHeld reports whether an unreadable table is known to hold the deletion of a warehouse's files. It reads only the state.
func DeletionIsHeld(v *state.View, warehouse string) (bool, error) {
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return false, ledger.Unreadable(err)
		}
		name := e.Record.Name
		tables, err := UnreadableTables(v, name)
		if err != nil {
			return false, err
		}
		holds := func(t *Unsearched) bool { return name == warehouse || HoldsAllWarehouses(v, name, t.Record.Id) }
		if slices.ContainsFunc(tables, holds) {
			return true, nil
		}
	}
	return false, nil
}

// ListHeldPurges returns one page of the tables at or below a path whose purge has begun, and waits because of another table.
func (h *History) ListHeldPurges(
	ctx context.Context, read ledger.Read, warehouse string, below Path, page ledger.Page, may Permissions,
) (list []*Dropped, next string, err error) {
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, "", err
	}
	defer v.Close()
	if isIdle, err := v.Empty(state.TasksDue(state.TaskKindPurge)); isIdle && err == nil {
		return nil, "", nil
	}
	isHeld, err := DeletionIsHeld(v, wh.Name)
	if err != nil {
		return nil, "", err
	}
	holds := map[string]deletion.Hold{} // by the table's id
	list, next, err = listTombstones(ctx, v, wh.Name, below, page, may, func(tombstone *state.Tombstone) (bool, error) {
		if len(tombstone.TaskId) == 0 {
			return false, nil
		}
		task, _, exists, err := v.Task(tombstone.TaskId)
		if err != nil {
			return false, ledger.Unreadable(err)
		}
		if !exists || task.FinishedMs != 0 {
			return false, nil
		}
		hold := deletion.Hold{Code: deletion.OtherTable, Reason: inheritedProblem(task)}
		if isHeld || task.GetPurge().GetHeld() {
			hold = deletion.Hold{Code: deletion.UnreadableTable, Reason: UnreadableHold}
		}
		holds[idText(tombstone.Dropped.Id)] = hold
		return hold.Reason != "", nil
	})
	for _, d := range list {
		d.Purge, d.Purging, d.Until = true, true, d.At
		d.Hold, d.HoldCode = holds[d.ID].Reason, holds[d.ID].Code
	}
	return list, next, err
}

// ReleaseHold ends the hold of an unreadable table that FindDropped or FindEnded has returned. The search gives up on the snapshots that it could not
// read. The table's files, its recorded claims and its undrop stay.
func (h *History) ReleaseHold(ctx context.Context, ch ledger.Change, warehouse string, path Path, d *Dropped) (uint64, error) {
	return h.changeDropped(ctx, ch, warehouse, TableObject, path, d, func(_ context.Context, p *plan, o *object) error {
		if err := ledger.RequireRelease(p.View, command.NameLabelsVersion, "The release of a hold"); err != nil { // Below it, the search would find the table again.
			return err
		}
		unreadable, err := UnreadableTables(p.View, p.wh.Name)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(unreadable, func(t *Unsearched) bool { return bytes.Equal(t.Record.Id, o.dropped.Id) })
		if i < 0 {
			return ledger.Refuse(ledger.KindUnprocessable, "Table %s holds no deletion; floeberg cluster status names the tables that do", path)
		}
		key := state.UnsearchedKey(p.wh.Name, o.dropped.Id)
		p.Require(command.KeyUnchanged(o.key, o.revision), command.KeyUnchanged(key, unreadable[i].KeyRevision))
		p.Write(command.DeleteKey(key))
		return nil
	})
}

// ReleaseHoldCommand returns the command that ends the hold of a table that has left the catalog.
func ReleaseHoldCommand(left *state.Dropped) string {
	return "floeberg table release-hold " + droppedArgs(left)
}
