package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// OfTable returns up to size changes of a table, the newest first. They are before a revision, unless that is 0. If no
// table has the name, it is the newest dropped one. More is true if there are older changes.
func (h *History) OfTable(ctx context.Context, read ledger.Read, warehouse string, id Identifier, before uint64, size int, sees Sees) (changes []*Change, more bool, err error) {
	if err := CheckIdentifier(id); err != nil {
		return nil, false, err
	}
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, false, err
	}
	defer v.Close()
	o, err := tableOrDropped(v, wh.Name, id, sees)
	if err != nil {
		return nil, false, err
	}
	// The timeline has no index by table, and is read forwards: first for the revisions, then for the changes of the last ones.
	var revisions []uint64
	err = eachRevision(ctx, v, wh.Name, 0, o.record.GetId(), func(e *state.TimelineEntry, found []*Change) (bool, error) {
		if before != 0 && e.Revision >= before {
			return false, nil
		}
		if found != nil {
			revisions = append(revisions, e.Revision)
		}
		return true, nil
	})
	for _, revision := range slices.Backward(revisions) {
		if err != nil || more {
			break
		}
		err = eachRevision(ctx, v, wh.Name, revision-1, o.record.GetId(), func(_ *state.TimelineEntry, found []*Change) (bool, error) {
			found, err := visibleChanges(v, found, sees)
			if more = found != nil && len(changes) >= size; err != nil || more {
				return false, err
			}
			slices.Reverse(found)
			changes = append(changes, found...)
			return false, describeAll(v, found)
		})
	}
	return changes, more, err
}

func tableOrDropped(v *state.View, warehouse string, id Identifier, sees Sees) (*object, error) {
	if o, err := findObject(v, warehouse, TableObject, id.Path()); err != nil || o != nil {
		return o, err
	}
	d, err := newestDropped(v, state.DroppedAt(warehouse, state.SpaceTable, id.Path()), "", sees)
	if err != nil || d == nil {
		return nil, cmp.Or(err, NoSuchTable(id))
	}
	return findDropped(v, d.key)
}

// visibleChanges returns the changes that the caller may see, or nil.
func visibleChanges(v *state.View, all []*Change, sees Sees) (visible []*Change, err error) {
	for _, change := range all {
		ok, err := change.visible(v, sees)
		if err != nil {
			return nil, err
		}
		if ok {
			visible = append(visible, change)
		}
	}
	return visible, nil
}

func describeAll(v *state.View, changes []*Change) error {
	for _, change := range changes {
		if err := change.describe(v); err != nil {
			return err
		}
	}
	return nil
}
