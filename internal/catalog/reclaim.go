package catalog

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ListReclaimable returns one page of the tables below a namespace that were dropped without a purge and still have files, in no useful
// order. It has those that history has forgotten too, but none that another catalog may have.
func (h *History) ListReclaimable(ctx context.Context, read ledger.Read, warehouse string, below Path, page ledger.Page, may Permissions) (list []*Dropped, next string, err error) {
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, "", err
	}
	defer v.Close()
	caller, now := newViewer(may, wh.Name), state.Time(h.ledger.NowIn(v))
	var failed error // ScanPage would blame the state
	next, err = ledger.ScanPage(v, state.RemainsOf(wh.Name), page, func(key []byte, value state.Value) (func(), error) {
		remains := &state.Remains{}
		if err := state.Decode(value, remains); err != nil {
			return nil, err
		}
		var d *Dropped
		reclaimable, err := IsReclaimable(v, remains)
		if failed = cmp.Or(err, ctx.Err()); failed == nil && reclaimable && Path(Path(remains.Dropped.Path).Identifier().Namespace).Within(below) {
			d, failed = visibleRemains(v, key, remains, caller)
		}
		if d == nil || failed != nil {
			return nil, failed
		}
		d.Age = max(0, now.Sub(d.At))
		return func() { list = append(list, d) }, nil
	})
	return list, next, cmp.Or(failed, err)
}

// IsReclaimable reports whether the files of a table that has left stay until somebody purges them, and no other catalog is known to have it.
func IsReclaimable(v *state.View, remains *state.Remains) (bool, error) {
	purging, err := isPurging(v, remains)
	return !purging && !remains.External && len(remains.Dropped.PurgeFolders) == 0, err
}

// visibleRemains returns nil if the caller may not see the table.
func visibleRemains(v *state.View, key []byte, remains *state.Remains, caller viewer) (*Dropped, error) {
	left := remains.Dropped
	claim, err := claimOf(v, left)
	if err != nil {
		return nil, err
	}
	d := &Dropped{
		Sighting: SightingOfClaim(claim), ID: idText(left.Id), UUID: left.GetTable().GetUuid(), Location: left.GetTable().GetLocation(), key: bytes.Clone(key),
		At: state.Time(left.DroppedMs), Principal: left.Principal, PrincipalName: left.PrincipalName, Bytes: remains.Bytes, Exempt: sharingReasons[remains.Sharing],
	}
	d.Dropped, d.DroppedBy = true, left.Principal
	if visible, err := caller.sees(d.Sighting); err != nil || !visible {
		return nil, err
	}
	o, err := findDropped(v, state.DroppedKey(left.Warehouse, state.SpaceTable, left.Path, left.Id))
	if o != nil {
		d.Undroppable, d.Until, d.key = true, state.Time(keptUntil(v, o.dropped)), o.key
	}
	return d, err
}

// FindEnded is FindDropped for the tables that still have files, but can't come back. It finds an unregistered one only by its id or UUID.
func (h *History) FindEnded(ctx context.Context, warehouse string, path Path, id string, may Permissions) (newest *Dropped, _ error) {
	v, wh, err := h.viewOf(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	keys := state.RemainsOf(wh.Name)
	if parsed, err := uuid.Parse(id); err == nil {
		if remains, _, _ := v.Remains(wh.Name, parsed[:]); remains != nil { // Else the scan finds it by its UUID, or meets the error.
			keys.Start = state.RemainsKey(wh.Name, parsed[:])
			keys.End = append(bytes.Clone(keys.Start), 0)
		}
	}
	for e, err := range state.All[state.Remains](v, keys) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		left := e.Record.Dropped
		chosen := strings.EqualFold(id, idText(left.Id)) || strings.EqualFold(id, left.GetTable().GetUuid())
		if byName := id == "" && !e.Record.External; !slices.Equal(left.Path, path) || !(byName || id != "" && chosen) {
			continue
		}
		_, running, errRunning := v.Get(state.PurgeKey(left.GetTable().GetLocation(), e.Record.TaskId))
		d, err := visibleRemains(v, e.Key, e.Record, viewer{orDenied(may), Unfiltered})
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

// PurgeDropped is PurgeTable for a table of FindDropped or FindEnded. It refuses a purge that is on hold. If another catalog has
// committed to the table, it is no longer reclaimable.
func (h *History) PurgeDropped(ctx context.Context, ch ledger.Change, warehouse string, path Path, d *Dropped, force bool) (uint64, error) {
	var hold *deletion.Hold
	index, err := h.changeDropped(ctx, ch, warehouse, TableObject, path, d, func(ctx context.Context, p *plan, o *object) (err error) {
		hold, err = p.purgeDropped(ctx, ch.Principal, o, force)
		return cmp.Or(err, refuseHeld(o, hold))
	})
	if hold != nil && hold.Code == deletion.OtherCatalog {
		// After a failure, the table is only listed again.
		_, _ = h.changeDropped(ctx, ledger.Change{}, warehouse, TableObject, path, d, func(_ context.Context, p *plan, o *object) error {
			remains, err := p.requireRemains(p.wh.Name, o.dropped.Id)
			if p.Nothing = remains == nil; p.Nothing {
				return err
			}
			remains.External = true
			return p.Put(state.RemainsKey(p.wh.Name, o.dropped.Id), remains)
		})
	}
	return index, err
}
