package policy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
)

// These constants limit the work of the type "reach". This type looks for holders that have a permission on a resource, but can't navigate to
// the resource. Once a limit is hit, some warnings may be missing.
const (
	// maxEvaluations is the maximum number of policies that are evaluated.
	maxEvaluations = 150_000
	// maxOtherSets is the maximum number of other policy sets that are compiled.
	maxOtherSets = 16
	// maxMembers limits how many API keys are tested as sample members of one group or tenant. No two of these keys have the same groups.
	maxMembers = 8
)

// reach checks whether the principals named in permit policies can connect to the warehouse and navigate to the
// permitted resource.
type reach struct {
	*lookup
	set    *cedar.Set
	others map[string]*cedar.Set // by scope
	grants *authz.GrantReader
	budget int
	// visible lists the warehouses that the viewer may see. It is nil until warehousesOf first needs the list.
	visible []string
	// permitted caches the results of the method may, keyed by probe, action and resource id.
	permitted map[stepOf]bool
	// keyless caches a synthetic test principal for each holder that has no known API key.
	keyless map[entity]*cedar.Probe
}

// step is one permission that a client needs to navigate to a resource.
type step struct {
	action authz.Action
	on     authz.Resource
}

type stepOf struct {
	probe  *cedar.Probe
	action authz.Action
	id     string
}

// reachWarnings returns at most limit warnings about policies that have less effect than their author probably intends.
func (l *lookup) reachWarnings(ctx context.Context, set *cedar.Set, text string, limit int) (out []Problem, _ error) {
	for m := range set.ShallowForbids(text) {
		if len(out) == limit {
			return out, nil
		}
		out = append(out, problemOf(m.Problem(fmt.Sprintf(`"resource ==" forbids only %s itself: the tables in it can still be read and changed, `+
			`even if listings hide them; write "resource in", with their actions, to include them`, m))))
	}
	r := &reach{
		lookup: l, set: set, others: map[string]*cedar.Set{}, grants: &authz.GrantReader{View: l.view}, budget: maxEvaluations,
		permitted: map[stepOf]bool{}, keyless: map[entity]*cedar.Probe{},
	}
	said := map[string]bool{}
	for permit := range set.Permits(text) {
		for _, holder := range permit.Holders {
			if ctx.Err() != nil || len(out) == limit || r.budget <= 0 {
				return out, ctx.Err()
			}
			if message := r.check(permit, holder); message != "" && !said[message] {
				said[message] = true
				out = append(out, problemOf(holder.Problem(message)))
			}
			if message := r.checkRestricting(permit, holder); message != "" && len(out) < limit {
				out = append(out, problemOf(holder.Problem(message)))
			}
			l.err = cmp.Or(l.err, r.grants.Err)
		}
	}
	return out, nil
}

// check returns a warning if a holder of a permit can't connect to the warehouse, or can't find the permitted resource in listings. Otherwise
// it returns "".
func (r *reach) check(permit cedar.Permit, holder cedar.Mention) string {
	warehouses := r.warehousesOf(permit)
	if len(warehouses) == 0 {
		return ""
	}
	for _, probe := range r.probes(entity{holder.Type, holder.ID}) {
		if r.budget--; !permit.MayApplyTo(probe) {
			continue
		}
		connects := func(name string) bool { return r.may(probe, step{authz.ActionGetConfig, warehouseNamed(name)}) }
		if !slices.ContainsFunc(warehouses, connects) {
			to := "any warehouse"
			if len(warehouses) == 1 {
				to = "warehouse " + warehouses[0]
			}
			return fmt.Sprintf("%s can't connect to %s: permit GetConfig on it, or give access with floeberg grant, which includes that", holderText(holder, probe), to)
		}
		if !permit.Loads {
			continue
		}
		for _, s := range wayTo(permit.On) {
			if !r.may(probe, s) {
				return fmt.Sprintf("%s can't find its way by listing: permit %s on %s, or give access with floeberg grant, which includes the way",
					holderText(holder, probe), s.action, cedar.ResourceEntity(s.on))
			}
		}
	}
	return ""
}

func holderText(holder cedar.Mention, probe *cedar.Probe) string {
	switch {
	case holder.Type == "":
		return "a principal without other permissions"
	case !probe.Partial && holder.Type == cedar.TypeUser:
		return fmt.Sprintf("key %q", probe.Name)
	case !probe.Partial:
		return fmt.Sprintf("key %q in %s", probe.Name, holder)
	case holder.Type == cedar.TypeUser:
		return holder.String() + " without the permissions of a group"
	}
	return "a member of " + holder.String() + " without other permissions"
}

func warehouseNamed(name string) authz.Resource {
	return authz.Resource{Kind: authz.KindWarehouse, Warehouse: name}
}

// warehousesOf returns the warehouses that a permit applies to, omitting those hidden from the viewer.
func (r *reach) warehousesOf(permit cedar.Permit) []string {
	hidden := func(name string) bool { return !r.sees(warehouseNamed(name)) }
	if name := cmp.Or(permit.On.Warehouse, r.scope); name != "" {
		return slices.DeleteFunc([]string{name}, hidden)
	}
	if r.visible == nil {
		r.visible = slices.DeleteFunc(append([]string{}, r.scan(entries(authz.Resource{}, authz.KindWarehouse), "")...), hidden)
	}
	return r.visible
}

// probes returns the principals with which to test a holder's access. Normally these are the holder's API keys, because a key may
// have further permissions from its other groups. If the holder has no keys, the result is a synthetic principal with only the
// holder's id, group or tenant.
func (r *reach) probes(holder entity) []*cedar.Probe {
	if keys := r.keyIndex().members[holder]; len(keys) > 0 {
		return keys
	}
	if holder.typ == cedar.TypeUser && !strings.Contains(holder.id, ":") {
		return nil // the key is missing or hidden, and so are its groups
	}
	if r.keyless[holder] == nil {
		probe := &cedar.Probe{Partial: true}
		switch holder.typ {
		case cedar.TypeUser:
			probe.ID = holder.id
		case cedar.TypeGroup:
			probe.Groups = []string{holder.id}
		case cedar.TypeTenant:
			probe.Tenant = holder.id
		}
		r.keyless[holder] = probe
	}
	return []*cedar.Probe{r.keyless[holder]}
}

// wayTo returns the permissions that a client needs to find a resource in listings, from the top.
func wayTo(target authz.Resource) (steps []step) {
	place := warehouseNamed(target.Warehouse)
	for _, name := range target.Namespace {
		next := join(place, authz.KindNamespace, name)
		steps = append(steps, step{authz.ActionListNamespaces, place}, step{authz.ActionLoadNamespace, next})
		place = next
	}
	switch target.Kind {
	case authz.KindTable:
		steps = append(steps, step{authz.ActionListTables, place})
	case authz.KindView:
		steps = append(steps, step{authz.ActionListViews, place})
	}
	return steps
}

// may reports whether the probe could be permitted to take a step. The permission can come from the policies under validation, from
// a grant, or from the other active policy set (the cluster's or the warehouse's).
func (r *reach) may(probe *cedar.Probe, s step) bool {
	key := stepOf{probe, s.action, cedar.ID(s.on)}
	result, known := r.permitted[key]
	if known {
		return result
	}
	own, other, otherScope := cedar.Sets{Cluster: r.set}, cedar.Sets{Grants: r.grants}, s.on.Warehouse
	if r.scope != "" {
		own, otherScope = cedar.Sets{Warehouse: r.set}, ""
	}
	// Compile the other set only if the policies under validation don't permit the step.
	if result = own.MayPermit(probe, s.action, s.on, &r.budget); !result {
		set, ok := r.otherSet(otherScope)
		if otherScope == "" {
			other.Cluster = set
		} else {
			other.Warehouse = set
		}
		result = !ok || other.MayPermit(probe, s.action, s.on, &r.budget)
	}
	r.permitted[key] = result
	return result
}

// otherSet returns the active policy set of a scope, or nil if the warehouse has none. It returns false if the set is not compiled
// yet and the limit maxOtherSets is reached.
func (r *reach) otherSet(scope string) (*cedar.Set, bool) {
	if set, ok := r.others[scope]; ok {
		return set, true
	}
	if _, _, has, err := r.view.PolicySet(scope); err != nil || !has && scope != "" {
		r.err = cmp.Or(r.err, err)
		return nil, true
	}
	if len(r.others) == maxOtherSets {
		return nil, false
	}
	set, _, err := inForce(r.view, scope)
	r.others[scope], r.err = set, cmp.Or(r.err, err)
	return set, true
}
