package management

import (
	"slices"
	"time"
)

// jobSpan is the longest pause between two steps of one job, such as a table swap or a recursive drop. Changes that are further apart count as
// unrelated. There is one exception: if a swap concerns exactly the name that was passed to UndoOffers, the pause may have any length.
const jobSpan = 10 * time.Minute

// UndoOffer is a group of changes that are undone together, the newest first. Before is the revision of the oldest change in the group.
type UndoOffer struct {
	Changes []Change `json:"changes"`
	Before  uint64   `json:"before"`
}

// UndoOffers groups the changes at and below a name, so that no undo stops in the middle of a table swap. The newest group comes first. The
// result omits maintenance, label changes and purges. If an object was moved to or below the name from elsewhere, the result also omits the
// object's changes from before the move.
func UndoOffers(all []Change, name []string) (offers []UndoOffer) {
	changes := slices.DeleteFunc(slices.Clone(all), func(c Change) bool {
		isOutside := !within(c.Path, name) && !within(c.From, name)
		return c.Maintenance || c.Operation == "label" || c.Operation == "purge" || isOutside
	})
	for first := 0; first < len(changes); {
		end := first + 1
		for i := first; i < end; i++ {
			end = max(end, i+1+earlierSteps(&changes[i], changes[i+1:], name))
		}
		offers = append(offers, UndoOffer{changes[first:end], changes[end-1].Revision})
		first = end
	}
	return offers
}

// earlierSteps returns how many of the older changes must be undone together with a change.
func earlierSteps(c *Change, older []Change, name []string) (n int) {
	previous := func(matches func(o *Change) bool) (*Change, int) {
		for i := range older {
			if o := &older[i]; matches(o) && (slices.Equal(c.Path, name) || c.Time.Sub(o.Time) <= jobSpan) {
				return o, i + 1
			}
		}
		return &Change{}, 0
	}
	switch isNamespace := c.Kind == "namespace"; {
	case c.isDbt(DbtStage, "create"), c.isDbt(DbtBackup, "rename"):
		// A dbt build reuses the temporary names of the build before, but is a change of its own.
	case slices.Contains([]string{"create", "register", "rename", "undrop"}, c.Operation):
		// This change gave an unused name to an object. If an earlier drop or rename had freed that name, both changes are undone together.
		o, i := previous(func(o *Change) bool {
			return (o.Kind == "namespace") == isNamespace && (slices.Equal(o.Path, c.Path) || slices.Equal(o.From, c.Path))
		})
		if o.Operation == "drop" || slices.Equal(o.From, c.Path) {
			n = i
		}
	case c.Operation == "drop" && isNamespace:
		for n < len(older) && older[n].Operation == "drop" && within(older[n].Path, c.Path) && c.Time.Sub(older[n].Time) <= jobSpan {
			n++
		}
	case c.Operation == "drop":
		// This drop is the last step of a swap if the earlier steps were: rename this table from A to B, then rename another table to A.
		o, i := previous(func(o *Change) bool { return o.UUID != nil && c.UUID != nil && *o.UUID == *c.UUID })
		if within(o.From, name) && slices.ContainsFunc(older[:i], func(next Change) bool {
			return next.From != nil && slices.Equal(next.Path, o.From) && next.Revision > o.Revision
		}) {
			n = i
		}
	}
	for n < len(older) && older[n].Revision == c.Revision {
		n++
	}
	return n
}

// within reports whether path equals top or lies below top.
func within(path, top []string) bool {
	return len(path) >= len(top) && slices.Equal(path[:len(top)], top)
}
