package inherit

import (
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Check validates the properties named in set, for a table, a namespace or a warehouse. The chain must already have the request's
// values at its lowest level. Values that were stored before never make a request fail.
func (c Chain) Check(v *state.View, set []string) error {
	for _, name := range set {
		check := find(name).check
		if check == nil {
			continue
		}
		value := c.Get(name).Value
		if err := check(value); err != nil {
			return ledger.Refuse(ledger.KindInvalid, "Invalid %s %q: %v", name, usertext.Excerpt(value), err)
		}
	}
	if slices.Contains(set, EraseWithin) || slices.Contains(set, MaxSnapshotAge) {
		_, err := c.Deadline(v)
		return err
	}
	return nil
}

// SetIn returns the names of the inheritable properties that t sets or changes, compared with the table's previous version base.
// base is nil for a new table.
func SetIn(base, t *iceberg.Table) (names []string) {
	for _, p := range properties {
		value, isSet := t.Property(p.name)
		if isSet && base != nil {
			old, had := base.Property(p.name)
			isSet = !had || old != value
		}
		if isSet {
			names = append(names, p.name)
		}
	}
	return names
}
