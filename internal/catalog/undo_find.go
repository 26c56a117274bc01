package catalog

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Undo asks to bring a table, a view, or a namespace with all below it back to a moment.
type Undo struct {
	Path Path
	To   Moment
	// By limits the undo to what this principal has changed, by its id or its name. Optional.
	By   string
	Sees Sees
	// Denied returns the right that the caller lacks for a step, or "".
	Denied func(*UndoStep) (string, error)
	// MayWrite decides with which tables one may share a folder.
	MayWrite MayWrite
}

// UndoStep is what an undo does to one object.
type UndoStep struct {
	// Then and Today are its names. Then is nil if it is newer than the moment, and Today if it is not in the catalog.
	Then, Today Path
	// Sighting has its kind and its labels.
	Sighting
	// Reverts is true if its metadata or its properties change.
	Reverts bool
	// Warnings are consequences that users may not expect.
	Warnings []string
	// Problem is why the step is impossible, and Skipped why it is not asked for. Both may be "".
	Problem, Skipped string

	then, today *object // today may be dropped
	last        uint64  // the revision of the last change that bears on the step
	bytes       int64   // of its metadata in memory
}

// Drops reports whether the object is newer than the moment.
func (s *UndoStep) Drops() bool { return s.Then == nil }

// Undrops reports whether the object comes back.
func (s *UndoStep) Undrops() bool { return s.Today == nil }

// Renames reports whether an object in the catalog gets its old name.
func (s *UndoStep) Renames() bool {
	return !s.Drops() && !s.Undrops() && !slices.Equal(s.Then, s.Today)
}

// Path returns the name of then, or else that of today.
func (s *UndoStep) Path() Path {
	if s.Then != nil {
		return s.Then
	}
	return s.Today
}

// Possible reports whether the step is to be made.
func (s *UndoStep) Possible() bool { return s.Problem == "" && s.Skipped == "" }

// subject identifies the object of a change through its renames.
func (c *Change) subject() string {
	if c.Kind == NamespaceObject {
		return string(c.Kind.key("", c.Path))
	}
	return string(c.event.Id)
}

// trail has what the timeline says of one object since a moment.
type trail struct {
	kind        ObjectKind
	id          []byte
	first, path Path // its names before the first change and after the last one
	last        uint64
	// asked is true if Undo.By has changed it. Others is the first revision in which somebody else has, or 0.
	asked  bool
	others uint64
}

// trails returns the objects that were changed since a revision, by their subjects. Labels are never undone.
func (u *Undo) trails(ctx context.Context, v *state.View, warehouse string, since uint64) (map[string]*trail, error) {
	all := map[string]*trail{}
	return all, eachRevision(ctx, v, warehouse, since, nil, func(_ *state.TimelineEntry, changes []*Change) (bool, error) {
		for _, c := range changes {
			if c.Verb == "label" {
				continue
			}
			t := all[c.subject()]
			if t == nil {
				t = &trail{kind: c.Kind, id: c.event.Id, first: c.pathBefore()}
				all[c.subject()] = t
			}
			asked := u.By == "" || u.By == c.Principal || u.By == c.PrincipalName
			t.path, t.last, t.asked = c.Path, c.Revision, t.asked || asked
			if !asked && t.others == 0 {
				t.others = c.Revision
			}
		}
		return true, nil
	})
}

// findSteps returns a step for each visible object that differs from what it was at a revision, by its subject.
func (h *History) findSteps(ctx context.Context, v *state.View, wh *WarehouseInfo, to uint64, u *Undo) (map[string]*UndoStep, error) {
	trails, err := u.trails(ctx, v, wh.Name, to)
	if err != nil {
		return nil, err
	}
	steps := map[string]*UndoStep{}
	for subject, t := range trails {
		if !t.asked || !t.first.Within(u.Path) && !t.path.Within(u.Path) {
			continue
		}
		s, err := u.stepOf(v, wh.Name, to, t)
		if s != nil && err == nil && !s.Drops() && s.today != nil {
			err = h.tryUndo(v, wh).compare(s, v.At(to))
		}
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if s == nil || !s.Drops() && !s.Undrops() && !s.Renames() && !s.Reverts {
			continue
		}
		if t.others != 0 {
			s.Skipped, s.Problem, s.last = "Other principals have changed it too", "", t.others
		}
		if s.Possible() && s.phase() == dropping {
			if replaces, err := u.replacesDropped(v.At(to), s); err != nil {
				return nil, err
			} else if replaces {
				s.Problem = "It has the name of a dropped table or view, and you lack the right LoadDropped to bring that back"
			}
		}
		if s.Possible() {
			if s.Problem, err = u.Denied(s); err != nil {
				return nil, err
			}
		}
		steps[subject] = s
	}
	return steps, nil
}

// requireObject refuses a name that no visible object has now or had at a revision: it is probably a typing error.
func (u *Undo) requireObject(v *state.View, warehouse string, to uint64) error {
	for _, at := range []*state.View{v, v.At(to)} {
		for _, kind := range ObjectKinds {
			s, err := Sight(at, warehouse, kind, u.Path)
			if err != nil {
				return err
			}
			if s != nil {
				if visible, err := u.Sees(*s); err != nil || visible {
					return err
				}
			}
		}
	}
	return ledger.Refuse(ledger.KindNotFound, "No table, view or namespace has the name %s, or had it at that moment", u.Path)
}

// stepOf returns the step for a changed object, or nil if it is hidden, outside of the undo, or came and went.
func (u *Undo) stepOf(v *state.View, warehouse string, to uint64, t *trail) (_ *UndoStep, err error) {
	s := &UndoStep{last: t.last}
	if s.then, err = findObject(v.At(to), warehouse, t.kind, t.first); err != nil {
		return nil, err
	}
	if t.kind == NamespaceObject {
		s.today, err = findObject(v, warehouse, t.kind, t.path)
	} else {
		if s.then != nil && !bytes.Equal(s.then.record.GetId(), t.id) {
			s.then = nil
		}
		s.today, err = locate(v, warehouse, t.kind, t.id, t.path)
	}
	if err != nil {
		return nil, err
	}
	if s.then != nil {
		s.Then = s.then.path
	}
	if s.today != nil && s.today.dropped == nil {
		s.Today = s.today.path
	}
	if !s.Then.Within(u.Path) && !s.Today.Within(u.Path) {
		return nil, nil
	}
	if s.today == nil && t.kind != NamespaceObject {
		s.Problem = "It was purged, unregistered or replaced by a register, or dropped too long ago"
	}
	seen, err := sighting(v, warehouse, cmp.Or(s.then, s.today), s.today)
	if err != nil {
		return nil, err
	}
	if s.Sighting = *seen; t.kind == NamespaceObject && s.then != nil && s.today != nil {
		s.Dropped = s.then.namespace.CreatedMs != s.today.namespace.CreatedMs
	}
	if visible, err := u.Sees(s.Sighting); err != nil || !visible {
		return nil, err
	}
	return s, nil
}

// replacesDropped reports whether a new table or view has the name of one that the caller could see at the moment, but can't
// bring back. The undo would leave the name empty.
func (u *Undo) replacesDropped(then *state.View, s *UndoStep) (bool, error) {
	for _, kind := range []ObjectKind{TableObject, ViewObject} {
		earlier, err := Sight(then, s.Warehouse, kind, s.Today)
		if err != nil {
			return false, err
		}
		if earlier == nil || !earlier.Dropped {
			continue
		}
		if visible, err := u.Sees(*earlier); err != nil || visible {
			return false, err
		}
		earlier.Dropped = false
		return u.Sees(*earlier)
	}
	return false, nil
}

// compare finds out whether an object that exists then and today differs by more than its name.
func (u *undoing) compare(s *UndoStep, then *state.View) (err error) {
	switch s.Kind {
	case NamespaceObject:
		s.Reverts = s.then.namespace.Location != s.today.namespace.Location || !maps.Equal(s.then.namespace.Properties, s.today.namespace.Properties)
	case ViewObject:
		var view *iceberg.View
		_, view, err = u.revertedView(s)
		s.Reverts, s.bytes = view != nil, int64(len(s.today.asView().record.Metadata))
	case TableObject:
		var d *draft
		if d, err = u.revertedTable(s, then); d != nil {
			s.Reverts, s.bytes = true, d.base.TextBytes()
		}
	}
	if isProblem(err) {
		s.Reverts, s.Problem, err = true, ledger.MessageOf(err), nil
	}
	return err
}

// isProblem reports whether an error concerns one step of an undo, and would come again.
func isProblem(err error) bool {
	switch ledger.KindOf(err) {
	case ledger.KindInvalid, ledger.KindUnprocessable, ledger.KindForbiddenLocation, ledger.KindAlreadyExists, ledger.KindNoSuchNamespace,
		ledger.KindNotEmpty, ledger.KindUnsupported:
		return true
	}
	return false
}
