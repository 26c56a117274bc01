package catalog

import (
	"cmp"
	"slices"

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
	// KeyRevision is the revision of the table's state.UnsearchedKey, or 0 if that key is absent. Unreadable is true if
	// the key records a failure to read the table.
	KeyRevision uint64
	Unreadable  bool
}

// UnsearchedTables returns the revision of the warehouse's last search for claims, and the tables that have changed since. If retry is set, it
// adds the tables that an earlier search failed to read. It skips unchanged records without decoding them, unless a table needs a full search.
func (tx *Tx) UnsearchedTables(retry bool) (since uint64, found []*Unsearched, failed error) {
	v, warehouse := tx.View, tx.Warehouse.Name
	search, whole, prefix := &state.ClaimSearch{}, map[string]bool{}, state.ClaimSearchKey(warehouse)
	keyRevisions, unreadable := map[string]uint64{}, map[string]bool{}
	scan := func(r state.KeyRange, visit func(key []byte, value state.Value) error) {
		if failed != nil {
			return
		}
		err := v.Scan(r, func(key []byte, value state.Value) bool {
			failed = visit(key, value)
			return failed == nil
		})
		failed = cmp.Or(failed, err)
	}
	scan(state.ClaimSearchOf(warehouse), func(key []byte, value state.Value) error {
		if len(key) == len(prefix) {
			return state.Decode(value, search)
		}
		id := string(key[len(prefix):])
		keyRevisions[id], unreadable[id] = value.Revision, len(value.Data) > 0
		if retry || !unreadable[id] {
			whole[id] = true
		}
		return nil
	})
	seen := map[string]bool{}
	each := func(r state.KeyRange, decode func(key []byte, value state.Value) (*Unsearched, error)) {
		scan(r, func(key []byte, value state.Value) error {
			if value.Revision <= search.Revision && len(whole) == 0 {
				return nil
			}
			t, err := decode(key, value)
			if t == nil || err != nil {
				return err
			}
			id := string(t.Record.GetId())
			t.KeyRevision, t.Unreadable = keyRevisions[id], unreadable[id]
			if t.Revision, t.Whole = value.Revision, whole[id]; !seen[id] && (t.Whole || t.Revision > search.Revision) {
				seen[id], found = true, append(found, t)
			}
			return nil
		})
	}
	left := func(rec *state.Dropped) *Unsearched {
		return &Unsearched{Name: Path(rec.Path).Identifier(), Record: rec.GetTable(), Left: rec}
	}
	each(state.TablesIn(warehouse), func(key []byte, value state.Value) (*Unsearched, error) {
		_, namespace, name, err := state.TableName(key)
		t := &Unsearched{Name: Identifier{namespace, name}, Record: &state.Table{}}
		return t, cmp.Or(err, state.Decode(value, t.Record))
	})
	each(state.DroppedBelow(warehouse, state.SpaceTable, nil), func(_ []byte, value state.Value) (*Unsearched, error) {
		rec := &state.Dropped{}
		if err := state.Decode(value, rec); err != nil {
			return nil, err
		}
		return left(rec), nil
	})
	each(state.TombstonesOf(warehouse), func(_ []byte, value state.Value) (*Unsearched, error) {
		rec := &state.Tombstone{}
		if err := state.Decode(value, rec); err != nil || len(rec.TaskId) > 0 {
			return nil, err
		}
		return left(rec.Dropped), nil
	})
	if failed != nil {
		return 0, nil, ledger.Unreadable(failed)
	}
	return search.Revision, found, nil
}

// UnreadableTables returns the tables that the search for claims has failed to read. It reads no table's record if there are none.
func (tx *Tx) UnreadableTables() ([]*Unsearched, error) {
	prefix, exist := state.ClaimSearchKey(tx.Warehouse.Name), false
	err := tx.View.Scan(state.ClaimSearchOf(tx.Warehouse.Name), func(key []byte, value state.Value) bool {
		exist = len(key) > len(prefix) && len(value.Data) > 0
		return !exist
	})
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if !exist {
		return nil, nil
	}
	_, found, err := tx.UnsearchedTables(true)
	return slices.DeleteFunc(found, func(t *Unsearched) bool { return !t.Unreadable }), err
}
