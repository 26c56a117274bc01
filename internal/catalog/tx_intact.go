package catalog

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Store returns the store of the warehouse.
func (tx *Tx) Store(ctx context.Context) (metadata.Store, error) {
	return tx.plan.core.files.Store(ctx, tx.Warehouse.Name)
}

// EarlierState is a state of a table to which an undo can return.
type EarlierState struct {
	// Revision is the last revision at which the table had this state. Updated is the time of the commit that produced the state.
	Revision uint64
	Updated  time.Time
	// Empty is true if the table had no current snapshot.
	Empty bool
}

// NewestState searches a table's history backwards for an acceptable state. For each past state, it calls accept with the head
// snapshots of all branches and tags. It returns the first accepted state, or nil. The search stops at a rename, because undoing a
// rename can change other tables too.
func (tx *Tx) NewestState(ctx context.Context, table *StoredTable, accept func(heads []iceberg.Snapshot) (bool, error)) (*EarlierState, error) {
	v, err := ledger.InWarehouse(tx.View, tx.Warehouse.Name)
	if err != nil {
		return nil, err
	}
	today, err := findObject(v, tx.Warehouse.Name, TableObject, table.Name.Path())
	if err != nil {
		return nil, err
	}
	for revision := table.Revision - 1; ctx.Err() == nil && ledger.CheckRevision(v, revision) == nil; {
		past := v.At(revision)
		then, err := findObject(past, tx.Warehouse.Name, TableObject, today.path)
		if err != nil || then == nil || !bytes.Equal(then.record.GetId(), table.Record.Id) {
			return nil, err
		}
		if found, err := tx.tryState(&UndoStep{Then: then.path, then: then, today: today}, past, accept); err != nil || found != nil {
			return found, err
		}
		revision = then.revision - 1
	}
	return nil, ctx.Err()
}

// tryState returns the table's past state if accept approves its head snapshots, and an undo can restore all of them. Otherwise it returns nil.
func (tx *Tx) tryState(s *UndoStep, past *state.View, accept func([]iceberg.Snapshot) (bool, error)) (*EarlierState, error) {
	earlier, err := metadata.ReadWhole(past, s.then.record.GetId())
	if err != nil {
		return nil, err
	}
	heads := earlier.Heads()
	if accepted, err := accept(heads); err != nil || !accepted {
		return nil, err
	}
	trial := &undoing{plan: tx.plan.core.trial(tx.View, tx.Warehouse), isTrial: true}
	d, err := trial.revertedTable(s, past)
	if isProblem(err) {
		return nil, nil
	}
	if err != nil || d == nil {
		return nil, err
	}
	// If the earlier snapshot of a tag or branch can't be restored, an undo leaves that tag or branch unchanged. So also check the snapshots
	// that the tags and branches would really point to after the undo.
	undone := slices.DeleteFunc(d.table.Heads(), func(s iceberg.Snapshot) bool { return d.emptied != nil && s.ID == d.emptied.ID })
	if accepted, err := accept(undone); err != nil || !accepted {
		return nil, err
	}
	_, hasSnapshot := earlier.CurrentSnapshotID()
	return &EarlierState{Revision: past.Revision, Updated: time.UnixMilli(earlier.LastUpdatedMs()).UTC(), Empty: !hasSnapshot}, nil
}
