package cedar

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/fsm/state"
)

// Restricting is a policy that limits reading a table.
type Restricting struct {
	Ref
	*restriction.Restriction
}

// Restricted returns the decision's restrictions that have an effect, without the references to their policies.
func (d *Result) Restricted() restriction.Set {
	var out restriction.Set
	for _, r := range d.Restrictions {
		if r.Restricts() {
			out = append(out, r.Restriction)
		}
	}
	return out
}

// addRestriction adds a policy's restriction to d, even if other policies permit unrestricted access. Callers also pass a policy
// whose evaluation has failed, because that policy might have applied.
func (d *Result) addRestriction(p *policy, labels *state.Labels) {
	if p.restriction != nil {
		d.Restrictions = append(d.Restrictions, Restricting{p.Ref, p.restriction.Resolve(labels)})
	}
}

// setRestriction adds a policy's restriction to d. If d already has a restriction from that policy, the new restriction replaces it.
func (d *Result) setRestriction(r Restricting) {
	i := slices.IndexFunc(d.Restrictions, func(known Restricting) bool { return known.Ref == r.Ref })
	if i < 0 {
		d.Restrictions = append(d.Restrictions, r)
		return
	}
	d.Restrictions[i] = r
}

// restrictionOf parses the restriction in a policy's annotations; nil if there is none.
func restrictionOf(tree *ast.Policy, ref Ref) *restriction.Restriction {
	filter, masks := restrictingAnnotations(tree)
	if filter == nil && masks == nil || ref.Forbid {
		return nil
	}
	r, err := restriction.Parse(filter, masks)
	if err != nil {
		// Another floeberg version accepted this restriction. This version can't parse it, and so must deny reading the table.
		r.Unreadable = err.Error()
	}
	r.Policy = ref.String()
	return &r
}

func restrictingAnnotations(tree *ast.Policy) (filter, masks *string) {
	for _, a := range tree.Annotations {
		value := string(a.Value)
		switch a.Key {
		case annotationRowFilter:
			filter = &value
		case annotationColumnMask:
			masks = &value
		}
	}
	return filter, masks
}

// checkRestriction checks the annotations that restrict reading.
func (p *policy) checkRestriction() error {
	tree := p.syntaxTree()
	filter, masks := restrictingAnnotations(tree)
	if filter == nil && masks == nil {
		return nil
	}
	if p.Forbid {
		return fmt.Errorf("@%s and @%s are only for policies that permit", annotationRowFilter, annotationColumnMask)
	}
	if !permitsLoading(tree) {
		return fmt.Errorf("@%s and @%s only work on policies that can permit %s", annotationRowFilter, annotationColumnMask, authz.ActionLoadTable)
	}
	if p.restriction.Unreadable != "" {
		return fmt.Errorf("%s", p.restriction.Unreadable)
	}
	return nil
}

// permitsLoading reports whether a policy can apply to loading a table.
func permitsLoading(tree *ast.Policy) bool {
	set := actionsOf(tree.Action)
	if !set.has(vocab().numbers[authz.ActionLoadTable]) {
		return false
	}
	narrowed := *tree
	narrowed.Action = ast.ScopeTypeEq{Entity: loadTable()}
	for _, text := range validatePolicy(&narrowed) {
		if strings.Contains(text, noApplicableAction) {
			return false
		}
	}
	return true
}

func loadTable() types.EntityUID { return actionUID(authz.ActionLoadTable) }

// Restricting returns the policies that limit reading tables.
func (s *Set) Restricting() []Ref {
	var out []Ref
	for _, p := range s.policies {
		if p.restriction != nil {
			out = append(out, p.Ref)
		}
	}
	return out
}

// Restrict adds to the decision d the masks and row filters that are stored in v. It does so only if d allows loading a table or view. It
// returns the keys and revisions of the records that it has read.
func (s Sets) Restrict(d *Result, v *state.View, r authz.Request) ([]authz.KeyRevision, error) {
	if loads := r.Action == authz.ActionLoadTable || r.Action == authz.ActionLoadView; !loads || !d.Allowed {
		return nil, nil
	}
	if r.Action == authz.ActionLoadView {
		s.restrictLike(d, r, r.Resource) // Otherwise a view that runs as its owner would show the columns in clear.
	}
	if model, isTemporary := r.Resource.Model(); isTemporary {
		s.restrictLike(d, r, model)
	}
	rules, read, err := authz.RulesOver(v, r.Resource)
	for _, rule := range rules {
		if rule.Reaches(&r.Principal) {
			d.Restrictions = append(d.Restrictions, Restricting{Ref{Scope: rule.On.Warehouse, Policy: rule.String(), Rule: true}, rule.Restriction()})
		}
	}
	if strings.HasSuffix(r.Resource.Name, state.DbtBuildSuffix) {
		for i, one := range d.Restrictions {
			d.Restrictions[i].Restriction = one.ForStaging()
		}
	}
	return read, err
}

// restrictLike adds to d the restrictions that policies would put on a hypothetical table. The hypothetical table has the name and the labels
// of the parameter "like". If the request loads a view, a restriction applies only if the view has the restricted columns.
func (s Sets) restrictLike(d *Result, r authz.Request, like authz.Resource) {
	isView, ownLabels := r.Action == authz.ActionLoadView, r.Resource.Labels
	like.Kind = authz.KindTable
	r.Action, r.Resource = authz.ActionLoadTable, like
	for _, r.Context.Access = range []authz.Access{authz.AccessNone, authz.AccessRead} {
		q, err := s.prepareRequest(&r, r.Resource)
		if err != nil {
			return
		}
		for _, p := range q.candidates(q.request.Resource) {
			if p.restriction == nil {
				continue
			}
			one := q.decide(policyList{p})
			d.Contextual = d.Contextual || one.Contextual
			if one.Allowed || len(one.Failures) > 0 {
				added := *p.restriction.Resolve(ownLabels, like.Labels)
				added.IfPresent = (isView || added.IfPresent) && added.Unreadable == ""
				d.setRestriction(Restricting{p.Ref, &added})
			}
		}
	}
}
