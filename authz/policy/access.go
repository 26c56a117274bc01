package policy

import (
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxAccesses is the default and the largest size of a page.
const maxAccesses = 1000

// AccessQuery asks for the holders with permissions on a resource. The result depends only on the records that the
// caller may see.
type AccessQuery struct {
	// Request has the caller, the resource, and the context for all decisions.
	authz.Request
	// Name selects the holders whose name contains this text, ignoring case.
	Name string
	// SeesGrantsOf reports whether the caller may see a holder's grants for a tenant. The tenant is "" for grants that are not
	// limited to a tenant.
	SeesGrantsOf func(holder, tenant string) bool
	// If SeesKeys is set, the result includes API keys and their groups. If SeesPolicies is set, policies are evaluated in addition to grants.
	SeesKeys, SeesPolicies bool
	// Applies reports whether a mask or filter on or above the resource affects the resource. If it is nil, masks and
	// filters are ignored.
	Applies func(authz.Rule) bool
}

// AccessList is a page of holders. Groups come first, then users, then keys, each sorted by name.
type AccessList struct {
	Accesses []Access
	// Everyone is the access of a principal without groups and grants; nil if it has none.
	Everyone *Access
	// Permits lists the policies that can let some principal read the resource. It includes policies that match by
	// tenant, attributes or context.
	Permits []cedar.Ref
	Next    string // "" on the last page
	Index   uint64
}

// candidate is a holder that may have permissions.
type candidate struct {
	grant.Holder
	// stored is the holder's name in grant records, and position is its sort key in the list.
	stored, position string
	// key is the holder's valid API key. It is nil if there is no such key, or if the caller may not see the key.
	key *state.APIKey
	// hiddenKey is set instead of key if the caller may see the holder's grants, but not the key itself.
	hiddenKey *state.APIKey
	// ended is true if the holder has a grant, but is an API key that is no longer valid.
	ended bool
	// onlyInPolicies is true if a policy names the holder, but no grant or API key does.
	onlyInPolicies bool
}

// Access returns a page of the holders that have permissions on a resource. A holder with a grant is listed even if a policy overrides that
// grant.
func (p *Policies) Access(ctx context.Context, read ledger.Read, q AccessQuery, page ledger.Page) (*AccessList, error) {
	after, err := base64.RawURLEncoding.DecodeString(page.Token)
	if err != nil {
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid page token: it does not belong to this listing; start again without a token")
	}
	v, err := p.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	now := max(p.ledger.NowMs(), v.TimeMs)
	q.Context.Time = state.Time(now)
	s, err := p.newAccessScan(v, q)
	if err != nil {
		return nil, err
	}
	all, err := s.candidates(v, now)
	if err != nil {
		return nil, err
	}
	out, last, name := &AccessList{Index: v.Index}, "", strings.ToLower(q.Name)
	out.Permits = s.sets.PossiblePermits(s.tests[0].action, s.tests[0].on)
	anybody := s.principalOf(&candidate{Holder: grant.Holder{Kind: grant.KindGroup}})
	anybody.Groups = nil
	if everyone, listed := s.decide(anybody); listed {
		out.Everyone = &everyone
	}
	for _, c := range all {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if c.position <= string(after) || !strings.Contains(strings.ToLower(c.String()), name) {
			continue
		}
		one, listed := s.accessOf(c)
		// Omit a holder that appears only in policies and has the same access as everyone. Otherwise a policy that permits everyone
		// would put all such holders on the list, and so reveal the names in unrelated policies.
		asEveryone := out.Everyone != nil && one.Level == out.Everyone.Level && slices.Equal(one.Policies, out.Everyone.Policies)
		if !listed || (c.onlyInPolicies && asEveryone) {
			continue
		}
		if len(out.Accesses) == min(cmp.Or(page.Size, maxAccesses), maxAccesses) {
			out.Next = base64.RawURLEncoding.EncodeToString([]byte(last))
			break
		}
		out.Accesses, last = append(out.Accesses, one), c.position
	}
	return out, nil
}

// candidates returns every holder that appears in a grant, a policy or an API key. The holders are sorted as in AccessList.
func (s *accessScan) candidates(v *state.View, nowMs uint64) ([]*candidate, error) {
	found := map[string]*candidate{}
	add := func(stored string) *candidate {
		if found[stored] == nil {
			kind, id, _ := strings.Cut(stored, ":")
			if kind == grant.KindUser && authn.IsKeyID(id) {
				kind = grant.KindKey
			}
			found[stored] = &candidate{Holder: grant.Holder{Kind: kind, ID: id}, stored: stored}
		}
		return found[stored]
	}
	valid, err := identity.ValidPrincipals(v, nowMs)
	if err != nil {
		return nil, err
	}
	for stored, grants := range s.grants {
		if len(grants) > 0 {
			c, holder := add(stored), grants[0].Holder
			c.Holder, c.ended = holder, holder.Kind == grant.KindKey && !valid[holder.ID]
		}
	}
	keys, err := identity.VisibleKeys(v, s.Principal)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(key *state.APIKey) bool { return !identity.IsValid(key, nowMs) })
	if s.SeesKeys {
		for _, key := range keys {
			c := add(authz.HolderUser + key.PrincipalID())
			c.Holder, c.key = grant.Holder{Kind: grant.KindKey, ID: key.PrincipalID(), KeyName: key.GetName()}, key
			for _, group := range key.GetGroups() {
				add(authz.HolderGroup + group)
			}
		}
	}
	for _, stored := range s.namedByPolicies() {
		if found[stored] == nil {
			add(stored).onlyInPolicies = true
		}
	}
	for _, key := range keys {
		if c := found[authz.HolderUser+key.PrincipalID()]; c != nil && c.key == nil {
			c.hiddenKey = key
		}
	}
	order := map[string]string{grant.KindGroup: "1", grant.KindUser: "2", grant.KindKey: "3"}
	for _, c := range found {
		c.position = order[c.Kind] + strings.ToLower(cmp.Or(c.KeyName, c.ID)) + "\x00" + c.ID
	}
	return slices.SortedFunc(maps.Values(found), func(a, b *candidate) int { return strings.Compare(a.position, b.position) }), nil
}

// namedByPolicies returns the holders that the policies name, or nil if the caller may not see policies.
func (s *accessScan) namedByPolicies() []string {
	if !s.SeesPolicies {
		return nil
	}
	return append(s.sets.Cluster.Holders(), s.sets.Warehouse.Holders()...)
}
