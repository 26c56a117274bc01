package catalog

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// firstWindow is the number of revisions that Changes reads first. Windows double until one has fullWindow entries.
	firstWindow, fullWindow = 128, 1024
	// A page ends early after this many timeline entries, or hidden changes that the Prefilter has let through.
	maxPageEntries, maxPageHidden = 30_000, 1000
)

// ListChanges asks for the changes at and below a name: those of each object while it had such a name, and before it got it.
type ListChanges struct {
	// Path is empty for the whole warehouse.
	Path Path
	// OnlyTables selects the tables with exactly that name. It is an error if there has been none.
	OnlyTables bool
	// Before is a revision, or 0 for all changes. A page has whole revisions, so it may exceed Size.
	Before      uint64
	Size        int
	Permissions Permissions
}

// Changes returns a page of changes, the newest first. Next is the Before of the next page, or 0 after the last one.
// A page may be short. Without a Path it may be empty, too.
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
	w := &nameWalk{ListChanges: q, view: v, caller: newViewer(q.Permissions, wh.Name), warehouse: wh.Name}
	for _, level := range slices.Concat(q.Path, []string{wh.Name}) {
		w.levels = append(w.levels, []byte(level))
	}
	if err = w.run(ctx); err == nil && q.OnlyTables && q.Before == 0 && w.changes == nil {
		_, err = tableOrDropped(v, wh.Name, q.Path.Identifier(), q.Permissions)
	}
	return w.changes, w.next, err
}

// nameWalk goes back through the timeline, which has no index by name and can only be scanned forwards.
type nameWalk struct {
	ListChanges
	view      *state.View
	caller    viewer
	warehouse string
	// levels are parts of each event at or below Path, and arrived has the ids of the objects that had other names before.
	levels  [][]byte
	arrived [][]byte

	changes []*Change
	next    uint64
	// entries and hidden count the page's work.
	entries, hidden int
}

// candidate is a change that belongs to the listing if it is visible.
type candidate struct {
	revision uint64
	kind     ObjectKind
	path     Path
}

func (w *nameWalk) run(ctx context.Context) error {
	end, window := w.view.Revision, uint64(firstWindow)
	if len(w.Path) == 0 && w.Before != 0 { // Only a name needs the renames of earlier pages.
		end = min(end, w.Before-1)
	}
	for end > w.view.History.Oldest && !w.endsEarly(end) {
		after, known, entries := end-min(end, window), len(w.arrived), w.entries
		found, err := w.candidates(after, end)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if w.entries-entries < fullWindow {
			window *= 2
		}
		visited, err := w.visitAll(ctx, found)
		if err != nil || w.next != 0 {
			return err
		}
		if end = after; len(w.arrived) > known {
			end, window = visited-1, firstWindow
		}
	}
	return nil
}

// visitAll visits the revisions of candidates, and returns the last one. It stops when an object arrives, because the
// candidates lack its changes.
func (w *nameWalk) visitAll(ctx context.Context, found []candidate) (visited uint64, _ error) {
	known := len(w.arrived)
	for _, c := range slices.Backward(found) {
		possible, err := w.caller.mightSee(c.kind, c.path, "")
		if err != nil {
			return 0, err
		}
		if !possible || c.revision == visited {
			continue
		}
		if w.endsEarly(c.revision) {
			break
		}
		visited = c.revision
		if err := w.visit(ctx, visited); err != nil || w.next != 0 || len(w.arrived) > known {
			return visited, err
		}
	}
	return visited, nil
}

// endsEarly ends a page that has done its share of work. unread is the newest revision that is left. The page of a name
// ends only at a visible change: any other token would reveal that the name has hidden ones.
func (w *nameWalk) endsEarly(unread uint64) bool {
	switch {
	case len(w.Path) == 0 && (w.hidden >= maxPageHidden || w.entries >= maxPageEntries):
		w.next = unread + 1
	case len(w.changes) > 0 && w.hidden >= maxPageHidden:
		w.next = w.changes[len(w.changes)-1].Revision
	}
	return w.next != 0
}

// candidates returns those of a window. It reads nothing but the timeline.
func (w *nameWalk) candidates(after, end uint64) (found []candidate, failed error) {
	event := &state.Event{}
	err := w.view.Timeline(after, func(e *state.TimelineEntry) bool {
		if e.Revision > end {
			return false
		}
		w.entries++
		for _, payload := range e.Events {
			if !w.mayMatter(e.Revision, payload) {
				continue
			}
			if failed = state.Decode(state.Value{Data: payload}, event); failed != nil {
				return false
			}
			if c := (Change{Revision: e.Revision}); c.setEvent(event, w.warehouse) && w.matters(&c) {
				found = append(found, candidate{c.Revision, c.Kind, c.Path})
			}
		}
		return true
	})
	if err = cmp.Or(err, failed); err != nil {
		return nil, ledger.Unreadable(err)
	}
	return found, nil
}

// wasListed reports whether a revision belongs to an earlier page.
func (w *nameWalk) wasListed(revision uint64) bool { return w.Before != 0 && revision >= w.Before }

// mayMatter is true for each encoded event that matters.
func (w *nameWalk) mayMatter(revision uint64, event []byte) bool {
	has := func(part []byte) bool { return bytes.Contains(event, part) }
	named := !slices.ContainsFunc(w.levels, func(level []byte) bool { return !has(level) })
	if w.wasListed(revision) {
		return named && (has([]byte(".rename")) || has([]byte(".undrop")))
	}
	return named || slices.ContainsFunc(w.arrived, has)
}

func (w *nameWalk) matters(c *Change) bool {
	if w.wasListed(c.Revision) {
		return w.isArrival(c)
	}
	return w.isNamed(c.Kind, c.Path) || w.isNamed(c.Kind, c.From) || w.hasArrived(c)
}

// isArrival reports whether a change brings a further table or view to Path.
func (w *nameWalk) isArrival(c *Change) bool {
	entersPath := len(w.Path) > 0 && w.isNamed(c.Kind, c.Path) && !w.isNamed(c.Kind, c.From)
	return entersPath && c.arrives() && c.Kind != NamespaceObject && !w.hasArrived(c)
}

func (w *nameWalk) isNamed(kind ObjectKind, path Path) bool {
	if w.OnlyTables {
		return kind == TableObject && slices.Equal(path, w.Path)
	}
	return path != nil && path.Within(w.Path)
}

func (w *nameWalk) hasArrived(c *Change) bool {
	return slices.ContainsFunc(w.arrived, func(id []byte) bool { return bytes.Equal(id, c.event.Id) })
}

// visit adds the changes of one revision.
func (w *nameWalk) visit(ctx context.Context, revision uint64) error {
	return eachRevision(ctx, w.view, w.warehouse, revision-1, nil, func(e *state.TimelineEntry, all []*Change) (bool, error) {
		all = slices.DeleteFunc(all, func(c *Change) bool { return e.Revision != revision || !w.matters(c) })
		found, err := visibleChanges(w.view, all, w.caller)
		if err != nil {
			return false, err
		}
		for _, c := range found {
			if w.isArrival(c) {
				w.arrived = append(w.arrived, c.event.Id)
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
