package cedar

import (
	"reflect"
	"slices"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
	"github.com/cedar-policy/cedar-go/x/exp/eval"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	schema "github.com/floeberg/floeberg/internal/iceberg/types"
)

// limit is a policy that can forbid or restrict reading one table or view.
type limit struct {
	*policy
	// residual is the policy with the resource filled in, so it says only whom it limits, and in which context.
	residual *ast.Policy
	labels   *state.Labels
}

func (l limit) sameAs(other limit) bool {
	parts := func(l limit) []any {
		all := []any{l.Forbid, l.residual.Principal, l.residual.Conditions}
		if l.Forbid {
			return all
		}
		filter, masks := restrictingAnnotations(l.residual)
		return append(all, filter, masks)
	}
	return reflect.DeepEqual(parts(l), parts(other))
}

// limits returns the limits of a table or view. dbt's temporary names also have those of their model.
func (s Sets) limits(on authz.Resource) (all []limit) {
	names := []authz.Resource{on}
	if model, isTemporary := on.Model(); isTemporary {
		names = []authz.Resource{model, on} // The model has the labels of both.
	}
	for _, on := range names {
		asTable := on // A view has the masks and filters that a table of its name would have.
		asTable.Kind = authz.KindTable
		all = append(all, s.limitsWhere(on, func(p *policy) bool { return p.Forbid })...)
		all = append(all, s.limitsWhere(asTable, func(p *policy) bool { return p.restriction != nil && p.restriction.Resolve(on.Labels).Restricts() })...)
	}
	return all
}

func (s Sets) limitsWhere(on authz.Resource, wanted func(*policy) bool) (found []limit) {
	if !slices.ContainsFunc([]*Set{s.Cluster, s.Warehouse}, func(set *Set) bool { return set != nil && slices.ContainsFunc(set.policies, wanted) }) {
		return nil
	}
	q, err := s.prepareRequest(&authz.Request{Action: on.Kind.LoadAction(), Resource: on}, on)
	if err != nil {
		return nil
	}
	g := q.forAnyone()
	for p := range q.possible(g, wanted) {
		if residual, applies := eval.PartialPolicy(g.env, p.syntaxTree()); applies {
			found = append(found, limit{p, residual, on.Labels})
		}
	}
	return found
}

// forAnyone returns a guess that knows only the action and the resource of the request.
func (q *preparedRequest) forAnyone() guess {
	return guess{unknown: []types.String{"principal", "context"}, env: eval.Env{
		Entities: &q.entities, Principal: eval.Variable("principal"), Action: q.request.Action, Resource: q.request.Resource, Context: eval.Variable("context"),
	}}
}

// RestrictionsByName returns the policies that can restrict a table or view of this name and these labels for some principal.
func (s Sets) RestrictionsByName(on authz.Resource) (out []Restricting) {
	for _, l := range s.limits(on) {
		if !l.Forbid && !slices.ContainsFunc(out, func(known Restricting) bool { return known.Ref == l.Ref }) {
			out = append(out, Restricting{l.Ref, l.restriction.Resolve(l.labels)})
		}
	}
	return out
}

// LiftedByRename returns the policies that forbid or restrict reading a table or view under one name, unless a policy does the same
// to the same principals under the other. viewColumns is nil for a table, and if a view's columns are unknown.
func (s Sets) LiftedByRename(from, to authz.Resource, viewColumns *schema.SchemaHistory) (lifted []Ref) {
	// A policy that exempts a model by its name does not mean to keep dbt from building it.
	if state.DbtModel(from.Name) == to.Name && slices.Equal(from.Namespace, to.Namespace) {
		return nil
	}
	after := s.limits(to)
	for _, l := range s.limits(from) {
		matters := l.Forbid || viewColumns == nil || l.restriction.UsesLabels() || l.restriction.HasColumnIn(viewColumns)
		if matters && !slices.ContainsFunc(after, l.sameAs) && !slices.Contains(lifted, l.Ref) {
			lifted = append(lifted, l.Ref)
		}
	}
	return lifted
}
