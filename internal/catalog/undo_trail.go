package catalog

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// subject returns a key for the changed object that is stable across renames.
func (c *Change) subject() string {
	if c.Kind == NamespaceObject {
		return string(c.Kind.key("", c.Path))
	}
	return string(c.event.Id)
}

// trail summarizes the changes of one object since a point in time.
type trail struct {
	kind        ObjectKind
	id          []byte
	first, path Path // the object's name before the first change, and its name after the last change
	last        uint64
	// The field asked is true if the principal in Undo.By has changed the object, or if Undo.By is empty. The field others is the first revision
	// in which another principal has changed the object, or 0.
	asked  bool
	others uint64
	// authored is true if a principal has changed the object, or if the catalog's maintenance has removed rows from it.
	authored bool
}

// eachChange looks up keys in the history index to find revisions after the undo's point in time. It calls fn with the
// changes of each revision, until fn returns false. It omits label changes and purges, which are never undone.
func (f *finder) eachChange(ctx context.Context, keys []indexKey, fn func([]*Change) (bool, error)) error {
	revisions, err := f.history.index.since(ctx, f.v, f.then.Revision, keys...)
	if err != nil {
		return err
	}
	return eachRevision(ctx, f.v, f.wh.Name, revisions, func(_ *state.TimelineEntry, changes []*Change) (bool, error) {
		return fn(slices.DeleteFunc(changes, func(c *Change) bool { return c.Verb == "label" || c.Verb == purgeVerb }))
	})
}

func keysOfSubjects[T any](subjects map[string]T) (keys []indexKey) {
	for subject := range subjects {
		keys = append(keys, changesOf(subject))
	}
	return keys
}

// newSubjects searches the changes at or below paths. It returns the changed objects whose names the undo covers, keyed by
// Change.subject. It omits objects that an earlier call has returned.
func (f *finder) newSubjects(ctx context.Context, paths []Path) (map[string]bool, error) {
	keys, subjects := make([]indexKey, len(paths)), map[string]bool{}
	for i, path := range paths {
		keys[i] = changesBelow(f.wh.Name, path)
	}
	return subjects, f.eachChange(ctx, keys, func(changes []*Change) (bool, error) {
		for _, c := range changes {
			covered := f.covers(c.Kind, c.Path) || f.covers(c.Kind, c.pathBefore())
			if subject := c.subject(); covered && !f.known[subject] {
				subjects[subject], f.known[subject] = true, true
			}
		}
		return true, nil
	})
}

// addTrails builds a trail from the changes of each object in subjects, and stores it in the map all.
func (f *finder) addTrails(ctx context.Context, all map[string]*trail, subjects map[string]bool) error {
	return f.eachChange(ctx, keysOfSubjects(subjects), func(changes []*Change) (bool, error) {
		for _, c := range changes {
			if !subjects[c.subject()] {
				continue
			}
			f.noteHolder(c)
			t := all[c.subject()]
			if t == nil {
				t = &trail{kind: c.Kind, id: c.event.Id, first: c.pathBefore()}
				all[c.subject()] = t
			}
			asked := f.By == "" || f.By == c.Principal || f.By == c.PrincipalName
			t.path, t.asked = c.Path, t.asked || asked
			if err := t.addAuthor(f.v, c, asked); err != nil {
				return false, err
			}
		}
		return true, nil
	})
}

// addAuthor records the author of a change in the trail. It ignores the catalog's maintenance unless the maintenance
// has removed expired rows. Maintenance never sets t.others, because reverting its commits loses no rows.
func (t *trail) addAuthor(v *state.View, c *Change, asked bool) error {
	if c.event.Maintenance {
		return nil
	}
	if c.Principal == MaintenancePrincipal { // Some stored events lack event.Maintenance.
		maintains, err := c.onlyMaintains(v)
		if !maintains {
			t.last, t.authored = c.Revision, true
		}
		return err
	}
	if t.last, t.authored = c.Revision, true; asked || t.others != 0 {
		return nil
	}
	maintains, err := c.onlyMaintains(v)
	if !maintains {
		t.others = c.Revision
	}
	return err
}

// onlyMaintains reports whether a change is an engine's compaction or expiry. A writer can fake such a commit. So a true result may
// justify reverting the change along with others, but must never protect the change from an undo.
func (c *Change) onlyMaintains(v *state.View) (bool, error) {
	if c.Kind != TableObject || c.Verb != "commit" {
		return false, nil
	}
	err := c.describe(v)
	return err == nil && c.Maintenance, err
}
