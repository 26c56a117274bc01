package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Unsearched is a table that may have added files of other tables since the last search for claims. So the next search must read this table,
// even if the table has left the catalog. A claim records that a table has files in a directory that the table does not own.
type Unsearched struct {
	Name   Identifier
	Record *state.Table
	// Revision is the revision of the table's record. Left is nil if the table is in the catalog.
	Revision uint64
	Left     *state.Dropped
	// Whole is true if the search must read all of the table's snapshots.
	Whole bool
	// KeyRevision is the revision of the table's state.UnsearchedKey, or 0 if that key is absent. Failure is the key's value, or nil.
	KeyRevision uint64
	Failure     *state.SearchFailure
}

// SearchBacklog is the work of a warehouse's next search for claims.
type SearchBacklog struct {
	// Since is the revision of the last search.
	Since  uint64
	Tables []*Unsearched
	// Obsolete has the ids of the tables that have a state.UnsearchedKey, but no longer exist.
	Obsolete []string
}

// UnsearchedTables returns the tables that are new or have changed since the warehouse's last search for claims. If retry is set, it adds the
// tables that an earlier search failed to read.
func (tx *Tx) UnsearchedTables(retry bool) (*SearchBacklog, error) {
	f, err := newTableFinder(tx.View, tx.Warehouse.Name, func(failure *state.SearchFailure) bool { return retry || failure == nil })
	if err != nil {
		return nil, err
	}
	isComplete, err := f.addChanged()
	if err != nil {
		return nil, err
	}
	if isComplete {
		isComplete, err = f.findByName()
	}
	if err == nil && !isComplete {
		err = f.scan(f.since)
	}
	backlog := &SearchBacklog{Since: f.since, Tables: f.tables()}
	for id := range f.whole {
		if _, exists := f.found[id]; !exists {
			backlog.Obsolete = append(backlog.Obsolete, id)
		}
	}
	return backlog, err
}

// FailedSearch returns a table of the catalog if the search for claims has failed to read it, and nil otherwise.
func (tx *Tx) FailedSearch(name Identifier) (*Unsearched, error) {
	t, err := tx.Table(name)
	if err != nil {
		return nil, err
	}
	value, _, err := tx.View.Get(state.UnsearchedKey(tx.Warehouse.Name, t.Record.Id))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	failure, err := state.DecodeSearchFailure(value)
	if err != nil || failure == nil {
		return nil, err
	}
	return &Unsearched{Name: name, Record: t.Record, Revision: t.Revision, Whole: true, KeyRevision: value.Revision, Failure: failure}, nil
}

// searchWhole makes the next search for claims read all snapshots of a table.
func (p *plan) searchWhole(tableID []byte) {
	p.Write(command.PutValue(state.UnsearchedKey(p.wh.Name, tableID), nil))
}

// tableFinder finds tables by their ids, whether they are in the catalog, are dropped, or only have a tombstone. The maps' keys are these ids.
type tableFinder struct {
	view      *state.View
	warehouse string
	// since is the revision of the warehouse's last search.
	since uint64
	keys  map[string]unsearchedKey
	// names has the tables to find, each with a name that it once had, or nil. The search must read all snapshots of those in whole.
	names map[string]Path
	whole map[string]bool
	// found has nil for a table whose purge has begun, because such a table keeps no files.
	found map[string]*Unsearched
}

// unsearchedKey is the content of a state.UnsearchedKey.
type unsearchedKey struct {
	revision uint64
	failure  *state.SearchFailure
}

// newTableFinder returns a finder for the tables with a state.UnsearchedKey whose value the function selects accepts.
func newTableFinder(v *state.View, warehouse string, selects func(*state.SearchFailure) bool) (*tableFinder, error) {
	f := &tableFinder{
		view: v, warehouse: warehouse,
		keys: map[string]unsearchedKey{}, names: map[string]Path{}, whole: map[string]bool{}, found: map[string]*Unsearched{},
	}
	prefix := state.ClaimSearchKey(warehouse)
	return f, f.each(state.ClaimSearchOf(warehouse), func(key []byte, value state.Value) error {
		id := string(key[len(prefix):])
		if id == "" {
			search := &state.ClaimSearch{}
			err := state.Decode(value, search)
			f.since = search.Revision
			return err
		}
		failure, err := state.DecodeSearchFailure(value)
		f.keys[id] = unsearchedKey{value.Revision, failure}
		if selects(failure) {
			f.names[id], f.whole[id] = failure.GetPath(), true
		}
		return err
	})
}

func (f *tableFinder) each(r state.KeyRange, visit func(key []byte, value state.Value) error) error {
	var failed error
	err := f.view.Scan(r, func(key []byte, value state.Value) bool {
		failed = visit(key, value)
		return failed == nil
	})
	if err = cmp.Or(failed, err); err != nil {
		return ledger.Unreadable(err)
	}
	return nil
}

// addChanged adds the tables that have an event since the last search. It reports whether the history reaches back that far.
func (f *tableFinder) addChanged() (isComplete bool, _ error) {
	in, err := f.view.In(f.warehouse)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	if !f.view.HasHistory() || f.since == 0 || f.since < max(in.History.Oldest, in.History.Continued) {
		return false, nil
	}
	var failed error
	event := &state.Event{}
	err = f.view.Timeline(f.since, func(e *state.TimelineEntry) bool {
		for _, payload := range e.Events {
			failed = state.Decode(state.Value{Data: payload}, event)
			if failed != nil {
				return false
			}
			if event.Warehouse == f.warehouse && strings.HasPrefix(event.Kind, string(TableObject)+".") {
				f.names[string(event.Id)] = Identifier{event.Namespace, event.Name}.Path()
			}
		}
		return true
	})
	if err = cmp.Or(failed, err); err != nil {
		return false, ledger.Unreadable(err)
	}
	return true, nil
}

// findByName looks up the tables in f.names. It reports whether it has found all tables in f.whole.
func (f *tableFinder) findByName() (isComplete bool, _ error) {
	isComplete = true
	for id, name := range f.names {
		if err := f.findOne(id, name); err != nil {
			return false, err
		}
		if _, exists := f.found[id]; !exists && f.whole[id] {
			isComplete = false
		}
	}
	return isComplete, nil
}

func (f *tableFinder) findOne(id string, name Path) error {
	tombstone, revision, err := readTombstone(f.view, f.warehouse, []byte(id))
	if err != nil {
		return err
	}
	if tombstone != nil {
		name = tombstone.Dropped.Path
	}
	if name == nil {
		return nil
	}
	o, err := locate(f.view, f.warehouse, TableObject, []byte(id), name)
	if err != nil {
		return err
	}
	if o != nil {
		f.add(&Unsearched{Name: o.path.Identifier(), Record: o.asTable().record, Revision: o.revision, Left: o.dropped})
	} else if tombstone != nil {
		f.addTombstone(tombstone, revision)
	}
	return nil
}

// scan reads all records of the warehouse's tables. It finds the tables in f.whole, and those that have changed after a revision.
func (f *tableFinder) scan(after uint64) error {
	each := func(r state.KeyRange, decode func(key []byte, value state.Value) error) error {
		return f.each(r, func(key []byte, value state.Value) error {
			if value.Revision <= after && len(f.whole) == 0 {
				return nil
			}
			return decode(key, value)
		})
	}
	isWanted := func(rec *state.Table, value state.Value) bool {
		return value.Revision > after || f.whole[string(rec.GetId())]
	}
	err := each(state.TablesIn(f.warehouse), func(key []byte, value state.Value) error {
		_, namespace, name, err := state.TableName(key)
		if err != nil {
			return err
		}
		rec := &state.Table{}
		err = state.Decode(value, rec)
		if err == nil && isWanted(rec, value) {
			f.add(&Unsearched{Name: Identifier{namespace, name}, Record: rec, Revision: value.Revision})
		}
		return err
	})
	if err != nil {
		return err
	}
	err = each(state.DroppedBelow(f.warehouse, state.SpaceTable, nil), func(_ []byte, value state.Value) error {
		rec := &state.Dropped{}
		err := state.Decode(value, rec)
		if err == nil && isWanted(rec.GetTable(), value) {
			f.addLeft(rec, value.Revision)
		}
		return err
	})
	if err != nil {
		return err
	}
	return each(state.TombstonesOf(f.warehouse), func(_ []byte, value state.Value) error {
		rec := &state.Tombstone{}
		err := state.Decode(value, rec)
		if err == nil && isWanted(rec.Dropped.GetTable(), value) {
			f.addTombstone(rec, value.Revision)
		}
		return err
	})
}

func (f *tableFinder) addTombstone(rec *state.Tombstone, revision uint64) {
	if len(rec.TaskId) > 0 {
		f.found[string(rec.Dropped.Id)] = nil
		return
	}
	f.addLeft(rec.Dropped, revision)
}

func (f *tableFinder) addLeft(rec *state.Dropped, revision uint64) {
	f.add(&Unsearched{Name: Path(rec.Path).Identifier(), Record: rec.GetTable(), Revision: revision, Left: rec})
}

// add keeps the first record of each table.
func (f *tableFinder) add(t *Unsearched) {
	id := string(t.Record.GetId())
	if _, exists := f.found[id]; exists {
		return
	}
	t.Whole, t.KeyRevision, t.Failure = f.whole[id], f.keys[id].revision, f.keys[id].failure
	f.found[id] = t
}

// tables returns the tables that were found, sorted by name.
func (f *tableFinder) tables() (all []*Unsearched) {
	for _, t := range f.found {
		if t != nil {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(a, b *Unsearched) int {
		return cmp.Or(slices.Compare(a.Name.Namespace, b.Name.Namespace), cmp.Compare(a.Name.Name, b.Name.Name), cmp.Compare(a.Revision, b.Revision))
	})
	return all
}
