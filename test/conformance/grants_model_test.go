//go:build engines

package conformance_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz/cedar"
)

// The access levels of grantsModel.
const (
	mayRead = iota + 1
	mayWrite
	mayOwn
)

var grantLevels = []string{"", "read", "write", "own"}

// heldGrant gives a holder an access level on an object. The field name is the object's dotted name, or "" for the warehouse. In this test, a
// namespace and a table never share a name.
type heldGrant struct {
	holder, name string
	level        int
}

// groupRule is a policy for a group in a namespace: it forbids everything, or permits reading.
type groupRule struct {
	group, namespace string
	forbid           bool
}

// heldRestriction is a mask or a filter. All tables and views have a column named "data", and none has a column named "absent".
type heldRestriction struct {
	id, kind, name, column string
	// The restriction applies only to holder. If except is set, it applies to everyone but holder.
	holder string
	except bool
}

// grantsModel predicts the permissions of principals. It represents a principal as a list of grant holders, such as the principal's
// key and groups.
type grantsModel struct {
	grants []heldGrant
	rules  []groupRule
	// restrictions lists the masks and row filters. They never give access, so grantsModel.level and grantsModel.finds ignore them.
	restrictions []heldRestriction
	// entries maps each name to its kind, "tables" or "views".
	entries map[string]string
}

func isWithin(name, place string) bool {
	return place == "" || name == place || strings.HasPrefix(name, place+".")
}

func splitName(name string) (parent, last string) {
	at := strings.LastIndexByte(name, '.')
	return name[:max(at, 0)], name[at+1:]
}

func (m *grantsModel) hasRule(holders []string, name string, forbid bool) bool {
	return slices.ContainsFunc(m.rules, func(r groupRule) bool {
		return r.forbid == forbid && slices.Contains(holders, r.group) && isWithin(name, r.namespace)
	})
}

func (m *grantsModel) level(holders []string, name string) (level int) {
	if m.hasRule(holders, name, true) {
		return 0
	}
	if m.hasRule(holders, name, false) {
		level = mayRead
	}
	for _, g := range m.grants {
		if slices.Contains(holders, g.holder) && isWithin(name, g.name) {
			level = max(level, g.level)
		}
	}
	return level
}

// restricting returns the restrictions that apply to a principal for a table or view.
func (m *grantsModel) restricting(holders []string, name string) []heldRestriction {
	return slices.DeleteFunc(slices.Clone(m.restrictions), func(r heldRestriction) bool {
		return r.column == "absent" || !isWithin(name, r.name) || slices.Contains(holders, r.holder) == r.except
	})
}

// lifts reports whether a rename moves a table or view out of the scope of a restriction or a forbid policy. A restriction still applies if an
// equal restriction, which has the same id, covers the new name.
func (m *grantsModel) lifts(from, to string) bool {
	unforbids := func(r groupRule) bool {
		return r.forbid && isWithin(from, r.namespace) && !m.hasRule([]string{r.group}, to, true)
	}
	return slices.ContainsFunc(m.rules, unforbids) || slices.ContainsFunc(m.restrictions, func(r heldRestriction) bool {
		follows := func(other heldRestriction) bool { return other.id == r.id && isWithin(to, other.name) }
		return r.column != "absent" && isWithin(from, r.name) && !slices.ContainsFunc(m.restrictions, follows)
	})
}

// finds reports whether a principal may list the warehouse or a namespace.
func (m *grantsModel) finds(holders []string, place string) bool {
	onTheWay := slices.ContainsFunc(m.grants, func(g heldGrant) bool { return slices.Contains(holders, g.holder) && isWithin(g.name, place) })
	return m.level(holders, place) >= mayRead || onTheWay && !m.hasRule(holders, place, true)
}

// policies returns the text of the cluster's policies.
func (m *grantsModel) policies() string {
	text := cedar.DefaultText
	for _, r := range m.rules {
		form := `permit (principal in Floeberg::Group::%q, action in Floeberg::Action::"Read", resource in Floeberg::Namespace::%q);`
		if r.forbid {
			form = `forbid (principal in Floeberg::Group::%q, action, resource in Floeberg::Namespace::%q);`
		}
		text += fmt.Sprintf(form, strings.TrimPrefix(r.group, "group:"), "default/"+strings.ReplaceAll(r.namespace, ".", "/"))
	}
	return text
}
