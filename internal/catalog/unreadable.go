package catalog

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file has the rule for tables that the search for claims can't read. Such a table holds the deletion of files in its own warehouse. If it
// has a name mapping, it also holds all other warehouses. The search decides whether a missing file counts.

// UnreadableHold is the reason why a purge or a cleanup deletes nothing. It omits the unreadable table, which the reader may not be allowed to see.
const UnreadableHold = "another table can't be read, and may use these files; an admin finds it with floeberg cluster status"

// UnreadableTables returns the tables of a warehouse that hold deletion, sorted by name.
func UnreadableTables(v *state.View, warehouse string) (tables []*Unsearched, _ error) {
	f, err := newTableFinder(v, warehouse, func(failure *state.SearchFailure) bool { return failure != nil && !failure.Missing })
	if err != nil {
		return nil, err
	}
	isComplete, err := f.findByName()
	if err == nil && !isComplete { // A failure in the legacy form lacks the table's name.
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

// HoldsAllWarehouses reports whether an unreadable table has a name mapping, which add_files sets. It returns true if that is unknown,
// or if the failure is stored in the legacy form.
func HoldsAllWarehouses(v *state.View, warehouse string, t *Unsearched) bool {
	if t.Failure.GetLegacy() {
		return true
	}
	tableID := t.Record.Id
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
		holds := func(t *Unsearched) bool { return name == warehouse || HoldsAllWarehouses(v, name, t) }
		if slices.ContainsFunc(tables, holds) {
			return true, nil
		}
	}
	return false, nil
}

// ReleaseHold ends the hold of an unreadable table in the catalog. The table's files and its recorded claims stay. The search keeps
// reading the table, so that it finds the other claims after a repair.
func (h *History) ReleaseHold(ctx context.Context, ch ledger.Change, warehouse string, path Path) (uint64, error) {
	res, err := h.transact(ctx, ch, warehouse, func(_ context.Context, p *plan) error {
		e, err := tables.find(p.View, p.wh.Name, path.Identifier())
		if err != nil {
			return err
		}
		return p.releaseHold(e.asObject(path.Identifier()))
	})
	return res.Index, err
}

// ReleaseHoldOfDropped is like ReleaseHold, for a table that FindDropped or FindEnded has returned.
func (h *History) ReleaseHoldOfDropped(ctx context.Context, ch ledger.Change, warehouse string, path Path, d *Dropped) (uint64, error) {
	return h.changeDropped(ctx, ch, warehouse, TableObject, path, d, func(_ context.Context, p *plan, o *object) error { return p.releaseHold(o) })
}

func (p *plan) releaseHold(o *object) error {
	unreadable, err := UnreadableTables(p.View, p.wh.Name)
	if err != nil {
		return err
	}
	id := o.record.GetId()
	i := slices.IndexFunc(unreadable, func(t *Unsearched) bool { return bytes.Equal(t.Record.Id, id) })
	if i < 0 {
		return ledger.Refuse(ledger.KindUnprocessable, "Table %s holds no deletion; floeberg cluster status names the tables that do", o.path)
	}
	key := state.UnsearchedKey(p.wh.Name, id)
	p.Require(command.KeyUnchanged(o.key, o.revision), command.KeyUnchanged(key, unreadable[i].KeyRevision))
	released := proto.CloneOf(unreadable[i].Failure)
	released.Path, released.Missing, released.ReleasedRevision = o.path, true, unreadable[i].Revision
	return p.Put(key, released)
}

// ReleaseHoldCommand returns the command that ends the hold of a table.
func ReleaseHoldCommand(warehouse string, t *Unsearched) string {
	if t.Left != nil {
		return "floeberg table release-hold " + droppedArgs(t.Left)
	}
	return fmt.Sprintf("floeberg table release-hold %s --warehouse %s", usertext.ShellWord(usertext.Dotted(t.Name.Path())), warehouse)
}
