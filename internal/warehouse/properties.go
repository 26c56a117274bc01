package warehouse

import (
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/inherit"
)

// changeProperties sets and removes properties in a record. It refuses a property that tables don't inherit, because such a
// property would have no effect.
func changeProperties(v *state.View, rec *state.Warehouse, updates map[string]string, removals []string) error {
	set := slices.Sorted(maps.Keys(updates))
	err := inherit.CheckKnown(set)
	if err != nil {
		return err
	}
	for _, name := range slices.Concat(set, removals) {
		switch value, isSet := updates[name]; {
		case name == inherit.Maintenance:
			return invalid("a warehouse has a setting of its own for %s: use --maintenance", name)
		case !inherit.Applies(name):
			return invalid("tables don't inherit the property %q; they inherit %s", usertext.Excerpt(name), strings.Join(inherit.Names(), ", "))
		case len(value) > maxSettingBytes:
			return invalid("%s has more than %d bytes", name, maxSettingBytes)
		case isSet && slices.Contains(removals, name):
			return invalid("%s is both set and removed", name)
		}
		delete(rec.Properties, name)
	}
	if len(set) == 0 {
		return nil
	}
	if rec.Properties == nil {
		rec.Properties = map[string]string{}
	}
	maps.Copy(rec.Properties, updates)
	chain := inherit.Chain{Warehouse: rec.Properties}
	if err := chain.Check(v, set); err != nil {
		return err
	}
	return chain.CheckOrphans(set, rec.Maintenance)
}
