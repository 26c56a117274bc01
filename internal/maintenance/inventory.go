package maintenance

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Selection selects the tables of a warehouse, or the tables below a namespace.
type Selection struct {
	Warehouse string
	Below     catalog.Namespace
	// If the field May is set, it limits the selection to the top-level namespaces in which the caller might see objects. If the field Wanted is
	// set, it is called for each table, and must return true for the table to be selected.
	May    catalog.Permissions
	Wanted catalog.Prefilter
}

// namespaces returns a function that reports whether a namespace can contain selected tables.
func (s *Selection) namespaces() (func(catalog.Namespace) bool, error) {
	var tops []string
	var err error
	all := s.May == nil
	if !all {
		tops, all, err = s.May.TopNamespaces(s.Warehouse)
	}
	return func(n catalog.Namespace) bool {
		_, found := slices.BinarySearch(tops, n[0])
		return (all || found) && n.Within(s.Below)
	}, err
}

func (s *Selection) wants(path catalog.Path, dropped *catalog.Dropped) (bool, error) {
	switch {
	case s.Wanted == nil:
		return true, nil
	case dropped == nil:
		return s.Wanted(catalog.TableObject, path, "")
	}
	return s.Wanted(catalog.TableObject, path, dropped.DroppedBy)
}

// appendTo appends the tables that match the selection to list.
func (s *Selection) appendTo(list, tables []*TableUsage, inNamespaces func(catalog.Namespace) bool) ([]*TableUsage, error) {
	for _, t := range tables {
		if !inNamespaces(t.Name.Namespace) {
			continue
		}
		switch wanted, err := s.wants(t.Path, t.Dropped); {
		case err != nil:
			return nil, err
		case wanted:
			list = append(list, t)
		}
	}
	return list, nil
}

// liveTables returns the selected tables that are in the catalog. Results are cached per namespace, so it reads only
// the namespaces that have changed.
func (s *Selection) liveTables(ctx context.Context, v *state.View, included func(catalog.Namespace) bool) (selected []*TableUsage, _ error) {
	namespaces, err := allNamespaces(v, s.Warehouse)
	for _, n := range namespaces {
		if !included(n.path) {
			continue
		}
		tables, err := state.Derive(v, n.derivedName, n.readTables)
		if err = cmp.Or(err, ctx.Err()); err == nil {
			selected, err = s.appendTo(selected, tables, included)
		}
		if err != nil {
			return nil, err
		}
	}
	return selected, err
}

type knownNamespace struct {
	warehouse, derivedName string
	path                   catalog.Namespace
}

func allNamespaces(v *state.View, warehouse string) ([]*knownNamespace, error) {
	return state.Derive(v, "namespaces of "+warehouse, func(v *state.View) (all []*knownNamespace, _ error) {
		for e, err := range state.All[state.Namespace](v, state.NamespacesOf(warehouse)) {
			if err != nil {
				return nil, ledger.Unreadable(err)
			}
			all = append(all, &knownNamespace{warehouse, "tables of " + string(e.Key), e.Record.Path})
		}
		return all, nil
	})
}

func (n *knownNamespace) readTables(v *state.View) (tables []*TableUsage, _ error) {
	err := catalog.EachTableIn(v, state.TablesOf(n.warehouse, n.path), func(stored *catalog.StoredTable) error {
		t, err := readTableUsage(v, stored, nil)
		tables = append(tables, t)
		return err
	})
	return tables, err
}

// formerTables are the tables that have left a warehouse.
type formerTables struct{ dropped, reclaimable []*TableUsage }

func (s *Schedule) formerTables(v *state.View, warehouse string) (formerTables, error) {
	return state.Derive(v, "former tables of "+warehouse, func(v *state.View) (found formerTables, _ error) {
		tx, err := s.Catalog.Begin(&ledger.Plan{View: v}, warehouse)
		if err != nil {
			return found, err
		}
		external := map[string]bool{}
		err = tx.EachTombstone(func(e state.Entry[*state.Tombstone]) error {
			external[string(e.Record.Dropped.Id)] = e.Record.External
			d, err := tx.AsReclaimable(e.Record)
			if d != nil {
				found.reclaimable = append(found.reclaimable, &TableUsage{
					Name: d.Names[0].Path.Identifier(), Path: d.Names[0].Path, Dropped: d, Source: d.Source,
				})
			}
			return err
		})
		if err != nil {
			return found, err
		}
		err = tx.EachDroppedTable(nil, func(stored *catalog.StoredTable, d *catalog.Dropped) error {
			t, err := readTableUsage(v, stored, d)
			if err == nil {
				t.Unregistered, found.dropped = external[string(t.id)], append(found.dropped, t)
			}
			return err
		})
		return found, err
	})
}

func readTableUsage(v *state.View, stored *catalog.StoredTable, dropped *catalog.Dropped) (*TableUsage, error) {
	rec, _, err := v.TableMaintenance(stored.Record.Id)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	t := &TableUsage{
		Name: stored.Name, Path: stored.Name.Path(), Dropped: dropped, Source: stored.Record.Source,
		id: stored.Record.Id, directories: directoriesOf(stored.Record), dueMs: rec.DueMs, ranMs: rec.RanMs, skipped: hasSkippedPart(rec),
	}
	t.setStats(cmp.Or(rec.Usage, &state.TableUsage{}))
	return t, nil
}
