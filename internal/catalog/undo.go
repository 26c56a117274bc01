package catalog

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Undo makes the next steps of a plan in one transaction. It refuses if one of the plan's objects was changed after a
// revision, and if a step is impossible unless partial is set. The result has no revision if nothing was left to do.
func (c *Catalog) Undo(ctx context.Context, ch ledger.Change, undo *UndoPlan, unchangedSince uint64, partial bool) (ledger.Result, error) {
	steps, _ := undo.NextSteps()
	return c.transact(ctx, ch, undo.warehouse, func(ctx context.Context, p *plan) error {
		if err := ledger.CheckRevision(p.View, undo.To); err != nil {
			return err
		}
		for _, s := range undo.Steps {
			if err := s.checkAgreed(p.View, unchangedSince, partial); err != nil {
				return err
			}
		}
		p.Nothing = len(steps) == 0
		written, err := p.undo(undo, steps, func(s *UndoStep, err error) error {
			return ledger.RefuseBecause(ledger.KindUndoRefused, err, "Nothing was undone: %s %s: %s", s.Kind, s.Path(), ledger.MessageOf(err))
		})
		if err != nil {
			return err
		}
		return p.storeReverted(ctx, written)
	})
}

// checkAgreed refuses a step that the caller has not seen, or that is impossible.
func (s *UndoStep) checkAgreed(v *state.View, unchangedSince uint64, partial bool) error {
	if s.Problem != "" && !partial {
		return ledger.Refuse(ledger.KindUndoRefused, "Nothing was undone: %s %s: %s. With --partial the undo leaves such objects out", s.Kind, s.Path(), s.Problem)
	}
	unchanged := s.last <= unchangedSince
	if o := s.today; o != nil && s.Possible() {
		guards := []ledger.Guard{{Key: o.key, Revision: o.revision}}
		if id := o.path.Identifier(); o.dropped == nil && o.kind != NamespaceObject {
			guards = append(guards, ledger.Guard{Key: state.LabelsKey(s.Warehouse, id.Namespace, id.Name), Revision: o.labelsRevision})
		}
		for _, g := range guards {
			holds, err := g.Holds(v)
			if err != nil {
				return ledger.Unreadable(err)
			}
			unchanged = unchanged && holds
		}
	}
	if !unchanged {
		return ledger.Refuse(ledger.KindUndoRefused, "Nothing was undone: %s %s has changed since the preview at revision %d; stop its writers, and look at a new preview", s.Kind, s.Path(), unchangedSince)
	}
	return nil
}

// reverted are the new generations of an undo, whose metadata files are still to be written.
type reverted struct {
	tables []*draft
	views  []revertedView
}

type revertedView struct {
	id         Identifier
	record     *state.ViewEntry
	base, view *iceberg.View
}

// undo plans steps without writing files. It calls problem for each step that is impossible, and goes on if that returns nil.
func (p *plan) undo(undo *UndoPlan, steps []*UndoStep, problem func(*UndoStep, error) error) (*reverted, error) {
	p.vacated = map[string]bool{}
	for _, s := range steps {
		if s.Drops() || s.Renames() {
			p.vacated[string(s.today.key)] = true
		}
		if s.Renames() {
			p.vacate(s.today)
		}
		if s.phase() == dropping {
			p.folders.Leaves(s.today.record.GetId())
		}
	}
	out := &reverted{}
	for _, s := range steps {
		var err error
		switch {
		case s.Kind == NamespaceObject:
			err = p.undoNamespace(s)
		case s.Drops():
			err = p.drop(s.today, false, 0)
		default:
			err = p.undoEntry(s, undo, out)
		}
		if isProblem(err) {
			err = problem(s, err)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (p *plan) undoNamespace(s *UndoStep) error {
	switch {
	case s.Drops():
		return p.dropNamespace(s.today)
	case s.Undrops():
		for e, err := range state.All[state.Dropped](p.View, state.DroppedAt(p.wh.Name, state.SpaceNamespace, s.Then)) {
			if err != nil {
				return ledger.Unreadable(err)
			}
			if e.Record.GetNamespace().GetCreatedMs() == s.then.namespace.CreatedMs {
				p.deleteDropped(droppedObject(e.Key, e.Revision, e.Record))
			}
		}
		return p.restoreNamespace(s.Then, s.then.namespace)
	}
	rec := proto.CloneOf(s.today.namespace)
	rec.Location, rec.Properties = s.then.namespace.Location, s.then.namespace.Properties
	p.Require(command.KeyUnchanged(s.today.key, s.today.revision))
	p.sweepIfChanged(s.today.namespace.Properties, rec.Properties)
	p.Event(&state.Event{Kind: "namespace.undo", Warehouse: p.wh.Name, Namespace: s.Then})
	return p.Put(s.today.key, rec)
}

// undoEntry plans the name and the metadata of then for a table or a view.
func (p *plan) undoEntry(s *UndoStep, undo *UndoPlan, out *reverted) (err error) {
	o, id := s.today, s.Then.Identifier()
	switch {
	case s.Undrops():
		o, err = p.undrop(o, id, undo.mayWrite)
	case s.Renames():
		err = p.rename(o, id)
	default:
		p.Require(command.KeyUnchanged(o.key, o.revision))
	}
	if err == nil && s.Reverts {
		err = p.wh.CheckInside(id, o.record.GetLocation())
	}
	if err != nil || !s.Reverts {
		return err
	}
	if s.Kind == ViewObject {
		v := revertedView{id: id, record: proto.CloneOf(o.asView().record)}
		if v.base, v.view, err = p.revertedView(s); err == nil && v.view.Location() != v.base.Location() {
			v.record.Location, err = p.folders.Move(o.record.GetId(), o.record.GetLocation(), v.view.Location())
		}
		out.views = append(out.views, v)
		return err
	}
	d, err := p.revertedTable(s, p.View.At(undo.To))
	if err != nil {
		return err
	}
	d.record = nextRecord(o.asTable(), d.table)
	if err := p.wh.ConfineAll(d.table.Paths()); err != nil {
		return err
	}
	if err := p.foldersOf(id, d.record, undo.mayWrite).Change(d.base.Paths(), d.table); err != nil {
		return err
	}
	if !p.isTrial { // which may have more tables than fit into memory
		out.tables = append(out.tables, d)
	}
	return p.check(d)
}

// revertedTable returns the draft of a table with the content of then, without a record, or nil if it has that content.
func (p *plan) revertedTable(s *UndoStep, then *state.View) (*draft, error) {
	e := s.today.asTable()
	if e.record.MetadataLocation == s.then.record.GetMetadataLocation() {
		return nil, nil
	}
	base, err := p.cache.Table(p.View, e.record.Id, e.revision)
	if err != nil {
		return nil, err
	}
	earlier, err := metadata.ReadOutline(then, e.record.Id, nil)
	if err != nil {
		return nil, err
	}
	t, changes, err := iceberg.Revert(p.env(e.record.MetadataLocation), base, earlier, folders.PropReleased)
	if err != nil {
		return nil, metadata.Refusal(err)
	}
	if changes.Empty {
		return nil, nil
	}
	s.Warnings = base.RevertWarnings(earlier)
	d := &draft{id: s.Then.Identifier(), event: "table.undo", base: base, table: t, changes: changes, before: iceberg.MetadataVersion(e.record.MetadataLocation)}
	if t.NextSnapshotOrdinal() != base.NextSnapshotOrdinal() {
		id, _ := t.CurrentSnapshotID()
		emptied, _ := t.Snapshot(id)
		d.emptied = &emptied
	}
	return d, nil
}

// revertedView returns a view as it is, and with the content of then. The second is nil if it has that content.
func (p *plan) revertedView(s *UndoStep) (base, view *iceberg.View, err error) {
	rec := s.today.asView().record
	base, err = iceberg.ParseView(rec.Metadata)
	earlier, errEarlier := iceberg.ParseView(s.then.asView().record.Metadata)
	if err = cmp.Or(err, errEarlier); err != nil {
		return nil, nil, ledger.Unreadable(err)
	}
	if rec.MetadataLocation == s.then.record.GetMetadataLocation() {
		return base, nil, nil
	}
	view, changed, err := iceberg.RevertView(p.env(rec.MetadataLocation), base, earlier)
	if err != nil {
		return nil, nil, metadata.Refusal(err)
	}
	if !changed {
		return base, nil, nil
	}
	return base, view, nil
}

// storeReverted writes the metadata files of an undo, and plans them as the next generations.
func (p *plan) storeReverted(ctx context.Context, r *reverted) error {
	for _, v := range r.views {
		if err := p.writeView(ctx, v.record, v.base, v.view, iceberg.MetadataVersion(v.record.MetadataLocation)); err != nil {
			return inTable(v.id, err)
		}
		if _, err := p.putView(v.id, "view.undo", v.record); err != nil {
			return err
		}
	}
	p.Answer = nil
	return p.storeAll(ctx, r.tables)
}
