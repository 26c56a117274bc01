package inherit

import (
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// Chain has the levels at which a property can be set. That of a namespace or a warehouse lacks the levels below it.
type Chain struct {
	Warehouse map[string]string
	// Namespaces begin at the top level.
	Namespaces []*state.Namespace
	Table      *iceberg.Table
	// Mixed is true while the cluster may have nodes of release 0.4.
	Mixed bool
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
	// Namespace is set with FromNamespace.
	Namespace []string
	// Ignored is a nearer namespace whose value has no effect until it is set again, or nil.
	Ignored []string
}

// IsTrue reports whether a boolean property is true.
func (s Setting) IsTrue() bool { return strings.EqualFold(s.Value, "true") }

// Get returns the value of the nearest level that has a property.
func (c Chain) Get(name string) Setting {
	if c.Table != nil {
		if value, given := c.Table.Property(name); given {
			return Setting{Name: name, Value: value, Origin: FromTable}
		}
	}
	s := Setting{Name: name, Value: find(name).byDefault, Origin: FromDefault}
	if value, given := c.Warehouse[name]; given {
		s.Value, s.Origin = value, FromWarehouse
	}
	for _, ns := range c.Namespaces {
		switch value, given := ns.GetProperties()[name]; {
		case !given:
		case !IsNew(name), slices.Contains(ns.Inherited, name), !c.Mixed && retainsLonger(value, s):
			s = Setting{Name: name, Value: value, Origin: FromNamespace, Namespace: ns.Path}
		default:
			s.Ignored = ns.Path
		}
	}
	return s
}

// retainsLonger reports whether a value keeps snapshots longer than a setting. Of the values that an older release has stored and
// ignored, only such a one takes effect by an upgrade.
func retainsLonger(value string, than Setting) bool {
	age, err := strconv.ParseInt(value, 10, 64)
	otherwise, _ := strconv.ParseInt(than.Value, 10, 64)
	return than.Name == MaxSnapshotAge && err == nil && age > otherwise
}

// Effective returns the table with the inherited values among its properties. It must not be stored.
func (c Chain) Effective() *iceberg.Table {
	inherited := map[string]string{}
	for _, p := range properties {
		if s := c.Get(p.name); s.Origin == FromWarehouse || s.Origin == FromNamespace {
			inherited[p.name] = s.Value
		}
	}
	return c.Table.WithProperties(inherited)
}
