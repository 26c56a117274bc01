package apply

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// grant is a grant in a file.
type grant struct {
	level  authz.Level
	holder string
	at     value
}

func readGrants(v value) (grants []grant) {
	for _, level := range authz.Levels() {
		for _, item := range v.get(string(level)).items() {
			grants = append(grants, grant{level, readHolder(item), item})
		}
	}
	return grants
}

// holderPrefix matches the beginning of each holder in a text.
var holderPrefix = regexp.MustCompile(`(^|[,; ])(group|key|user):`)

// readHolder checks only the syntax of a holder. Keys and users are resolved later, by the nodes.
func readHolder(v value) string {
	text := v.text()
	kind, name, _ := strings.Cut(text, ":")
	if !slices.Equal(holderPrefix.FindAllString(text, -1), []string{kind + ":"}) || strings.TrimSpace(name) != name {
		v.refuse(`invalid holder: write "group:NAME", "key:NAME" or "user:NAME", each in its own quotes`)
	} else if err := authn.CheckName(name); err != nil && kind != "user" {
		v.refuse("invalid holder: %w", err)
	}
	return text
}

// exactHolder returns the holder as KIND:ID. Unlike a name, this form is unambiguous.
func exactHolder(h management.GrantHolder) string { return h.Kind + ":" + h.ID }

// portableHolder returns a holder's name. If that name could refer to another key or account, it returns KIND:ID instead (see exactHolder).
func (l *live) portableHolder(ctx context.Context, h management.GrantHolder) string {
	if h.Kind == "user" && !strings.HasPrefix(h.ID, authz.NamePrefix) {
		return exactHolder(h)
	}
	if keys := l.validKeys(ctx); h.Kind == "key" && keys != nil {
		isValid := slices.ContainsFunc(keys, func(k management.Key) bool { return k.Name == h.KeyName && k.Principal == h.ID })
		if !isValid || slices.ContainsFunc(keys, func(k management.Key) bool { return k.Name == h.KeyName && k.Principal != h.ID }) {
			return exactHolder(h)
		}
	}
	return h.String()
}

// grantsOf returns the grants of a key or user on, above and below a place. Unlike other reads, it returns its error, because an ended
// key is refused too. Only a successful response is cached.
func (l *live) grantsOf(ctx context.Context, on place, holder string) ([]management.Grant, error) {
	key := "grants of " + on.String() + holder
	if grants, known := l.cache[key].([]management.Grant); known {
		return grants, nil
	}
	op, query := management.OpListGrants, on.query()
	if l.hasWarehouse(ctx, on.warehouse) { // Otherwise the default warehouse checks the holder.
		op = op.In(on.warehouse)
	}
	query.Set("holder", holder)
	grants, err := cli.AllItems(ctx, l.client, op.With(query), func(page *management.GrantList) []management.Grant { return page.Grants })
	if err == nil {
		l.cache[key] = grants
	}
	return grants, err
}

// resolveHolder converts a holder from a TOML file to the matching stored holders, in the form KIND:ID (see exactHolder). It finds keys and
// users through their grants on, above or below the given place, so it may omit those without such a grant. It fails if the holder is unknown.
func (p *plan) resolveHolder(ctx context.Context, on place, at value, holder string) []string {
	if strings.HasPrefix(holder, authz.HolderGroup) {
		return []string{holder}
	}
	return cached(&p.live, "holder "+on.String()+holder, func() ([]string, error) {
		grants, err := p.grantsOf(ctx, on, holder)
		if isNoSuchKey(err) || p.isUnlistedKey(ctx, holder) {
			if ended := p.endedGrantees(ctx, on, holder); len(ended) > 0 {
				p.warnEnded(at, holder)
				return ended, nil
			}
		}
		if err != nil {
			return nil, at.errorf("%w", err)
		}
		if strings.HasPrefix(holder, authz.HolderUser+authz.SubjectPrefix) { // A grant to the account's name is wider.
			return []string{holder}, nil
		}
		exact := map[string]bool{}
		for _, g := range grants {
			exact[exactHolder(g.Holder)] = true
		}
		return sortedKeys(exact), nil
	})
}

// checkTenant fails if a grant or restriction is limited to a tenant other than the accepted one. The parameter own is the accepted tenant, or
// "" for none. A file can't express a limit to a tenant, so the same entry in a file would apply to the groups of all tenants.
func (l *live) checkTenant(on place, tenant, own string) {
	if tenant != "" && tenant != own {
		l.fail(fmt.Errorf("%s has a grant or exemption only for tenant %s, which a file can't express: write that section by hand, and apply it with a key of that tenant", on, tenant))
	}
}

// planGrants plans the changes to the grants that the section "top" manages. The slice "claimed" holds that section and all sections below it.
// planGrants compares the grants in these sections with the grants in the cluster.
func (p *plan) planGrants(ctx context.Context, top *section, claimed []*section) {
	current, held, wanted := p.grants(ctx, top.place), map[string]bool{}, map[string][]grant{}
	for _, g := range current {
		held[g.Level+placeOf(g.On).String()+exactHolder(g.Holder)] = true
	}
	for _, s := range claimed {
		for _, g := range s.grants {
			exists := false
			for _, holder := range p.resolveHolder(ctx, top.place, g.at, g.holder) {
				key := s.String() + holder
				exists, wanted[key] = exists || held[string(g.level)+key], append(wanted[key], g)
			}
			if !exists {
				give := p.add(s.place, g.at, phaseGrant, fmt.Sprintf("grant %s to %s", g.level, g.holder))
				p.sendsGrant(give, management.OpGrant, string(g.level), g.holder)
				if p.willExist(ctx, s.place) {
					p.checkKey(ctx, g.at, g.holder)
				} else {
					give.Status = waiting
				}
			}
		}
	}
	for _, g := range current {
		on := placeOf(g.On)
		if top.kind == kindWarehouse && p.claimant(on) == nil {
			p.warnf("the files have no section %s, so its grants stay; with --prune, an empty section revokes them", place{kindNamespace, on.warehouse, on.path[:1]})
		}
		if !top.claims(on) || (g.Ended && !p.prune) {
			continue
		}
		listed := wanted[on.String()+exactHolder(g.Holder)] // from the lowest level
		if slices.ContainsFunc(listed, func(l grant) bool { return string(l.level) == g.Level }) {
			p.checkTenant(on, g.Tenant, p.caller(ctx).Tenant)
			continue
		}
		revoke := p.add(on, top.at, phaseRevoke, fmt.Sprintf("revoke %s from %s", g.Level, p.portableHolder(ctx, g.Holder)))
		p.sendsGrant(revoke, management.OpRevokeGrant, g.Level, exactHolder(g.Holder))
		revoke.identity = fmt.Sprintf("revoke %s from %q in tenant %q", g.Level, exactHolder(g.Holder), g.Tenant)
		p.needsPrune(revoke)
		if p.prune {
			p.revoked = append(p.revoked, g)
		} else if n := len(listed); n > 0 && listed[n-1].level.Rank() < authz.Level(g.Level).Rank() {
			p.refuseWithoutPrune(listed[n-1].at, revoke)
		}
	}
}

func (p *plan) sendsGrant(s *step, op management.Operation[management.ChangeGrant, management.GrantChange], level, holder string) {
	s.holder = holder
	s.send = func(ctx context.Context) ([]string, error) {
		done, err := client.Send(ctx, p.client, op.In(s.on.warehouse), management.ChangeGrant{Level: level, Holder: holder, Path: s.on.path, Kind: s.on.requestKind()})
		if err != nil {
			return nil, err
		}
		return done.Warnings, nil
	}
}
