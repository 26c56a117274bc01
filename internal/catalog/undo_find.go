package catalog

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Undo is a request to revert a table, a view, or a namespace with all its contents to a point in time.
type Undo struct {
	Path Path
	To   PointInTime
	// By limits the undo to the changes of this principal, given by its id or its name. Optional.
	By string
	// RestoreDeleted allows steps that can bring deleted rows or columns back under an erasure deadline.
	RestoreDeleted bool
	Permissions    Permissions
	// MissingFiles searches the given folders and returns one missing file for each incomplete snapshot, by snapshot id.
	MissingFiles func(ctx context.Context, store metadata.Store, folders []string, snapshots []iceberg.Snapshot) (map[int64]string, error)
}

// onlyKept is the reason for skipping an object that differs only in settings that an undo never reverts.
const onlyKept = "It differs only by what an undo keeps"

// finder computes the steps of an undo from one view of the state.
type finder struct {
	*Undo
	history *History
	v, then *state.View
	wh      *WarehouseInfo
	// steps has one step for each object. The key identifies the object across renames (see Change.subject).
	steps map[string]*UndoStep
	// vacated holds the names that are outside of Path, and that a step would leave without an object. parents holds the missing namespaces that
	// a step needs. The undo also restores the objects that had the names in these two sets.
	vacated, parents map[string]bool
	// unsearched lists the names in the undo's scope whose changes were not read yet. known holds the objects that the search has
	// found so far, keyed by Change.subject.
	unsearched []Path
	known      map[string]bool
	// holders has for each name up to two of the tables and views that have had it since the point in time, by Change.subject.
	holders map[string][]string
	// hiddenDrops is true if an object that the caller could load was dropped or renamed, and is now hidden from the
	// caller.
	hiddenDrops bool
}

// covers reports whether the undo includes the object that had this name at the target point in time.
func (f *finder) covers(kind ObjectKind, then Path) bool {
	if kind == NamespaceObject {
		return then.Within(f.Path) || f.parents[nameOf(then)]
	}
	return then.Within(f.Path) || f.vacated[nameOf(then)]
}

// find adds a step for each visible object that has changed since the point in time.
func (f *finder) find(ctx context.Context) error {
	trails := map[string]*trail{}
	f.unsearched, f.known, f.holders = []Path{f.Path}, map[string]bool{}, map[string][]string{}
	for len(f.unsearched) > 0 {
		subjects, err := f.newSubjects(ctx, f.unsearched)
		if err != nil {
			return err
		}
		if err := f.addTrails(ctx, trails, subjects); err != nil {
			return err
		}
		f.unsearched = nil
		for subject, t := range trails {
			if !t.asked || !f.covers(t.kind, t.first) && !t.path.Within(f.Path) {
				continue
			}
			delete(trails, subject)
			if err := cmp.Or(f.add(subject, t), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *finder) add(subject string, t *trail) error {
	// If only maintenance has changed a table, skip the table. The exceptions are a request for exactly this table, and a request for the
	// changes of one principal.
	if !t.authored && f.By == "" && !slices.Equal(t.path, f.Path) {
		return nil
	}
	s, err := f.stepOf(t)
	if err != nil || s == nil {
		return err
	}
	if !s.Drops() && s.today != nil {
		if err := f.compare(s); err != nil {
			return err
		}
	}
	switch {
	case !s.Differs() && s.Kept == nil:
		return nil
	case !s.Differs():
		s.Skipped = onlyKept
	case t.others != 0:
		s.Skipped, s.Problem, s.last = "Other principals have changed it too", "", t.others
	case s.Possible() || s.visibility == WithoutCounts || s.visibility == WithoutFiles: // s.Problem may name a hidden file, so prefer a denial.
		denial, err := f.Permissions.UndoDenial(s)
		if err != nil {
			return err
		}
		s.Problem = cmp.Or(denial, s.Problem)
	}
	if f.steps[subject] = s; !s.Possible() {
		return nil
	}
	return f.coverNamesFor(s)
}

// coverNamesFor adds up to two names to the scope of the undo. One is the name that a step leaves without an object. The other is the
// parent namespace of the restored name, if that namespace is missing.
func (f *finder) coverNamesFor(s *UndoStep) error {
	if s.vacates() && !s.Today.Within(f.Path) {
		f.vacated[nameOf(s.Today)], f.unsearched = true, append(f.unsearched, s.Today)
	}
	if len(s.Then) < 2 {
		return nil
	}
	in := s.Then.Identifier().Namespace
	parent, err := findObject(f.v, f.wh.Name, NamespaceObject, in)
	if err == nil && parent == nil && !f.parents[nameOf(in)] {
		f.parents[nameOf(in)], f.unsearched = true, append(f.unsearched, in)
	}
	return err
}

// stepOf returns the step for a changed object. It returns nil if the object is wholly hidden, is outside of the
// undo, or was both created and dropped after the point in time.
func (f *finder) stepOf(t *trail) (_ *UndoStep, err error) {
	s := &UndoStep{last: t.last}
	if s.then, err = findObject(f.then, f.wh.Name, t.kind, t.first); err != nil {
		return nil, err
	}
	if t.kind == NamespaceObject {
		s.today, err = findObject(f.v, f.wh.Name, t.kind, t.path)
	} else {
		if s.then != nil && !bytes.Equal(s.then.record.GetId(), t.id) {
			s.then = nil
		}
		s.today, err = locate(f.v, f.wh.Name, t.kind, t.id, t.path)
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
	if !f.covers(t.kind, s.Then) && !s.Today.Within(f.Path) {
		return nil, nil
	}
	if s.today == nil && t.kind != NamespaceObject {
		s.Problem, err = f.whyGone(t)
		if err != nil {
			return nil, err
		}
	}
	seen, err := newObjectVersion(f.v, f.wh.Name, cmp.Or(s.then, s.today), s.today)
	if err != nil {
		return nil, err
	}
	if s.ObjectVersion = *seen; t.kind == NamespaceObject && s.then != nil && s.today != nil {
		s.Dropped = s.then.namespace.CreatedMs != s.today.namespace.CreatedMs
	}
	if s.visibility, err = f.Permissions.Sees(s.ObjectVersion); err != nil || s.visibility != Invisible {
		return s, err
	}
	return f.hiddenStep(s)
}

// whyGone returns the problem of a table or view that can't be undropped. It advises a register only if the table may still have its files.
func (f *finder) whyGone(t *trail) (string, error) {
	if t.kind == ViewObject {
		return "It was dropped too long ago, or replaced by a register", nil
	}
	tombstone, _, err := readTombstone(f.v, f.wh.Name, t.id)
	if err != nil {
		return "", err
	}
	if tombstone == nil || len(tombstone.TaskId) > 0 {
		return "It was purged, or replaced by a register", nil
	}
	return "It was unregistered or replaced by a register, or dropped too long ago; if its files exist, use floeberg table register", nil
}

// hiddenStep handles an object whose past version the caller may not see. It returns a step that only reports this
// problem, or nil if the object's current version is hidden too.
func (f *finder) hiddenStep(s *UndoStep) (_ *UndoStep, err error) {
	if s.Today.Within(f.Path) {
		today := ObjectVersion{Kind: s.Kind, Warehouse: s.Warehouse, Names: []LabelledName{s.today.name()}}
		if loads, err := f.Permissions.Loads(today); err != nil || loads {
			return &UndoStep{
				Then: s.Today, Today: s.Today, ObjectVersion: today, Reverts: true,
				Problem: "Its past is hidden from you, because you may not read it under an earlier name or labels; ask for that permission, or let its owner run the undo",
			}, err
		}
	}
	// A drop and a move to a hidden name get the same response, so that the response does not reveal which of them happened.
	if (s.Undrops() || s.Renames()) && !f.hiddenDrops {
		f.hiddenDrops, err = f.Permissions.Loads(ObjectVersion{Kind: s.Kind, Warehouse: s.Warehouse, Names: s.Names[:1]})
	}
	return nil, err
}

// compare determines whether an object's past and current versions differ by more than the name.
func (f *finder) compare(s *UndoStep) (err error) {
	u := f.history.tryUndo(f.v, f.wh)
	switch s.Kind {
	case NamespaceObject:
		rec, kept := s.revertedNamespace()
		set, removed := iceberg.ChangedProperties(s.today.namespace.Properties, rec.Properties)
		changed := append(set, removed...)
		s.Kept, s.Reverts = kept, rec.Location != s.today.namespace.Location || len(changed) > 0
		s.ChangesInherited = slices.ContainsFunc(changed, inherit.IsNew)
	case ViewObject:
		var view *iceberg.View
		_, view, err = u.revertedView(s)
		s.Reverts, s.bytes = view != nil, int64(len(s.today.asView().record.Metadata))
	case TableObject:
		var d *draft
		d, err = u.revertedTable(s, f.then)
		if s.Reverts = d != nil; s.Reverts {
			err = f.compareVersions(u, s, d)
		}
	}
	if isProblem(err) {
		s.Reverts, s.Problem, err = true, ledger.MessageOf(err), nil
	}
	return err
}

// compareVersions records in a step what the draft of its table changes.
func (f *finder) compareVersions(u *undoing, s *UndoStep, d *draft) error {
	inherited, err := u.chain(d.id.Namespace, nil)
	if err != nil {
		return err
	}
	s.bytes, s.ChangesRetention, s.ExtendsDeadline = d.base.TextBytes(), iceberg.ChangesRetention(d.base, d.table), d.extendsDeadline(inherited)
	earlier, err := f.history.cache.Table(f.then, s.then.record.GetId(), s.then.revision)
	if err != nil {
		return err
	}
	s.restores, err = d.base.HasDeletesSince(earlier)
	return metadata.Refusal(err)
}

// requireObject refuses a name that no visible object has now or had at the point in time: it is probably a typing error.
func (f *finder) requireObject() error {
	for _, at := range []*state.View{f.v, f.then} {
		for _, kind := range ObjectKinds {
			s, err := LookupAt(at, f.wh.Name, kind, f.Path)
			if err != nil {
				return err
			}
			if s != nil {
				if seen, err := f.Permissions.Sees(*s); err != nil || seen != Invisible {
					return err
				}
			}
		}
	}
	return ledger.Refuse(ledger.KindNotFound, "No table, view or namespace has the name %s, or had it at that point in time. "+
		"What others have dropped is considered only with the permission LoadDropped", f.Path)
}

// isProblem reports whether an error concerns one step of an undo, and would recur on a retry.
func isProblem(err error) bool {
	switch ledger.KindOf(err) {
	case ledger.KindInvalid, ledger.KindUnprocessable, ledger.KindForbiddenLocation, ledger.KindAlreadyExists, ledger.KindNoSuchNamespace,
		ledger.KindNotEmpty, ledger.KindUnsupported, ledger.KindViewOwner:
		return true
	}
	return false
}
