package catalog

import (
	"cmp"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// drop plans the drop of a table or view for which the client has not requested a purge. The parameter unregisters is true if the table moves
// to another catalog.
func (p *plan) drop(o *object, unregisters bool) error {
	if err := p.dropName(o, false); err != nil {
		return err
	}
	if purge, delayMs := p.purgeOnDrop(o); delayMs > 0 && !unregisters {
		return p.keepDropped(o, delayMs, purge)
	}
	return p.keepForMaxAge(o, purgeOptions{external: unregisters})
}

// dropName takes a table or a view out of its namespace.
func (p *plan) dropName(o *object, purge bool) error {
	id := o.path.Identifier()
	p.release(o)
	event := eventOf(string(o.kind)+".drop", p.wh, id, o.record)
	event.Purge = purge
	p.Event(event)
	return p.labelsAndMasks.leaveName(o)
}

// release frees the name and the folders of a table or a view. It does not delete the labels.
func (p *plan) release(o *object) {
	id := o.record.GetId()
	p.Require(command.KeyUnchanged(o.key, o.revision))
	p.Write(command.DeleteKey(o.key))
	p.folders.Release(id, o.record.GetLocation(), o.folders())
	p.OnApplied(func(ledger.Result) { p.core.cache.Remove(id) })
}

// erase deletes the records that are stored under the id of a permanently removed object. It stores the object's last name and labels,
// because they still determine who may see the object in history. If keepsUnused is true, erase keeps the records of a table's unused
// files, which the purge needs.
func (p *plan) erase(o *object, keepsUnused bool) error {
	if o.kind == NamespaceObject {
		return nil
	}
	id := o.record.GetId()
	if o.kind == TableObject {
		parts := state.PartsOf(id)
		p.Write(command.DeleteKey(state.HeadKey(id)), command.DeleteKeys(parts.Start, parts.End))
		if o.dropped == nil { // The key of a dropped table lasts as long as its tombstone, which no search would read again.
			p.Write(command.DeleteKey(state.UnsearchedKey(p.wh.Name, id)))
		}
		p.releaseSource(o.asTable().record)
		if err := p.forgetMaintenance(id, keepsUnused); err != nil {
			return err
		}
	}
	if o.dropped != nil { // The event charges the deleted metadata to the history of its warehouse.
		p.Event(&state.Event{Kind: "dropped.end", Warehouse: o.dropped.Warehouse})
	}
	return p.keepLastName(o)
}

// keepLastName stores the name and labels of a permanently removed object, for as long as the history has this revision.
func (p *plan) keepLastName(o *object) error {
	id, name := o.record.GetId(), o.path.Identifier()
	p.Write(command.PutValue(state.EndedKey(p.nowMs(), id), nil))
	by := cmp.Or(o.dropped.GetPrincipal(), p.principal)
	return p.Put(state.LastNameKey(id), &state.LastName{Namespace: name.Namespace, Name: name.Name, Labels: o.labels, DroppedBy: by})
}

// keepForMaxAge records a dropped object, so that the object can be undropped for as long as history is retained.
func (p *plan) keepForMaxAge(o *object, files purgeOptions) error {
	limits, _, err := HistoryLimits(p.View)
	if err != nil {
		return err
	}
	return p.keepDropped(o, limits.MaxAgeMs, files)
}

// purgeOptions determines what happens to the files of a table that leaves the catalog. With the zero value the files
// are not deleted.
type purgeOptions struct {
	// purged lists the folders to purge, and hold is the reason why the purge must wait, if any.
	purged []string
	hold   *deletion.Hold
	// implied is true if no client has requested the purge.
	implied bool
	// external is true if the table moves to another catalog.
	external bool
}

// droppedRecord describes an object that leaves the catalog now and can be undropped for forMs.
func (p *plan) droppedRecord(o *object, forMs uint64, files purgeOptions) (_ *state.Dropped, err error) {
	now := max(p.nowMs(), p.View.TimeMs)
	rec := &state.Dropped{
		Warehouse: p.wh.Name, Path: o.path, DroppedMs: now, UntilMs: now + forMs, Principal: p.principal, PrincipalName: p.principalName,
		PurgeFolders: files.purged, PurgeImplied: files.implied,
	}
	if o.labelsRevision != 0 {
		rec.Labels = o.labels
	}
	switch o.kind {
	case TableObject:
		rec.Id, rec.Object = o.record.GetId(), &state.Dropped_Table{Table: o.asTable().record}
		rec.HasTombstone = true
		rec.KeepsData, err = p.inheritsKeptData(o)
	case ViewObject:
		rec.Id, rec.Object = o.record.GetId(), &state.Dropped_View{View: o.asView().record}
	case NamespaceObject:
		rec.Object = &state.Dropped_Namespace{Namespace: o.namespace}
		rec.Id, err = p.newID()
	}
	return rec, err
}

// keepDropped writes the record that allows an undrop of the object.
func (p *plan) keepDropped(o *object, forMs uint64, files purgeOptions) error {
	rec, err := p.droppedRecord(o, forMs, files)
	if err != nil {
		return err
	}
	if o.kind == TableObject {
		if err := p.leave(o, rec, files.external); err != nil {
			return err
		}
	}
	key := state.DroppedKey(p.wh.Name, o.kind.space(), o.path, rec.Id)
	p.Write(dueEntry(key, rec, files.hold))
	return p.Put(key, rec)
}

// keptUntil returns when the record of a dropped object expires. This can be later than rec.UntilMs, because gaps in the replicated
// time (see calendar.Gaps) don't count toward the retention period.
func keptUntil(v *state.View, rec *state.Dropped) uint64 {
	return v.Calendar.Gaps.End(rec.DroppedMs, rec.UntilMs-min(rec.DroppedMs, rec.UntilMs))
}

// deleteDropped deletes the record of a dropped object when the object is undropped or removed for good.
func (p *plan) deleteDropped(o *object) {
	p.Require(command.KeyUnchanged(o.key, o.revision))
	p.Write(command.DeleteKey(o.key), command.DeleteKey(state.DroppedDueKey(o.dropped.UntilMs, o.key)))
	p.deleteWaitingKeys(o.dropped)
}
