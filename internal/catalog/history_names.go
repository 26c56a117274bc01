package catalog

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// firstWindow is the number of revisions that Changes reads first. Each further window is twice as large.
const firstWindow = 256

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

// Changes returns a page of changes, the newest first. More is true if there are older ones.
func (h *History) Changes(ctx context.Context, read ledger.Read, warehouse string, q ListChanges) (changes []*Change, more bool, err error) {
	if q.OnlyTables {
		if err := CheckPath(TableObject, q.Path); err != nil {
			return nil, false, err
		}
	}
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, false, err
	}
	defer v.Close()
	w := &nameWalk{ListChanges: q, view: v, warehouse: wh.Name, name: []byte(wh.Name)}
	if len(q.Path) > 0 {
		w.name = []byte(q.Path[len(q.Path)-1])
	}
	if err = w.run(ctx); err == nil && q.OnlyTables && q.Before == 0 && w.changes == nil {
		_, err = tableOrDropped(v, wh.Name, q.Path.Identifier(), q.Permissions)
	}
	return w.changes, w.more, err
}

// nameWalk goes back through the timeline, which has no index by name and can only be scanned forwards.
type nameWalk struct {
	ListChanges
	view      *state.View
	warehouse string
	// name is a part of each event at or below Path, and arrived has the ids of the objects that had other names before.
	name    []byte
	arrived [][]byte

	changes []*Change
	more    bool
}

func (w *nameWalk) run(ctx context.Context) error {
	for end, window := w.view.Revision, uint64(firstWindow); end > w.view.History.Oldest; {
		after, known := end-min(end, window), len(w.arrived)
		revisions, err := w.candidates(after, end)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		end, window = after, 2*window
		for _, revision := range slices.Backward(revisions) {
			if err := w.visit(ctx, revision); err != nil || w.more {
				return err
			}
			if len(w.arrived) > known { // The candidates lack the changes of this object.
				end, window = revision-1, firstWindow
				break
			}
		}
	}
	return nil
}

// candidates returns the revisions of a window that may matter. It decodes no event.
func (w *nameWalk) candidates(after, end uint64) (revisions []uint64, err error) {
	err = w.view.Timeline(after, func(e *state.TimelineEntry) bool {
		if e.Revision <= end && slices.ContainsFunc(e.Events, func(event []byte) bool {
			has := func(part []byte) bool { return bytes.Contains(event, part) }
			if w.Before != 0 && e.Revision >= w.Before {
				return has(w.name) && (has([]byte(".rename")) || has([]byte(".undrop")))
			}
			return has(w.name) || slices.ContainsFunc(w.arrived, has)
		}) {
			revisions = append(revisions, e.Revision)
		}
		return e.Revision < end
	})
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return revisions, nil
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
		found, err := visibleChanges(w.view, slices.DeleteFunc(all, func(c *Change) bool {
			return e.Revision != revision || !w.isNamed(c.Kind, c.Path) && !w.isNamed(c.Kind, c.From) && !w.hasArrived(c)
		}), w.Permissions)
		if err != nil {
			return false, err
		}
		for _, c := range found {
			if c.arrives() && c.Kind != NamespaceObject && len(w.Path) > 0 && !w.isNamed(c.Kind, c.From) && !w.hasArrived(c) {
				w.arrived = append(w.arrived, c.event.Id)
			}
		}
		if found == nil || w.Before != 0 && revision >= w.Before {
			return false, nil
		}
		if w.more = len(w.changes) >= w.Size; w.more {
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
func visibleChanges(v *state.View, all []*Change, may Permissions) (visible []*Change, err error) {
	for _, change := range all {
		ok, err := change.visible(v, may)
		if err != nil {
			return nil, err
		}
		if ok {
			visible = append(visible, change)
		}
	}
	return visible, nil
}
