package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
)

// subject identifies the object of a change through its renames.
func (c *Change) subject() string {
	if c.Kind == NamespaceObject {
		return string(c.Kind.key("", c.Path))
	}
	return string(c.event.Id)
}

// trail summarizes the changes of one object since a moment.
type trail struct {
	kind        ObjectKind
	id          []byte
	first, path Path // its names before the first change and after the last one
	last        uint64
	// asked is true if Undo.By has changed it. Others is the first revision in which somebody else has, or 0.
	asked  bool
	others uint64
	// authored is false if only the catalog's maintenance has changed it.
	authored bool
}

// trails returns the objects that were changed since a revision, by their subjects. Labels are never undone.
// Maintenance is no author: it has changed no row that an undo could take from somebody.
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
			t.path, t.asked = c.Path, t.asked || asked
			if c.event.Maintenance || c.Principal == MaintenancePrincipal {
				continue
			}
			t.last, t.authored = c.Revision, true
			if asked || t.others != 0 {
				continue
			}
			if maintains, err := c.onlyMaintains(v); err != nil {
				return false, err
			} else if !maintains {
				t.others = c.Revision
			}
		}
		return true, nil
	})
}

// onlyMaintains reports whether a change is an engine's compaction or expiry. A writer can fake one, so this may decide only
// that a change is removed along with others, and never that it stays.
func (c *Change) onlyMaintains(v *state.View) (bool, error) {
	if c.Kind != TableObject || c.Verb != "commit" {
		return false, nil
	}
	err := c.describe(v)
	return err == nil && c.Maintenance, err
}
