package cedar

import (
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/eval"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

// Filter decides about the entries of a listing: the resources of one kind directly in one warehouse or namespace. Policies that
// do not depend on the entry are evaluated once. A Filter is not safe for concurrent use.
type Filter struct {
	sets            Sets
	kind            authz.Kind
	preparedRequest *preparedRequest
	entries         child
	// denied is true if a policy forbids all entries.
	denied bool
	// allowed is true if a policy permits all entries.
	allowed bool
	// restricts is true if a policy with a row filter or a mask can apply to all entries.
	restricts bool
	// granted holds the sorted names of the entries that a grant allows. The grant may be on the entry itself, or on an object below the entry.
	granted []string
	// byName are the policies whose conditions depend on the entry's name.
	byName []policyNames
	// heads holds, for each policy set, the entry names that appear in a policy's head: the (principal, action, resource) clause.
	heads [2][]string
	asked policyList // reused by Allows for the policies that the library evaluates
	// Labels returns the labels of an entry. It is required if Sets.UseLabels.
	Labels func(name string) *state.Labels
}

// policyNames is a policy and the names that it applies to.
type policyNames struct {
	*policy
	nameSet
}

// Filter returns a filter for listing the children of r.Resource that have the given kind. r.Resource is a namespace,
// or a warehouse when top-level namespaces are listed.
func (s Sets) Filter(r authz.Request, kind authz.Kind) *Filter {
	place := r.Resource
	entry := authz.Resource{Kind: kind, Warehouse: place.Warehouse, Namespace: place.Namespace, Name: "?"}
	if kind == authz.KindNamespace {
		entry.Namespace, entry.Name = append(slices.Clip(place.Namespace), "?"), ""
	}
	q, err := s.prepareRequest(&r, entry)
	if err != nil {
		return &Filter{denied: true}
	}
	q.addContext()
	f := &Filter{sets: s, kind: kind, preparedRequest: q, entries: child{kind: q.request.Resource.Type}}
	f.entries.parent, _ = cutID(string(q.request.Resource.ID))
	var alike policyList
	listed := listing{entries: f.entries, env: eval.Env{
		Entities: &q.entities, Principal: q.request.Principal, Action: q.request.Action,
		Resource: q.request.Resource, Context: q.request.Context,
	}}
	for _, p := range q.candidates(parentOf(q.request.Resource)) {
		if !p.ofResource {
			alike = append(alike, p)
			f.restricts = f.restricts || p.restriction != nil
			continue
		}
		names := listed.names(eval.PolicyToNode(p.syntaxTree()).AsIsNode())
		switch {
		case p.Forbid && !names.exact:
			names = unknownNames // the policy may fail to evaluate for any name, and a failed forbid policy denies
		case p.Forbid && names.match == nil:
			f.denied = true
		}
		f.byName = append(f.byName, policyNames{p, names})
	}
	d := q.decide(alike)
	f.allowed = d.Allowed
	f.denied = f.denied || !d.Allowed && len(d.Policies) > 0
	if !f.allowed && !f.denied {
		f.allowed = s.grantedAll(q, place)
	}
	if !f.allowed && !f.denied {
		f.granted = s.grantedNames(q, place, kind)
	}
	for i, set := range q.sets {
		if set != nil {
			f.heads[i] = set.index.children[f.entries]
		}
	}
	return f
}

// Allows reports whether the caller may see the entry with this name.
func (f *Filter) Allows(name string) bool {
	if allowed := f.allowsName(name); !allowed || state.DbtModel(name) == "" || f.kind == authz.KindNamespace {
		return allowed
	}
	r := *f.preparedRequest.asked
	r.Resource.Kind, r.Resource.Name = f.kind, name
	if f.Labels != nil {
		r.Resource.Labels, r.Resource.ModelLabels = f.Labels(name), f.Labels(state.DbtModel(name))
	}
	return f.sets.forbidLikeModel(Result{Allowed: true}, &r).Allowed
}

func (f *Filter) allowsName(name string) bool {
	if f.denied {
		return false
	}
	_, granted := slices.BinarySearch(f.granted, name)
	allowed := f.allowed || granted
	f.asked = f.asked[:0]
	for _, p := range f.byName {
		switch {
		case !p.has(name):
		case !p.exact:
			f.asked = append(f.asked, p.policy)
		case p.Forbid:
			return false
		default:
			allowed = true
		}
	}
	q := f.preparedRequest
	var uid types.EntityUID
	for i, names := range f.heads {
		if _, named := slices.BinarySearch(names, name); named {
			uid = f.entries.entry(name)
			f.asked = q.sets[i].index.candidates(f.asked, q.lines[i], []uint32{q.sets[i].index.resources[uid]}, q.action)
		}
	}
	if len(f.asked) == 0 {
		return allowed
	}
	if uid.Type == "" {
		uid = f.entries.entry(name)
	}
	q.entities.setResource(uid)
	if f.Labels != nil {
		q.entities.labels = f.Labels(name)
	}
	q.request.Resource = uid
	d := q.decide(f.asked)
	return d.Allowed || allowed && len(d.Policies) == 0
}

// AllowsAll returns true only if all entries are allowed without restrictions. It returns false if any policy for the action puts a row
// filter or a mask on any entry.
func (f *Filter) AllowsAll() bool {
	limits := func(p policyNames) bool { return p.Forbid || p.restriction != nil }
	hasExceptions := len(f.heads[0])+len(f.heads[1]) > 0 || slices.ContainsFunc(f.byName, limits)
	return f.allowed && !f.denied && !f.restricts && !hasExceptions
}

// entry returns the entity of a name.
func (c child) entry(name string) types.EntityUID {
	return types.NewEntityUID(c.kind, types.String(c.parent+"/"+EscapeName(name)))
}

// Ranges returns ranges that contain all names that the filter can allow, in byte order and without overlap. A listing reads no
// entry outside these ranges.
func (f *Filter) Ranges() []state.NameRange {
	switch {
	case f.denied:
		return nil
	case f.allowed:
		return everyName
	}
	var out []state.NameRange
	for _, p := range f.byName {
		if !p.Forbid {
			out = append(out, p.ranges...)
		}
	}
	for _, names := range append(f.heads[:], f.granted) {
		for _, name := range names {
			out = append(out, state.OneName(name))
		}
	}
	return mergeRanges(out)
}
