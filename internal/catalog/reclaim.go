package catalog

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ListReclaimable returns one page of the tables below a namespace that were dropped without a purge and still have
// files, in no useful order. It includes tables that are no longer in history, but omits those known to have moved to
// another catalog.
func (h *History) ListReclaimable(ctx context.Context, read ledger.Read, warehouse string, below Path, page ledger.Page, may Permissions) (list []*Dropped, next string, err error) {
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, "", err
	}
	defer v.Close()
	now := state.Time(h.ledger.NowIn(v))
	list, next, err = listTombstones(ctx, v, wh.Name, below, page, may, func(tombstone *state.Tombstone) (bool, error) {
		if isNamedLikeNamespace := len(tombstone.Dropped.Path) == len(below); isNamedLikeNamespace {
			return false, nil
		}
		if IsTrinoDrop(tombstone) {
			return true, nil
		}
		return IsReclaimable(v, tombstone)
	})
	for _, d := range list {
		d.Age = max(0, now.Sub(d.At))
	}
	return list, next, err
}

// listTombstones returns one page of the visible tables at or below a path whose tombstones the function wanted selects.
func listTombstones(
	ctx context.Context, v *state.View, warehouse string, below Path, page ledger.Page, may Permissions, wanted func(*state.Tombstone) (bool, error),
) (list []*Dropped, next string, err error) {
	caller := newViewer(may, warehouse)
	describe := func(key []byte, tombstone *state.Tombstone) (*Dropped, error) {
		path := Path(tombstone.Dropped.Path)
		if err := ctx.Err(); err != nil || !path.Within(below) {
			return nil, err
		}
		if possible, err := caller.mightSee(TableObject, path, tombstone.Dropped.Principal); err != nil || !possible {
			return nil, err
		}
		if isWanted, err := wanted(tombstone); err != nil || !isWanted {
			return nil, err
		}
		return visibleTombstone(v, key, tombstone, caller)
	}
	created, failed := createdAt(v, warehouse) // failed is separate, because ScanPage would report it as unreadable state.
	next, err = ledger.ScanPage(v, state.TombstonesOf(warehouse), page, func(key []byte, value state.Value) (func(), error) {
		tombstone := &state.Tombstone{}
		if err := state.Decode(value, tombstone); err != nil || value.Revision < created {
			return nil, err
		}
		var d *Dropped
		if failed == nil {
			d, failed = describe(key, tombstone)
		}
		if d == nil || failed != nil {
			return nil, failed
		}
		return func() { list = append(list, d) }, nil
	})
	return list, next, cmp.Or(failed, err)
}

// EachTombstone visits the tombstones of the warehouse's tables, but not those from an earlier warehouse with the same
// name.
func (tx *Tx) EachTombstone(visit func(state.Entry[*state.Tombstone]) error) error {
	return eachTombstone(tx.View, tx.Warehouse.Name, visit)
}

func eachTombstone(v *state.View, warehouse string, visit func(state.Entry[*state.Tombstone]) error) error {
	created, err := createdAt(v, warehouse)
	if err != nil {
		return err
	}
	for e, err := range state.All[state.Tombstone](v, state.TombstonesOf(warehouse)) {
		if err != nil {
			return ledger.Unreadable(err)
		}
		if e.Revision < created {
			continue
		}
		if err := visit(e); err != nil {
			return err
		}
	}
	return nil
}

// AsReclaimable describes a table if it is reclaimable, and returns nil otherwise. It checks no permissions. It is meant for computing
// totals, so it does not set Age and Undroppable, and does not read the columns. Without columns, a later permission check assumes
// that every mask or filter on the name applies, and hides the table.
func (tx *Tx) AsReclaimable(tombstone *state.Tombstone) (*Dropped, error) {
	if ok, err := IsReclaimable(tx.View, tombstone); err != nil || !ok {
		return nil, err
	}
	d := describeTombstone(tombstone)
	return d, d.addMeasurement(tx.View, tombstone.Dropped)
}

// addMeasurement updates the size of a dropped table if the table was measured after its drop.
func (d *Dropped) addMeasurement(v *state.View, left *state.Dropped) error {
	maintained, _, err := v.TableMaintenance(left.Id)
	if err != nil {
		return ledger.Unreadable(err)
	}
	u := maintained.GetUsage()
	if u.GetMeasuredMs() >= left.DroppedMs && u.GetProblem() == "" {
		d.Measured, d.Bytes = true, u.GetLiveBytes()+u.GetHeldBytes()+u.GetWaitingBytes()
	}
	return nil
}

// IsTrinoDrop reports whether a dropped table is treated as unregistered because Trino may have dropped it. Any principal with "trino" in its
// name counts as Trino. Trino sends the same request for a drop and for unregister_table, so the table may now be in another catalog.
func IsTrinoDrop(tombstone *state.Tombstone) bool {
	left := tombstone.Dropped
	wasDropped := left.UntilMs > left.DroppedMs // An unregistered table has no undrop period.
	return tombstone.External && wasDropped && len(left.PurgeFolders) == 0 && isNamedTrino(left.PrincipalName)
}

func isNamedTrino(principal string) bool {
	return strings.Contains(strings.ToLower(principal), "trino")
}

// IsReclaimable reports whether the files of a table that has left the catalog can be reclaimed: no purge is scheduled
// or running, and no other catalog is known to use the table.
func IsReclaimable(v *state.View, tombstone *state.Tombstone) (bool, error) {
	purging, err := isPurging(v, tombstone)
	return !purging && !tombstone.External && len(tombstone.Dropped.PurgeFolders) == 0, err
}

func describeTombstone(tombstone *state.Tombstone) *Dropped {
	left := tombstone.Dropped
	d := &Dropped{
		ObjectVersion: ObjectVersionOf(left), ID: idText(left.Id), UUID: left.GetTable().GetUuid(), Location: left.GetTable().GetLocation(),
		At: state.Time(left.DroppedMs), Principal: left.Principal, PrincipalName: left.PrincipalName, Bytes: tombstone.Bytes, Exempt: sharingReasons[tombstone.Sharing],
	}
	if IsTrinoDrop(tombstone) {
		d.Exempt = "a key with trino in its name has dropped it, and Trino's unregister_table sends the same request, so another catalog may have the table"
		d.NeedsForce = true
	}
	d.versions = [2]*object{} // The table's metadata may no longer be in the state.
	return d
}

// visibleTombstone describes the table of a tombstone. It returns nil if the caller may not see the table.
func visibleTombstone(v *state.View, key []byte, tombstone *state.Tombstone, caller viewer) (*Dropped, error) {
	left, d := tombstone.Dropped, describeTombstone(tombstone)
	claim, err := claimOf(v, left)
	if err != nil {
		return nil, err
	}
	d.key, d.columns = bytes.Clone(key), claim.Columns
	if d.Visibility, err = caller.sees(d.ObjectVersion); err != nil || d.Visibility == Invisible {
		return nil, err
	}
	if d.Visibility < WithoutFiles {
		d.Bytes = 0
	} else if err := d.addMeasurement(v, left); err != nil {
		return nil, err
	}
	o, err := findDropped(v, state.DroppedKey(left.Warehouse, state.SpaceTable, left.Path, left.Id))
	if o != nil {
		d.Undroppable, d.Until, d.key = true, state.Time(keptUntil(v, o.dropped)), o.key
	}
	return d, err
}

// FindEnded is like FindDropped, but finds tables that can't be undropped and still have files. To find an unregistered table, the
// caller must pass its id or UUID; the name is not enough.
func (h *History) FindEnded(ctx context.Context, warehouse string, path Path, id string, may Permissions) (newest *Dropped, _ error) {
	v, wh, err := h.viewOf(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	created, err := createdAt(v, wh.Name)
	if err != nil {
		return nil, err
	}
	keys := state.TombstonesOf(wh.Name)
	if parsed, err := uuid.Parse(id); err == nil {
		if tombstone, _, _ := v.Tombstone(wh.Name, parsed[:]); tombstone != nil { // On a miss or an error, the scan searches by UUID or reports the error.
			keys.Start = state.TombstoneKey(wh.Name, parsed[:])
			keys.End = append(bytes.Clone(keys.Start), 0)
		}
	}
	for e, err := range state.All[state.Tombstone](v, keys) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		left := e.Record.Dropped
		chosen := strings.EqualFold(id, idText(left.Id)) || strings.EqualFold(id, left.GetTable().GetUuid())
		if byName := id == "" && !e.Record.External; e.Revision < created || !slices.Equal(left.Path, path) || !(byName || id != "" && chosen) {
			continue
		}
		_, running, errRunning := v.Get(state.PurgeKey(left.GetTable().GetLocation(), e.Record.TaskId))
		d, err := visibleTombstone(v, e.Key, e.Record, viewer{orDenied(may), Unfiltered})
		if err = cmp.Or(err, errRunning); err != nil {
			return nil, err
		}
		if d == nil || d.Undroppable || running {
			continue
		}
		several := newest != nil
		if !several || d.At.After(newest.At) {
			newest = d
		}
		newest.Several = several
	}
	return newest, nil
}

// PurgeDropped starts the purge of a table that FindDropped or FindEnded has returned. It refuses a purge that is on
// hold. If another catalog has committed to the table, PurgeDropped also marks the table as not reclaimable.
func (h *History) PurgeDropped(ctx context.Context, ch ledger.Change, warehouse string, path Path, d *Dropped, force bool) (uint64, error) {
	var hold *deletion.Hold
	index, err := h.changeDropped(ctx, ch, warehouse, TableObject, path, d, func(ctx context.Context, p *plan, o *object) (err error) {
		hold, err = p.purgeDropped(ctx, ch.Principal, o, force)
		if err != nil {
			return err
		}
		if hold != nil {
			return refuseHeld(o, hold)
		}
		return p.recordPurge(o)
	})
	if hold != nil && hold.Code == deletion.OtherCatalog {
		// Ignore an error. If this change fails, the table merely remains listed as reclaimable.
		_, _ = h.changeDropped(ctx, ledger.Change{}, warehouse, TableObject, path, d, func(_ context.Context, p *plan, o *object) error {
			tombstone, err := p.requireTombstone(p.wh.Name, o.dropped.Id)
			if p.Nothing = tombstone == nil; p.Nothing {
				return err
			}
			tombstone.External = true
			return p.Put(state.TombstoneKey(p.wh.Name, o.dropped.Id), tombstone)
		})
	}
	return index, err
}

// SettleTombstone stores the total size of a table's files in the table's tombstone. If forget is set, it deletes the tombstone
// instead. It does nothing if the tombstone has changed since the given revision. It also skips a table that can be undropped or is
// being purged.
func (tx *Tx) SettleTombstone(tableID []byte, revision uint64, size int64, forget bool) error {
	tombstone, current, err := readTombstone(tx.View, tx.Warehouse.Name, tableID)
	if err != nil || current != revision {
		return err
	}
	purging, errPurging := isPurging(tx.View, tombstone)
	o, err := findDropped(tx.View, state.DroppedKey(tx.Warehouse.Name, state.SpaceTable, tombstone.Dropped.Path, tableID))
	if err = cmp.Or(err, errPurging); err != nil || purging || o != nil {
		return err
	}
	key := state.TombstoneKey(tx.Warehouse.Name, tableID)
	if tx.Require(command.KeyUnchanged(key, revision)); forget {
		tx.ForgetTombstone(tableID)
		return nil
	}
	tombstone.Bytes = size
	return tx.Put(key, tombstone)
}
