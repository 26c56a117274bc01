package catalog

import (
	"cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// keepsHistory reports whether all members of the cluster keep history, and what was dropped.
func (p *plan) keepsHistory() bool { return p.View.CommandVersion >= command.HistoryVersion }

// drop plans the drop of a table or a view without a request for a purge.
func (p *plan) drop(o *object) error {
	if purge, delayMs := p.purgeOnDrop(o); delayMs > 0 {
		return cmp.Or(p.dropName(o, false), p.keepDropped(o, delayMs, purge))
	}
	return cmp.Or(p.dropName(o, false), p.keepForMaxAge(o))
}

// dropName takes a table or a view out of its namespace.
func (p *plan) dropName(o *object, purge bool) error {
	id := o.path.Identifier()
	if err := p.release(o); err != nil {
		return err
	}
	p.dropLabels(id, o.labelsRevision)
	event := eventOf(string(o.kind)+".drop", p.wh, id, o.record)
	event.Purge = purge
	p.Event(event)
	return nil
}

// release frees the name and the folders of a table or a view. Its labels stay.
func (p *plan) release(o *object) error {
	id := o.record.GetId()
	p.Require(command.KeyUnchanged(o.key, o.revision))
	p.Write(command.DeleteKey(o.key))
	p.folders.Release(id, o.record.GetLocation(), o.folders())
	p.OnApplied(func(ledger.Result) { p.core.cache.Remove(id) })
	if o.kind != TableObject {
		return nil
	}
	left := append([]*state.Folder{{Location: o.record.GetLocation()}}, o.folders()...)
	return cmp.Or(p.markRemains(o.path.Identifier(), id, storedLineage{o, p.View}, left...), p.folders.RememberAdded(o.asTable().record))
}

// erase deletes what the state has under the id of an object that has ended. Its last name and labels still decide who may
// see it in the history.
func (p *plan) erase(o *object, purged bool) error {
	if o.kind == NamespaceObject {
		return nil
	}
	id := o.record.GetId()
	if o.kind == TableObject {
		parts := state.PartsOf(id)
		p.Write(command.DeleteKey(state.HeadKey(id)), command.DeleteKeys(parts.Start, parts.End))
		if err := p.forgetMaintenance(id, purged); err != nil {
			return err
		}
	}
	if !p.keepsHistory() {
		return nil
	}
	if o.dropped != nil { // The event charges the deleted metadata to the history of its warehouse.
		p.Event(&state.Event{Kind: "dropped.end", Warehouse: o.dropped.Warehouse})
	}
	name := o.path.Identifier()
	p.Write(command.PutValue(state.EndedKey(p.nowMs(), id), nil))
	by := cmp.Or(o.dropped.GetPrincipal(), p.principal)
	return p.Put(state.WhereaboutsKey(id), &state.Whereabouts{Namespace: name.Namespace, Name: name.Name, Labels: o.labels, DroppedBy: by})
}

// keepForMaxAge keeps a dropped object for as long as history is kept.
func (p *plan) keepForMaxAge(o *object) error {
	if !p.keepsHistory() {
		return p.erase(o, false)
	}
	limits, _, err := HistoryLimits(p.View)
	if err != nil {
		return err
	}
	return p.keepDropped(o, limits.MaxAgeMs, waitingPurge{})
}

// waitingPurge is the purge that ends a dropped table. The zero value is none.
type waitingPurge struct {
	folders []string
	hold    *deletion.Hold
	// implied is true if no client has requested it.
	implied bool
}

// keepDropped writes the record with which an object can come back.
func (p *plan) keepDropped(o *object, forMs uint64, purge waitingPurge) (err error) {
	now := max(p.nowMs(), p.View.TimeMs)
	rec := &state.Dropped{
		Warehouse: p.wh.Name, Path: o.path, DroppedMs: now, UntilMs: now + forMs, Principal: p.principal, PrincipalName: p.principalName,
		PurgeFolders: purge.folders, PurgeImplied: purge.implied,
	}
	if o.labelsRevision != 0 {
		rec.Labels = o.labels
	}
	switch o.kind {
	case TableObject:
		rec.Id, rec.Object = o.record.GetId(), &state.Dropped_Table{Table: o.asTable().record}
		p.warnOfDeadline(rec, forMs)
		if rec.KeepsData, err = p.inheritsKeptData(o); err != nil {
			return err
		}
	case ViewObject:
		rec.Id, rec.Object = o.record.GetId(), &state.Dropped_View{View: o.asView().record}
	case NamespaceObject:
		rec.Object = &state.Dropped_Namespace{Namespace: o.namespace}
		if rec.Id, err = p.newID(); err != nil {
			return err
		}
	}
	var entry []byte
	if purge.implied { // As after any plain drop, others may use the location.
		entry = folders.HandedOver
	}
	for _, folder := range purge.folders {
		p.Write(command.PutValue(state.WaitingPurgeKey(folder, rec.Id), entry))
	}
	key := state.DroppedKey(p.wh.Name, o.kind.space(), o.path, rec.Id)
	p.Write(dueEntry(key, rec, purge.hold))
	return p.Put(key, rec)
}

// warnOfDeadline logs that the files of a dropped table outlast its erasure deadline. An engine's drop has no response that could say so.
func (p *plan) warnOfDeadline(rec *state.Dropped, forMs uint64) {
	schedule, _, _ := p.View.TableMaintenance(rec.Id) // The drop must not fail.
	if withinMs := schedule.GetErasure().GetWithinMs(); withinMs != 0 && (len(rec.PurgeFolders) == 0 || forMs > withinMs) {
		p.OnApplied(func(ledger.Result) {
			p.core.opts.Logger.Warn("the files of a dropped table stay beyond its erasure deadline; delete them with floeberg table drop --purge --now",
				"warehouse", rec.Warehouse, "table", Path(rec.Path).String())
		})
	}
}

// keptUntil returns when the record of a dropped object ends. Gaps in the time move this end beyond UntilMs.
func keptUntil(v *state.View, rec *state.Dropped) uint64 {
	return v.Calendar.Gaps.End(rec.DroppedMs, rec.UntilMs-min(rec.DroppedMs, rec.UntilMs))
}

// deleteDropped deletes the record of a dropped object, which comes back or ends.
func (p *plan) deleteDropped(o *object) {
	p.Require(command.KeyUnchanged(o.key, o.revision))
	p.Write(command.DeleteKey(o.key), command.DeleteKey(state.DroppedDueKey(o.dropped.UntilMs, o.key)))
	for _, folder := range o.dropped.PurgeFolders {
		p.Write(command.DeleteKey(state.WaitingPurgeKey(folder, o.dropped.Id)))
	}
}

// purgeWaits reports whether the files of a dropped table are to be deleted: no table was registered with them since.
func purgeWaits(v *state.View, rec *state.Dropped) (bool, error) {
	for _, folder := range rec.PurgeFolders {
		switch _, ok, err := v.Get(state.WaitingPurgeKey(folder, rec.Id)); {
		case err != nil:
			return false, ledger.Unreadable(err)
		case !ok:
			return false, nil
		}
	}
	return len(rec.PurgeFolders) > 0, nil
}
