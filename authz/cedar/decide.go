package cedar

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"net/netip"
	"slices"

	cedargo "github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"

	"github.com/floeberg/floeberg/authz"
)

// Ref identifies a policy.
type Ref struct {
	// Scope is the policy's set: the name of a warehouse, or "" for the cluster.
	Scope string
	// Policy is the policy's @id, or "policy-N" for the N-th of its set.
	Policy string
	// Line is the first line of the policy in the set's text.
	Line int
	// Forbid is true for a policy that forbids, and false for one that permits.
	Forbid bool
	// Grant is true for a grant. Policy then describes it, and Line is 0.
	Grant bool
	// Rule is true for a mask or a filter. Policy then describes it, and Line is 0.
	Rule bool
}

// String returns the reference in the form that messages use.
func (r Ref) String() string {
	if r.Grant || r.Rule {
		return r.Policy
	}
	if r.Scope == "" {
		return "cluster/" + r.Policy
	}
	return "warehouse/" + r.Scope + "/" + r.Policy
}

func (r Ref) compare(other Ref) int {
	return cmp.Or(cmp.Compare(r.Scope, other.Scope), cmp.Compare(r.Line, other.Line), cmp.Compare(r.Policy, other.Policy))
}

// Failure is a policy that could not be evaluated. A failing forbid policy denies the request. A failing permit policy is ignored.
type Failure struct {
	Ref
	Message string
}

// Result is the result of evaluating policies for a request.
type Result struct {
	Allowed bool
	// Policies lists the policies that decided the request. For a denial, it lists the forbid policies that apply. It is empty if
	// the request was denied only because no policy permits it.
	Policies []Ref
	Failures []Failure
	// Restrictions limit reading the loaded table, in the order of the policies.
	Restrictions []Restricting
	// Contextual is true if the decision could be different with another request context, such as another time or source address.
	Contextual bool
	// Grants holds the record key and revision of each grant in Policies.
	Grants []authz.KeyRevision
}

// Sets are the policy sets that decide about a request. A forbid policy in either set overrides the permits in both.
type Sets struct {
	Cluster *Set
	// Warehouse is nil if the request concerns no warehouse, or if the warehouse has no policies of its own.
	Warehouse *Set
	// Grants can permit a request in addition to the policy sets. The field may be nil.
	Grants Grants
}

// UseLabels reports whether a policy depends on the labels of tables, views or columns.
func (s Sets) UseLabels() bool {
	return s.Cluster != nil && s.Cluster.labels || s.Warehouse != nil && s.Warehouse.labels
}

// ErrMalformed is returned when the action is unknown or the resource lacks a name.
var ErrMalformed = errors.New("cedar: unknown action or resource without a name")

// preparedRequest is a request converted to the Cedar library's types, with the keys for looking it up in each policy
// set's index.
type preparedRequest struct {
	asked    *authz.Request
	request  types.Request // its Context is unset until addContext is called
	entities entities
	action   int
	lines    [2][]uint32
	sets     [2]*Set
}

// Decide decides about a request. It denies unknown actions and resources without a name.
func (s Sets) Decide(r authz.Request) Result {
	q, err := s.prepareRequest(&r, r.Resource)
	if err != nil {
		return Result{}
	}
	return s.forbidLikeModel(s.decideWithGrants(q, q.candidates(q.request.Resource), r.Resource), &r)
}

// forbidLikeModel extends the forbid policies on a dbt model to the temporary tables and views that dbt creates for the model. These temporary
// objects contain the same rows as the model. If a policy forbids only changes, it is not extended, because dbt must be able to drop the
// temporary objects.
func (s Sets) forbidLikeModel(d Result, r *authz.Request) Result {
	model, isTemporary := r.Resource.Model()
	if !isTemporary {
		return d
	}
	d = s.forbidLike(d, r, model)
	if r.Action == authz.ActionLoadView { // dbt stages the rows of an incremental table in a view.
		asTable := *r
		asTable.Action, model.Kind = authz.ActionLoadTable, authz.KindTable
		d = s.forbidLike(d, &asTable, model)
	}
	return d
}

func (s Sets) forbidLike(d Result, r *authz.Request, model authz.Resource) Result {
	if !d.Allowed {
		return d
	}
	q, err := s.prepareRequest(r, model)
	if err != nil {
		return Result{}
	}
	reads, load := r.Action.Class() == authz.ClassRead, vocab().numbers[model.Kind.LoadAction()]
	denial := q.decide(slices.DeleteFunc(q.candidates(q.request.Resource), func(p *policy) bool { return !p.Forbid || !reads && !p.actions.has(load) }))
	if len(denial.Policies) > 0 {
		return denial
	}
	d.Contextual = d.Contextual || denial.Contextual
	return d
}

// prepareRequest converts a request about a resource to the library's form.
func (s Sets) prepareRequest(r *authz.Request, resource authz.Resource) (*preparedRequest, error) {
	n, ok := vocab().numbers[r.Action]
	if !ok || !hasNames(resource) {
		return nil, ErrMalformed
	}
	q := &preparedRequest{
		asked:  r,
		action: n,
		request: types.Request{
			Principal: types.NewEntityUID(typeUser, types.String(r.Principal.ID)),
			Action:    actionUID(r.Action),
			Resource:  resourceUID(resource),
		},
	}
	q.entities = entities{principal: &r.Principal, user: q.request.Principal, resource: q.request.Resource, labels: resource.Labels}
	q.sets[0] = s.Cluster
	if s.Warehouse != nil && s.Warehouse.scope == resource.Warehouse && warehouseDecides(r.Action, resource) {
		q.sets[1] = s.Warehouse
	}
	for i, set := range q.sets {
		if set != nil {
			q.lines[i] = set.index.lines(nil, &r.Principal)
		}
	}
	return q, nil
}

// hasNames reports whether a resource has all names that its kind needs.
func hasNames(r authz.Resource) bool {
	switch r.Kind {
	case authz.KindCluster, authz.KindPolicySet:
		return true
	case authz.KindWarehouse:
		return r.Warehouse != ""
	case authz.KindNamespace:
		return r.Warehouse != "" && len(r.Namespace) > 0
	case authz.KindTable, authz.KindView:
		return r.Warehouse != "" && len(r.Namespace) > 0 && r.Name != ""
	}
	return false
}

// warehouseDecides reports whether a warehouse's own policies and grants apply to a request. They apply to the contents of the warehouse.
// They don't apply to the warehouse's settings, such as the location of its files, or to changes of the warehouse's policies. Only the
// cluster's policies govern those requests. Otherwise the author of a warehouse's policies could reach the files of other warehouses, or
// lock everybody out permanently.
func warehouseDecides(a authz.Action, r authz.Resource) bool {
	switch r.Kind {
	case authz.KindNamespace, authz.KindTable, authz.KindView:
		return true
	case authz.KindWarehouse:
		return a.Class() != authz.ClassManage
	}
	return false
}

func contextRecord(r *authz.Request) types.Record {
	referring := make([]types.Value, len(r.Context.ReferencedBy))
	for i, view := range r.Context.ReferencedBy {
		referring[i] = resourceUID(view)
	}
	m := types.RecordMap{
		"time":           types.NewDatetime(r.Context.Time),
		"authentication": types.String(cmp.Or(r.Principal.AuthMethod, authz.AuthNone)),
		"access":         types.String(cmp.Or(r.Context.Access, authz.AccessNone)),
		"referenced_by":  types.NewSet(referring...),
	}
	if addr := r.Context.Source.Unmap().WithZone(""); addr.IsValid() {
		// If the address is unknown, the attribute is missing. A policy that uses the attribute fails, and a failing policy gives
		// no permission.
		m["source_ip"] = types.IPAddr(netip.PrefixFrom(addr, addr.BitLen()))
	}
	return types.NewRecord(m)
}

// addContext adds the Cedar context to the request. The context is built only on demand, because few policies use it, and
// building it costs as much as evaluating the policies.
func (q *preparedRequest) addContext() {
	if q.request.Context.Len() == 0 {
		q.request.Context = contextRecord(q.asked)
	}
}

// candidates returns the policies whose (principal, action, resource) clause can match a resource.
func (q *preparedRequest) candidates(resource types.EntityUID) []*policy {
	var out []*policy
	var columns [32]uint32
	for i, set := range q.sets {
		if set != nil {
			out = set.index.candidates(out, q.lines[i], set.index.columns(columns[:0], resource), q.action)
		}
	}
	return out
}

// policyList is a list of policies in the form that the library reads.
type policyList []*policy

// All implements cedargo.PolicyIterator.
func (s policyList) All() iter.Seq2[cedargo.PolicyID, *cedargo.Policy] {
	return func(yield func(cedargo.PolicyID, *cedargo.Policy) bool) {
		for _, p := range s {
			if !yield(p.key, p.compiled) {
				return
			}
		}
	}
}

func (s policyList) byKey(key types.PolicyID) *policy {
	for _, p := range s {
		if p.key == key {
			return p
		}
	}
	panic(fmt.Sprintf("the Cedar library returned policy %q, which it was not given", key)) // a bug in the library
}

// decide evaluates the given policies. If a forbid policy fails to evaluate, decide denies the request, although the Cedar library would
// ignore that policy.
func (q *preparedRequest) decide(of policyList) Result {
	contextual := slices.ContainsFunc(of, func(p *policy) bool { return p.ofContext })
	if contextual {
		q.addContext()
	}
	allow, why := cedargo.Authorize(of, &q.entities, q.request)
	d := Result{Allowed: bool(allow), Contextual: contextual}
	for _, reason := range why.Reasons {
		p := of.byKey(reason.PolicyID)
		d.Policies = append(d.Policies, p.Ref)
		if p.grant != nil {
			d.Grants = append(d.Grants, *p.grant)
		}
		d.addRestriction(p, q.entities.labels)
	}
	for _, failed := range why.Errors {
		p := of.byKey(failed.PolicyID)
		f := Failure{Ref: p.Ref, Message: failed.Message}
		d.Failures = append(d.Failures, f)
		d.addRestriction(p, q.entities.labels)
		if !f.Forbid {
			continue
		}
		if d.Allowed {
			d.Allowed, d.Policies = false, nil
		}
		d.Policies = append(d.Policies, f.Ref)
	}
	slices.SortFunc(d.Policies, Ref.compare)
	slices.SortFunc(d.Failures, func(a, b Failure) int { return a.compare(b.Ref) })
	if !d.Allowed || q.request.Action != loadTable() {
		d.Restrictions = nil
	}
	slices.SortFunc(d.Restrictions, func(a, b Restricting) int { return a.compare(b.Ref) })
	return d
}
