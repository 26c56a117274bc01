package catalog

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A table that was dropped below command version 7 has no tombstone, and may have no claims. Separate keys record its waiting purge and its
// added directories. This file converts such drops, and has the guards that apply until then.

// MigrateFolders records the directories of the tables whose records don't list them; see folders.Migration.
func (c *Catalog) MigrateFolders(ctx context.Context) error {
	return (&folders.Migration{Ledger: c.ledger, Files: c.files, Logger: c.opts.Logger}).Run(ctx)
}

func (p *plan) deleteWaitingKeys(left *state.Dropped) {
	for _, folder := range left.PurgeFolders {
		p.Write(command.DeleteKey(state.WaitingPurgeKey(folder, left.Id)))
	}
}

func addedFoldersOfOlderNodes(v *state.View, uuid string) ([]string, error) {
	added := &state.AddedFolders{}
	value, _, err := v.Get(state.AddedFoldersKey(uuid))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if err := state.Decode(value, added); err != nil {
		return nil, ledger.Unreadable(err)
	}
	return added.Locations, nil
}

// upgradeHold returns a hold that blocks the purge of a dropped table until the table has a tombstone. It returns nil
// if the tombstone exists.
func upgradeHold(v *state.View, left *state.Dropped) (*deletion.Hold, error) {
	if tombstone, _, err := readTombstone(v, left.Warehouse, left.Id); err != nil || tombstone != nil {
		return nil, err
	}
	const reason = "the leader has not yet converted the record of the drop; if that lasts, see floeberg cluster status"
	return &deletion.Hold{Code: deletion.Upgrading, Reason: reason}, nil
}

// unconverted returns the tombstone that MigrateDrops will create for a claim's table. It returns nil unless that table was
// dropped without a tombstone.
func (p *plan) unconverted(c claims.Claim) (*state.Tombstone, error) {
	o, err := findDropped(p.View, state.DroppedKey(c.Warehouse, state.SpaceTable, Identifier{c.Namespace, c.Name}.Path(), c.TableID))
	if o == nil || o.dropped.HasTombstone {
		return nil, err
	}
	return p.converted(o)
}

// converted returns the tombstone of a table that was dropped without one.
func (p *plan) converted(o *object) (*state.Tombstone, error) {
	tombstone, err := p.tombstoneOf(o, o.dropped)
	waits, errWaits := claims.PurgeWaits(p.View, o.dropped)
	hold, errHold := recordedHold(p.View, o)
	if err = cmp.Or(err, errWaits, errHold); err != nil {
		return nil, err
	}
	left := tombstone.Dropped
	byTrino := isNamedTrino(left.PrincipalName) // Trino sends unregister_table as a drop without a purge.
	if spared := left.PurgeImplied && (byTrino || tombstone.Sharing != state.Sharing_SHARING_NONE); spared || !waits {
		left.PurgeFolders, tombstone.Sharing = nil, cmp.Or(tombstone.Sharing, state.Sharing_SHARING_OLDER_DROP)
		tombstone.External = tombstone.External || byTrino || hold != nil
	}
	return tombstone, nil
}

// awaitsMigration reports whether a table was dropped without a tombstone, and MigrateDrops has not succeeded on this node since the last
// restore. The record of such a drop must not expire, or the table would never get its claims and its tombstone.
func (h *History) awaitsMigration(v *state.View, left *state.Dropped) bool {
	if left.GetTable() == nil || left.HasTombstone {
		return false
	}
	restore := h.migrated.Load()
	return restore == nil || *restore != v.History.Continued
}

// MigrateDrops creates the claims and the tombstones of the tables that were dropped without them. It reads this node's state, so call it
// on the leader.
func (h *History) MigrateDrops(ctx context.Context) error {
	v, err := h.ledger.Local()
	if err != nil {
		return err
	}
	restore := v.History.Continued
	drops, failed := olderDrops(v)
	v.Close()
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(drops)), 100) {
		_, err := h.ledger.Transact(ctx, ledger.Change{}, func(_ context.Context, p *ledger.Plan) error {
			for _, key := range keys {
				if err := h.convertDrop(p, []byte(key), drops[key]); err != nil {
					return err
				}
			}
			p.Nothing = len(p.Writes) == 0
			return nil
		})
		failed = cmp.Or(failed, err) // A failed batch does not stop the later ones.
	}
	if failed == nil {
		h.migrated.Store(&restore)
	}
	return failed
}

// olderDrops returns the keys of the dropped tables that have no tombstone. The value for a key is false if the table was
// registered again after that drop, and true otherwise.
func olderDrops(v *state.View) (map[string]bool, error) {
	type place struct{ uuid, folder string }
	newest := map[place]uint64{}
	see := func(rec *state.Table, revision uint64) {
		for _, f := range allFolders(rec) {
			at := place{rec.Uuid, f.Location}
			newest[at] = max(newest[at], revision)
		}
	}
	older := map[string]state.Entry[*state.Dropped]{} // by table id
	for e, err := range state.All[state.Dropped](v, state.SpaceRange(state.SpaceDropped)) {
		if err != nil {
			return nil, err
		}
		if rec := e.Record.GetTable(); rec != nil && !e.Record.HasTombstone {
			see(rec, e.Revision)
			older[string(rec.Id)] = e
		}
	}
	if len(older) == 0 {
		return nil, nil
	}
	for e, err := range state.All[state.Tombstone](v, state.SpaceRange(state.SpaceTombstone)) {
		if err != nil {
			return nil, err
		}
		if left := e.Record.Dropped; left.HasTombstone {
			see(left.GetTable(), e.Revision)
		} else {
			delete(older, string(left.Id))
		}
	}
	for e, err := range state.All[state.Table](v, state.SpaceRange(state.SpaceTable)) {
		if err != nil {
			return nil, err
		}
		see(e.Record, math.MaxUint64)
	}
	drops := map[string]bool{}
	for _, e := range older {
		rec := e.Record.GetTable()
		drops[string(e.Key)] = rec.Uuid == "" || newest[place{rec.Uuid, rec.Location}] == e.Revision
	}
	return drops, nil
}

// convertDrop creates the claims and the tombstone of one dropped table. It does not rewrite the record of the drop,
// because that record's revision orders the drops of the same name.
func (h *History) convertDrop(lp *ledger.Plan, key []byte, isNewest bool) error {
	o, err := findDropped(lp.View, key)
	if o == nil {
		return err
	}
	p := h.newPlan(lp, &WarehouseInfo{})
	if tombstone, err := p.requireTombstone(o.dropped.Warehouse, o.dropped.Id); err != nil || tombstone != nil {
		return err
	}
	p.Require(command.KeyUnchanged(key, o.revision))
	switch waits, err := claims.PurgeWaits(lp.View, o.dropped); {
	case err != nil:
		return err
	case waits:
		p.deleteWaitingKeys(o.dropped)
	}
	if created, err := createdAt(lp.View, o.dropped.Warehouse); err != nil || o.revision < created || !isNewest {
		return err
	}
	if p, err = h.plan(lp, o.dropped.Warehouse); ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return nil
	} else if err != nil {
		return err
	}
	tombstone, err := p.converted(o)
	if err != nil {
		return err
	}
	if err := p.claim(o, allFolders(o.dropped.GetTable())); err != nil {
		return err
	}
	return p.Put(state.TombstoneKey(p.wh.Name, o.dropped.Id), tombstone)
}
