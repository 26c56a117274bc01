package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A page ends early after reading maxPageEntries timeline entries. It also ends after maxPageHidden changes that the caller may not see. If
// the quick check by name (Prefilter) rules out a change, the change does not count towards maxPageHidden.
const maxPageEntries, maxPageHidden = 30_000, 1000

// ListChanges is a request for the changes at and below Path. If an object has ever had a name there, the result includes the changes
// made under that name. It also includes the object's earlier changes under other names.
type ListChanges struct {
	// Path is empty for the whole warehouse.
	Path Path
	// OnlyTables selects only the tables whose name is exactly Path. If Before is 0 and no table has had that name, the request fails.
	OnlyTables bool
	// Before limits the page to changes before this revision; 0 means no limit. A page never splits a revision, so it may exceed Size.
	Before      uint64
	Size        int
	Permissions Permissions
	// CheckUndo sets Change.Irreversible.
	CheckUndo bool
}

// Changes returns a page of changes, the newest first. To get the following page, set q.Before to the returned number. The number is 0 after
// the last page. Any page may have fewer than q.Size changes. If q.Path is empty, a page may even have none.
func (h *History) Changes(ctx context.Context, read ledger.Read, warehouse string, q ListChanges) (changes []*Change, next uint64, err error) {
	if q.OnlyTables {
		if err := CheckPath(TableObject, q.Path); err != nil {
			return nil, 0, err
		}
	}
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, 0, err
	}
	defer v.Close()
	w := &nameWalk{ListChanges: q, view: v, caller: newViewer(q.Permissions, wh.Name), warehouse: wh.Name, index: h.index, arrived: map[string]bool{}}
	if err = w.run(ctx); err == nil && q.OnlyTables && q.Before == 0 && w.changes == nil {
		_, err = tableOrDropped(v, wh.Name, q.Path.Identifier(), q.Permissions)
	}
	if err == nil && q.CheckUndo {
		check := &undoCheck{history: h, view: v, waiting: map[string]waitingFiles{}}
		err = check.mark(w.changes)
	}
	return w.changes, w.next, err
}

// nameWalk reads history backwards. It visits the revisions of a name, and the earlier revisions of each object that was moved to that name.
type nameWalk struct {
	ListChanges
	view      *state.View
	index     *historyIndex
	caller    viewer
	warehouse string
	// unread has ascending lists of the revisions that are left. None is empty.
	unread [][]uint64
	// arrived is the set of objects that were moved to the requested path from another name. The keys come from Change.subject, and stay the
	// same across renames.
	arrived map[string]bool

	changes []*Change
	next    uint64
	// entries is the number of timeline entries that were read for this page. The field "hidden" is the number of changes that the caller may
	// not see.
	entries, hidden int
}

func (w *nameWalk) run(ctx context.Context) error {
	keys, err := w.caller.keysBelow(w.warehouse, w.Path)
	if err != nil || keys == nil {
		return err
	}
	if err := w.include(ctx, 0, w.newestUnlisted(), keys...); err != nil {
		return err
	}
	if len(w.Path) > 0 { // The objects that arrived on earlier pages may have changes on this one.
		if err := w.include(ctx, w.newestUnlisted(), w.view.Revision, arrivalsBelow(w.warehouse, w.Path)); err != nil {
			return err
		}
	}
	for len(w.unread) > 0 && w.next == 0 {
		if revision := w.takeNewest(); !w.endsEarly(revision) {
			if err := cmp.Or(w.visit(ctx, revision), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return nil
}

// newestUnlisted returns the newest revision that belongs to no earlier page.
func (w *nameWalk) newestUnlisted() uint64 { return cmp.Or(w.Before, w.view.Revision+1) - 1 }

// include adds the revisions in the range (after, end] that are indexed under the given keys.
func (w *nameWalk) include(ctx context.Context, after, end uint64, keys ...indexKey) error {
	lists, err := w.index.lists(ctx, w.view, after, end, keys...)
	w.unread = append(w.unread, lists...)
	return err
}

// takeNewest removes the newest unread revision, and returns it.
func (w *nameWalk) takeNewest() (newest uint64) {
	for _, list := range w.unread {
		newest = max(newest, list[len(list)-1])
	}
	for i, list := range w.unread {
		if list[len(list)-1] == newest {
			w.unread[i] = list[:len(list)-1]
		}
	}
	w.unread = slices.DeleteFunc(w.unread, func(list []uint64) bool { return len(list) == 0 })
	return newest
}

// endsEarly reports whether the page has reached its work limit, and if so sets w.next. The argument unread is the newest revision
// that has not been read yet. If the request has a Path, the page ends only at a visible change. Ending anywhere else would reveal
// that the name has hidden changes.
func (w *nameWalk) endsEarly(unread uint64) bool {
	switch {
	case len(w.Path) == 0 && (w.hidden >= maxPageHidden || w.entries >= maxPageEntries):
		w.next = unread + 1
	case len(w.changes) > 0 && w.hidden >= maxPageHidden:
		w.next = w.changes[len(w.changes)-1].Revision
	}
	return w.next != 0
}

// wasListed reports whether a revision belongs to an earlier page.
func (w *nameWalk) wasListed(revision uint64) bool { return revision > w.newestUnlisted() }

func (w *nameWalk) matters(c *Change) bool {
	if w.wasListed(c.Revision) {
		return w.isArrival(c)
	}
	if w.OnlyTables && c.Verb == purgeVerb { // The table had lost the name by then.
		return false
	}
	return w.isNamed(c.Kind, c.Path) || w.isNamed(c.Kind, c.From) || w.arrived[c.subject()]
}

// isArrival reports whether a change moves a table or view to Path. It returns false if the object is already in w.arrived.
func (w *nameWalk) isArrival(c *Change) bool {
	entersPath := len(w.Path) > 0 && w.isNamed(c.Kind, c.Path) && !w.isNamed(c.Kind, c.From)
	return entersPath && c.arrives() && c.Kind != NamespaceObject && !w.arrived[c.subject()]
}

func (w *nameWalk) isNamed(kind ObjectKind, path Path) bool {
	if w.OnlyTables {
		return kind == TableObject && slices.Equal(path, w.Path)
	}
	return path != nil && path.Within(w.Path)
}

// visit adds the changes of one revision.
func (w *nameWalk) visit(ctx context.Context, revision uint64) error {
	w.entries++
	return eachRevision(ctx, w.view, w.warehouse, []uint64{revision}, func(_ *state.TimelineEntry, all []*Change) (bool, error) {
		all = slices.DeleteFunc(all, func(c *Change) bool {
			if !w.matters(c) {
				return true
			}
			possible, err := w.caller.mightSee(c.Kind, c.Path, "")
			return !possible && err == nil // visibleChanges reports the error.
		})
		found, err := visibleChanges(w.view, all, w.caller)
		if err != nil {
			return false, err
		}
		for _, c := range found {
			if !w.isArrival(c) {
				continue
			}
			w.arrived[c.subject()] = true
			if err := w.include(ctx, 0, min(revision-1, w.newestUnlisted()), changesOf(c.subject())); err != nil {
				return false, err
			}
		}
		if w.wasListed(revision) {
			return false, nil
		}
		if w.hidden += len(all) - len(found); found == nil {
			return false, nil
		}
		if len(w.changes) >= max(w.Size, 1) {
			w.next = w.changes[len(w.changes)-1].Revision
			return false, nil
		}
		for _, c := range slices.Backward(found) {
			if err := c.describe(w.view); err != nil {
				return false, err
			}
			if err := c.countRows(w.view); err != nil {
				return false, err
			}
			w.changes = append(w.changes, c)
		}
		return false, nil
	})
}

func tableOrDropped(v *state.View, warehouse string, id Identifier, may Permissions) (*object, error) {
	if o, err := findObject(v, warehouse, TableObject, id.Path()); err != nil || o != nil {
		return o, err
	}
	d, err := newestDropped(v, state.DroppedAt(warehouse, state.SpaceTable, id.Path()), "", may)
	if err != nil || d == nil {
		return nil, cmp.Or(err, NoSuchTable(id))
	}
	return findDropped(v, d.key)
}

// visibleChanges returns the changes that the caller may see, or nil.
func visibleChanges(v *state.View, all []*Change, caller viewer) (visible []*Change, err error) {
	for _, change := range all {
		ok, err := change.visible(v, caller)
		if err != nil {
			return nil, err
		}
		if ok {
			visible = append(visible, change)
		}
	}
	return visible, nil
}
