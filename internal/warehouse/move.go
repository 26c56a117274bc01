package warehouse

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// MoveEmpty changes the root of the default warehouse, which is defined by the nodes' settings. root must be canonical. The move is
// refused if any record refers to the warehouse's files. The namespaces move with the warehouse. The function agreed is called
// after all other checks, and can refuse the move by returning an error.
func (w *Warehouses) MoveEmpty(ctx context.Context, name, root string, agreed func(context.Context) error) error {
	key := state.WarehouseKey(name)
	_, err := w.ledger.Transact(ctx, ledger.Change{}.In(name).On(key), func(ctx context.Context, p *ledger.Plan) error {
		rec, generation, err := find(p.View, name)
		if err != nil {
			return err
		}
		p.Require(command.KeyUnchanged(key, generation))
		switch {
		case rec.Root == root:
			p.Nothing = true
			return nil
		case !fromSettings(rec):
			return staysBecause("was created at run time")
		case rec.ReadOnly:
			return staysBecause("is read-only")
		}
		if err := requireNoFiles(p, rec); err != nil {
			return err
		}
		if err := moveNamespaces(p, rec, root); err != nil {
			return err
		}
		rec.Root, rec.ChangedMs = root, max(w.ledger.NowMs(), p.View.TimeMs, rec.ChangedMs+1)
		if err := checkOverlap(p.View, p, rec); err != nil {
			return err
		}
		if err := agreed(ctx); err != nil {
			return err
		}
		p.Write(command.DeleteKey(state.UnownedFilesKey(name)))
		p.Event(&state.Event{Kind: "warehouse.update", Warehouse: name})
		return put(p, rec)
	})
	return err
}

func staysBecause(reason string) error {
	return ledger.Refuse(ledger.KindWarehouseRefused, "it %s; set --warehouse back, and add the new location with floeberg warehouse create", reason)
}

// requireNoFiles refuses a warehouse that has tables, views or purges. Dropped tables and views count too, even if they exist only
// in the history.
func requireNoFiles(p *ledger.Plan, rec *state.Warehouse) error {
	tables, views := state.TablesIn(rec.Name), state.ViewsIn(rec.Name)
	present := []state.KeyRange{
		tables, views, state.DroppedBelow(rec.Name, state.SpaceTable, nil), state.DroppedBelow(rec.Name, state.SpaceView, nil),
	}
	for _, keys := range present {
		p.Require(command.RangeEmpty(keys.Start, keys.End))
	}
	for _, keys := range append(present, state.OldValuesOf(tables), state.OldValuesOf(views)) {
		switch empty, err := p.View.Empty(keys); {
		case err != nil:
			return ledger.Unreadable(err)
		case !empty:
			return staysBecause("has tables or views, or history of dropped ones")
		}
	}
	return checkPurges(p.View, p, rootsOf(rec))
}

// moveNamespaces rewrites the namespaces' locations, replacing the warehouse's current root with the parameter root. The plan fails
// if a namespace is added or changed meanwhile.
func moveNamespaces(p *ledger.Plan, rec *state.Warehouse, root string) error {
	rest := state.NamespacesOf(rec.Name)
	for e, err := range state.All[state.Namespace](p.View, rest) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		key := slices.Clone(e.Key)
		p.Require(command.RangeEmpty(rest.Start, key), command.KeyUnchanged(key, e.Revision))
		rest.Start = append(slices.Clone(key), 0)
		if !storepath.Within(rec.Root, e.Record.Location) {
			continue
		}
		e.Record.Location = root + strings.TrimPrefix(e.Record.Location, rec.Root)
		if err := p.Put(key, e.Record); err != nil {
			return err
		}
	}
	p.Require(command.RangeEmpty(rest.Start, rest.End))
	return nil
}
