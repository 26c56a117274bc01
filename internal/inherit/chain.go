package inherit

import (
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// Chain holds the levels at which a property can be set: the warehouse, the namespaces and the table. A chain for a namespace or a
// warehouse ends there, and has no lower levels.
type Chain struct {
	Warehouse map[string]string
	// Namespaces lists the namespaces from the outermost to the innermost.
	Namespaces []*state.Namespace
	Table      *iceberg.Table
	// TableProperties are the table's own properties, for a caller that has not decoded the table. Effective needs Table.
	TableProperties map[string]string
}

// Origin is the kind of level that a value comes from.
type Origin string

// The origins.
const (
	FromDefault   Origin = "default"
	FromWarehouse Origin = "warehouse"
	FromNamespace Origin = "namespace"
	FromTable     Origin = "table"
)

// Setting is the effective value of a property.
type Setting struct {
	Name, Value string
	Origin      Origin
	// Namespace is the path of the namespace that sets the value. It is set only if Origin is FromNamespace.
	Namespace []string
	// Ignored is the path of an inner namespace that also sets the property, but without listing it in Inherited. That namespace's
	// value has no effect until a user sets it again. Ignored is nil if there is no such namespace.
	Ignored []string
	// Exemption says why the value has no effect on a table. Get leaves it empty.
	Exemption string
	// unlisted is true for a value that applies although its namespace does not list it in Inherited; see keepsMore.
	unlisted bool
}

// IsTrue reports whether a boolean property is true.
func (s Setting) IsTrue() bool { return strings.EqualFold(s.Value, "true") }

// Get returns the effective value of a property. The lowest level that sets the property wins: first the table, then the namespaces from the
// innermost outward, then the warehouse.
func (c Chain) Get(name string) Setting {
	if c.Table != nil {
		if value, given := c.Table.Property(name); given {
			return Setting{Name: name, Value: value, Origin: FromTable}
		}
	}
	if value, given := c.TableProperties[name]; given {
		return Setting{Name: name, Value: value, Origin: FromTable}
	}
	s := Setting{Name: name, Value: find(name).byDefault, Origin: FromDefault}
	if value, given := c.Warehouse[name]; given {
		s.Value, s.Origin = value, FromWarehouse
	}
	for _, ns := range c.Namespaces {
		switch value, given := ns.GetProperties()[name]; {
		case !given:
		case !IsNew(name), slices.Contains(ns.Inherited, name):
			s = Setting{Name: name, Value: value, Origin: FromNamespace, Namespace: ns.Path}
		case keepsMore(value, s):
			s = Setting{Name: name, Value: value, Origin: FromNamespace, Namespace: ns.Path, unlisted: true}
		default:
			s.Ignored = ns.Path
		}
	}
	if name == PurgeOnDrop && s.Origin == FromDefault && c.Within() > 0 { // Otherwise a drop would keep the deleted rows for good.
		s.Value = "true"
	}
	return s
}

// keepsMore reports whether value retains more snapshots or files than the given setting. Only such a value takes effect
// if its namespace does not list it in Inherited.
func keepsMore(value string, than Setting) bool {
	n, err := strconv.ParseInt(value, 10, 64)
	otherwise, _ := strconv.ParseInt(than.Value, 10, 64)
	switch than.Name {
	case GCEnabled, PurgeOnDrop:
		return strings.EqualFold(value, "false")
	case MaxSnapshotAge, MinSnapshots:
		return err == nil && n > max(otherwise, 1)
	}
	return false
}

// Effective returns the table with the inherited values added to its properties. The returned table must not be stored.
func (c Chain) Effective() *iceberg.Table {
	inherited := map[string]string{}
	for _, p := range properties {
		if s := c.Get(p.name); s.Origin == FromWarehouse || s.Origin == FromNamespace {
			inherited[p.name] = s.Value
		}
	}
	if c.Get(MinSnapshots).unlisted {
		inherited[iceberg.PropKeepForReaders] = "true"
	}
	return c.Table.WithProperties(inherited)
}
