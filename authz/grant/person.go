package grant

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/ledger"
)

// nameID returns the id that consists of a person's issuer and verified name. It returns "" if the person has no verified name.
func nameID(p *state.Person) string {
	return (&authz.Principal{ID: p.GetId(), VerifiedName: p.GetVerifiedName()}).NameID()
}

// atProvider splits h.ID into an issuer and a subject or name. The result ok is false unless h is a user of an identity provider.
func (h Holder) atProvider() (issuer, name string, ok bool) {
	if issuer, name, ok = authz.SplitID(h.ID, authz.NamePrefix); !ok {
		issuer, name, ok = authz.SplitID(h.ID, authz.SubjectPrefix)
	}
	return issuer, name, ok && h.Kind == KindUser
}

// people returns the known users whose principal id or name id equals id, or all users if id is "". If the caller has a tenant,
// the users of other tenants are omitted.
func people(v *state.View, by authz.Principal, id string) (out []*state.Person, err error) {
	for e, err := range state.All[state.Person](v, state.SpaceRange(state.SpacePerson)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if p := e.Record; by.Knows(p.GetTenant()) && (id == "" || id == p.GetId() || id == nameID(p)) {
			out = append(out, p)
		}
	}
	return out, nil
}

// personID resolves a plain name or subject to a full id. There must be exactly one identity provider.
func (g *Grants) personID(v *state.View, by authz.Principal, text string) (string, error) {
	subject, name := authz.SubjectPrefix+g.Issuers[0]+"#"+text, authz.NameID(g.Issuers[0], text)
	if !authz.IsPersonName(text, g.NameClaim) {
		return subject, nil
	}
	p, seen, err := v.Person(subject)
	if err != nil {
		return "", ledger.Unreadable(err)
	}
	if !seen || !by.Knows(p.GetTenant()) || nameID(p) == name {
		return name, nil
	}
	namesakes, err := people(v, by, name)
	if len(namesakes) > 0 {
		return "", invalidHolder("%s is the name of one user and the subject of another: write user:%s or user:%s", text, name, subject)
	}
	return subject, err
}

// Named fills in h.Name if the holder is a user. It does not reveal the name of a user who belongs to a tenant, unless h.ID already
// contains that name.
func (g *Grants) Named(v *state.View, h Holder) Holder {
	issuer, name, ok := h.atProvider()
	if !ok || !slices.Equal(g.Issuers, []string{issuer}) {
		return h
	}
	if strings.HasPrefix(h.ID, authz.NamePrefix) {
		h.Name = name
	} else if p, _, err := v.Person(h.ID); err == nil && p.GetTenant() == "" {
		h.Name = p.GetVerifiedName()
	}
	return h
}

// Display looks up a user's name in this node's local state and adds it to h; see Named. If the state is unavailable,
// it returns h unchanged.
func (g *Grants) Display(h Holder) Holder {
	if _, _, ok := h.atProvider(); !ok {
		return h
	}
	v, err := g.Ledger.Local()
	if err != nil {
		return h
	}
	defer v.Close()
	return g.Named(v, h)
}

// findAliases resolves a text to a holder. It returns that holder first, followed by the other holders that identify
// the same user.
func (g *Grants) findAliases(v *state.View, by authz.Principal, text string) ([]Holder, error) {
	h, err := g.FindHolder(v, by, text)
	if err != nil {
		return nil, err
	}
	out := []Holder{h}
	issuer, name, ok := h.atProvider()
	if !ok {
		return out, nil
	}
	var ids []string
	if authz.IsPersonName(name, g.NameClaim) {
		// Also try the name as a subject, both case-folded and as typed. A subject can be a name for two reasons: Trino users have
		// their name as their subject, and a stored grant may have a name as its subject, without a folded case.
		subject := authz.SubjectPrefix + issuer + "#"
		ids = []string{authz.NameID(issuer, name), subject + name, subject + text[len(text)-len(name):]}
	}
	seen, err := people(v, by, h.ID)
	for _, p := range seen {
		ids = append(ids, p.GetId(), nameID(p))
	}
	return g.addUsers(v, out, ids...), err
}

// addUsers appends a holder to list for each user id that is not in list yet.
func (g *Grants) addUsers(v *state.View, list []Holder, ids ...string) []Holder {
	for _, id := range ids {
		if id != "" && !slices.ContainsFunc(list, func(known Holder) bool { return known.ID == id }) {
			list = append(list, g.Named(v, Holder{Kind: KindUser, ID: id}))
		}
	}
	return list
}

// addAllNames adds to aliases the holders for a person's current and earlier names. It skips a name that now belongs to another
// user, in any tenant.
func (g *Grants) addAllNames(v *state.View, aliases []Holder, p *state.Person) ([]Holder, error) {
	all, err := people(v, authz.Principal{}, "")
	issuer, _, _ := authz.SplitID(p.GetId(), authz.SubjectPrefix)
	for _, name := range append([]string{p.GetVerifiedName()}, p.GetFormerNames()...) {
		byName, bySubject := authz.NameID(issuer, name), authz.SubjectPrefix+issuer+"#"+name
		taken := slices.ContainsFunc(all, func(other *state.Person) bool {
			return other.GetId() != p.GetId() && (nameID(other) == byName || other.GetId() == bySubject)
		})
		if name != "" && !taken {
			aliases = g.addUsers(v, aliases, byName, bySubject)
		}
	}
	return aliases, err
}

// claimsAddress reports whether the holder's name is the email address of the user p, even if the address is unverified. Both must
// have the same issuer. If p has no verified name, the display name counts too, because some providers send the address only as the
// display name.
func claimsAddress(p *state.Person, h Holder) bool {
	issuer, name, _ := h.atProvider()
	name = authz.FoldName(name)
	return strings.Contains(name, "@") && strings.HasPrefix(p.GetId(), authz.SubjectPrefix+issuer+"#") &&
		(p.GetEmail() == name || p.GetVerifiedName() == "" && authz.FoldName(p.GetDisplayName()) == name)
}

// unseenWarnings returns warnings if h is a user of an identity provider and has no recorded sign-in.
func (g *Grants) unseenWarnings(v *state.View, by authz.Principal, h Holder) ([]string, error) {
	_, name, ok := h.atProvider()
	if !ok {
		return nil, nil
	}
	all, err := people(v, by, "")
	var names []string
	for _, p := range all {
		if h.ID == p.GetId() || h.ID == nameID(p) {
			return nil, nil
		}
		// Suggest only names that are nearly equal to this name or contain it. Two email addresses are not similar just because they have the same
		// domain.
		if other := p.GetVerifiedName(); other != "" && other != name && (spelling.Distance(name, other) <= 2 || strings.Contains(other, name)) {
			names = append(names, other)
		}
	}
	if i := slices.IndexFunc(all, func(p *state.Person) bool { return slices.Contains(p.GetFormerNames(), name) }); i >= 0 {
		return []string{fmt.Sprintf("the user who had the name %s is now %s: if you mean that user, repeat this with the new name", name, all[i].GetVerifiedName())}, nil
	}
	localPart, _, _ := strings.Cut(authz.FoldName(name), "@")
	for _, p := range all {
		if p.GetVerifiedName() == "" && (claimsAddress(p, h) || authz.FoldName(p.GetDisplayName()) == localPart) {
			return []string{fmt.Sprintf("nobody has signed in with the verified name %s so far, and the identity provider has verified no name of the user %s: if you mean that user, write user:%s",
				name, p.GetDisplayName(), p.GetId())}, err
		}
	}
	kind, advice := "verified email address", "check the spelling; if the provider sends no email_verified, run floeberg config set oidc-name-claim=CLAIM"
	switch {
	case strings.HasPrefix(h.ID, authz.SubjectPrefix):
		kind, advice = "subject", "floeberg whoami shows each user's id and name"
	case g.NameClaim != "":
		kind, advice = g.NameClaim, "check the spelling"
	}
	return []string{fmt.Sprintf("nobody has signed in with the %s %s so far: %s%s", kind, name, advice, spelling.Suggest(name, names))}, err
}

// Users returns the known users that have a verified name, sorted. If the caller has a tenant, Users omits the users of other tenants.
func (g *Grants) Users(ctx context.Context, read ledger.Read, by authz.Principal) (users []Holder, index uint64, err error) {
	v, err := g.Ledger.View(ctx, read)
	if err != nil {
		return nil, 0, err
	}
	defer v.Close()
	all, err := people(v, by, "")
	for _, p := range all {
		if id := nameID(p); id != "" {
			users = append(users, g.Named(v, Holder{Kind: KindUser, ID: id}))
		}
	}
	slices.SortFunc(users, func(a, b Holder) int { return strings.Compare(a.ID, b.ID) })
	return slices.Compact(users), v.Index, err
}

// FindPerson returns the principal of a user of an identity provider, as of the last sign-in. text is a principal id, an email
// address or a holder. FindPerson returns nil for any other text.
func (g *Grants) FindPerson(ctx context.Context, read ledger.Read, by authz.Principal, text string) (*authz.Principal, error) {
	text, isHolder := strings.CutPrefix(text, authz.HolderUser)
	_, _, isID := Holder{Kind: KindUser, ID: text}.atProvider()
	isAddress := !isHolder && strings.Contains(text, "@") && !strings.Contains(text, ":")
	if isUser := isHolder || isID || isAddress; !isUser || len(g.Issuers) == 0 {
		return nil, nil
	}
	v, err := g.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if isAddress { // an API key's name may look like an email address
		if _, err := identity.FindKey(v, by, text, max(g.Ledger.NowMs(), v.TimeMs)); ledger.KindOf(err) != ledger.KindNoSuchKey {
			return nil, nil
		}
	}
	h, err := g.findUser(v, by, text)
	_, name, ok := h.atProvider()
	if !ok {
		return nil, err
	}
	out := &authz.Principal{ID: h.ID, Name: name, AuthMethod: authz.AuthOIDC, Type: authz.TypeUser}
	seen, err := people(v, by, h.ID)
	switch {
	case err != nil:
		return nil, err
	case len(seen) > 1:
		return nil, ledger.Refuse(ledger.KindInvalid, "Several users have signed in as %s: write an id, such as %s or %s", name, seen[0].GetId(), seen[1].GetId())
	case len(seen) == 1:
		p := seen[0]
		out.ID, out.Name, out.VerifiedName, out.Tenant, out.Groups = p.GetId(), cmp.Or(p.GetDisplayName(), name), p.GetVerifiedName(), p.GetTenant(), p.GetGroups()
	case authz.IsPersonName(name, g.NameClaim):
		out.VerifiedName = authz.FoldName(name)
	}
	return out, nil
}
