package policy

import (
	"iter"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Access has the permissions of a holder on a resource, and their origins.
type Access struct {
	Holder grant.Holder
	// Level is the highest level with at least one allowed action, or "" if no action is allowed.
	Level authz.Level
	// Denied lists the tested actions that are denied although they belong to Level or a lower level.
	Denied []authz.Action
	// Restricted is true if policies, masks or filters hide rows or columns.
	Restricted bool
	// Rules describes the masks and filters that restrict the holder. Each mask or filter names a column, and applies only to the tables and
	// views that have that column.
	Rules []string
	// Ended is true if the holder is a key that is no longer valid.
	Ended bool
	// Grants are the grants given to the holder itself. They exclude the grants of its groups.
	Grants []grant.Grant
	// Groups is set for an API key. It lists the key's groups that have permissions or grants on the resource.
	Groups []string
	// Policies lists the policies that permit the access. It also lists the policies that forbid an action of Level, or an action that one of
	// the holder's grants would allow.
	Policies []cedar.Ref
}

// test is a sample request that checks one action of a level.
type test struct {
	level  authz.Level
	action authz.Action
	on     authz.Resource
}

// testsOn returns the sample requests that determine the access level on a resource, lowest level first. For a warehouse or a
// namespace, the requests refer to a hypothetical table inside. No request loads a namespace, because any grant below a namespace
// already allows that.
func testsOn(r authz.Resource) []test {
	const anyName = "*"
	load, write := authz.ActionLoadTable, []authz.Action{authz.ActionCommitTable, authz.ActionRenameTable, authz.ActionDropTable}
	if r.Kind == authz.KindView {
		load, write = authz.ActionLoadView, []authz.Action{authz.ActionReplaceView, authz.ActionRenameView, authz.ActionDropView}
	}
	entry := r
	if r.Name == "" {
		entry.Kind, entry.Name, entry.Labels = authz.KindTable, anyName, &state.Labels{}
	}
	if len(r.Namespace) == 0 {
		entry.Namespace = []string{anyName}
	}
	tests := []test{{authz.LevelRead, load, entry}}
	if r.Name == "" {
		tests = append(tests, test{authz.LevelWrite, authz.ActionCreateTable, authz.Resource{Kind: authz.KindNamespace, Warehouse: r.Warehouse, Namespace: entry.Namespace}})
	}
	for _, action := range write {
		tests = append(tests, test{authz.LevelWrite, action, entry})
	}
	return append(tests, test{authz.LevelOwn, authz.ActionManageLabels, entry}, test{authz.LevelOwn, authz.ActionManageGrants, r})
}

// accessScan decides about the permissions of many holders on one resource.
type accessScan struct {
	AccessQuery
	sets   cedar.Sets
	grants grantsOver
	tests  []test
	rules  []authz.Rule
	// people is true if the members of a group may sign in at an identity provider.
	people bool
	// listedGroups caches whether a group has permissions or grants.
	listedGroups map[string]bool
}

func (p *Policies) newAccessScan(v *state.View, q AccessQuery) (s *accessScan, err error) {
	if _, err := q.Resource.ReadLabels(v); err != nil {
		return nil, ledger.Unreadable(err)
	}
	s = &accessScan{AccessQuery: q, tests: testsOn(q.Resource), people: len(p.opts.Issuers) > 0, listedGroups: map[string]bool{}}
	if s.grants, err = grant.Over(v, q.Resource, q.SeesGrantsOf); err != nil {
		return nil, err
	}
	if q.Applies != nil {
		if s.rules, _, err = authz.RulesOver(v, q.Resource); err != nil {
			return nil, ledger.Unreadable(err)
		}
		s.rules = slices.DeleteFunc(s.rules, func(r authz.Rule) bool { return !q.Applies(r) })
	}
	if s.sets.Grants = s.grants; !q.SeesPolicies {
		return s, nil
	}
	if s.sets.Cluster, _, err = inForce(v, ""); err != nil {
		return nil, err
	}
	s.sets.Warehouse, _, err = inForce(v, q.Resource.Warehouse)
	return s, err
}

// accessOf returns the permissions of a holder, and reports whether the holder belongs in the AccessList.
func (s *accessScan) accessOf(c *candidate) (Access, bool) {
	// If c.key is nil, the API key is either no longer valid or hidden from the caller. So conclude that the key has ended only if the caller
	// sees all keys. A caller with a tenant sees only that tenant's keys.
	if c.ended || c.Kind == grant.KindKey && c.key == nil && s.SeesKeys && s.Principal.Tenant == "" {
		return Access{Holder: c.Holder, Ended: true, Grants: s.grants[c.stored]}, len(s.grants[c.stored]) > 0
	}
	a, listed := s.decide(s.principalOf(c))
	if !listed {
		return a, false
	}
	a.Holder, a.Grants = c.Holder, s.grants[c.stored]
	if c.hiddenKey != nil { // its groups decide about masks and filters, even if the caller can't see them
		actual, _ := s.decide(identity.PrincipalOf(c.hiddenKey))
		a.Restricted, a.Rules = actual.Restricted, actual.Rules
	}
	for _, group := range c.key.GetGroups() {
		if _, known := s.listedGroups[group]; !known {
			_, s.listedGroups[group] = s.decide(s.principalOf(&candidate{Holder: grant.Holder{Kind: grant.KindGroup, ID: group}}))
		}
		if s.listedGroups[group] {
			a.Groups = append(a.Groups, group)
		}
	}
	return a, true
}

// principalOf returns a principal with which to test a holder's access. Group memberships are known for API keys, but
// not for users.
func (s *accessScan) principalOf(c *candidate) authz.Principal {
	p := authz.Principal{ID: c.ID, Name: c.KeyName, Tenant: c.key.GetTenant(), Groups: c.key.GetGroups(), AuthMethod: authz.AuthKey, Type: authz.TypeService}
	if c.Kind == grant.KindGroup {
		p.ID, p.Groups = "", []string{c.ID}
	}
	switch {
	case strings.HasPrefix(p.ID, "cert:email:"):
		p.AuthMethod, p.Type = authz.AuthCertificate, authz.TypeUser
	case strings.HasPrefix(p.ID, "cert:"):
		p.AuthMethod = authz.AuthCertificate
	case strings.HasPrefix(p.ID, authz.TrinoPrefix):
		p.AuthMethod, p.Type = authz.AuthTrino, authz.TypeUser
	case c.Kind == grant.KindUser, c.Kind == grant.KindGroup && s.people:
		p.AuthMethod, p.Type = authz.AuthOIDC, authz.TypeUser
	}
	return p
}

// decide evaluates the scan's sample requests for p and returns p's access. listed is true if p has a permission or a
// grant.
func (s *accessScan) decide(p authz.Principal) (a Access, listed bool) {
	decisions := make([]cedar.Result, len(s.tests))
	for i, t := range s.tests {
		if decisions[i] = s.sets.Decide(authz.Request{Principal: p, Action: t.action, Resource: t.on, Context: s.Context}); decisions[i].Allowed {
			a.Level = t.level
		}
	}
	a.Restricted = a.Level != "" && slices.ContainsFunc(s.rules, func(r authz.Rule) bool { return r.Reaches(&p) })
	highest := a.Level.Rank()
	for g := range s.grants.Over(&p, s.Resource) {
		highest = max(highest, g.Level.Rank())
	}
	for i, t := range s.tests {
		d := &decisions[i]
		if !d.Allowed && t.level.Rank() <= a.Level.Rank() {
			a.Denied = append(a.Denied, t.action)
		}
		for _, ref := range d.Policies {
			if !ref.Grant && t.level.Rank() <= highest && !slices.Contains(a.Policies, ref) {
				a.Policies = append(a.Policies, ref)
			}
		}
		a.Restricted = a.Restricted || len(d.Restrictions) > 0
	}
	for _, rule := range s.rules {
		if a.Level != "" && rule.Reaches(&p) {
			a.Rules = append(a.Rules, rule.String()+possibleExemption(rule, &p))
		}
	}
	return a, highest >= 0
}

// possibleExemption returns a suffix such as " (unless in group:hr)" if p is a user and the rule exempts some groups. A user's
// groups are unknown here, so the user might be exempt. In all other cases it returns "".
func possibleExemption(rule authz.Rule, p *authz.Principal) string {
	groups := slices.DeleteFunc(slices.Clone(rule.GetExcept()), func(holder string) bool { return !strings.HasPrefix(holder, authz.HolderGroup) })
	if len(groups) == 0 || p.ID == "" || p.AuthMethod == authz.AuthKey {
		return ""
	}
	return " (unless in " + strings.Join(groups, " or ") + ")"
}

// grantsOver maps each holder to its grants on the scanned resource and its ancestors. The same grants apply to every
// sample request of the accessScan.
type grantsOver map[string][]grant.Grant

// Over implements cedar.Grants.
func (all grantsOver) Over(p *authz.Principal, _ authz.Resource) iter.Seq[authz.Grant] {
	return func(yield func(authz.Grant) bool) {
		for _, holder := range p.Holders() {
			for _, g := range all[holder] {
				// A principal without an id stands for the members of a group in all tenants.
				one := authz.Grant{Level: g.Level, Holder: holder, On: g.On.Resource, Tenant: g.Tenant}
				if (p.ID == "" || one.Reaches(p)) && !yield(one) {
					return
				}
			}
		}
	}
}

// OnEntries implements cedar.Grants. It returns nothing, because a grant below the resource gives no level on it.
func (grantsOver) OnEntries(*authz.Principal, authz.Resource) iter.Seq[authz.Grant] {
	return slices.Values([]authz.Grant{})
}

// InChildren implements cedar.Grants. It returns nothing, because a grant below the resource gives no level on it.
func (grantsOver) InChildren(*authz.Principal, authz.Resource) iter.Seq[authz.Grant] {
	return slices.Values([]authz.Grant{})
}
