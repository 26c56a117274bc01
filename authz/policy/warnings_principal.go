package policy

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
)

// maxMeant is the maximum number of entities that a warning suggests. It is above 1 because several keys can have the same name.
const maxMeant = 3

// entity is a user, a group or a tenant.
type entity struct{ typ, id string }

// keyIndex has the users, groups and tenants that the viewer may know.
type keyIndex struct {
	// listed is true if the viewer may list keys.
	listed bool
	exists map[entity]bool
	// byWord maps a familiar name, such as the name of an API key, to the entities that it may refer to.
	byWord map[string][]entity
	words  []string // sorted
	// members maps each entity to a sample of the API keys that belong to it. No two keys in a sample have the same groups.
	members map[entity][]*cedar.Probe
}

func (x *keyIndex) add(e entity, words ...string) {
	x.exists[e] = true
	for _, word := range append(words, e.id) {
		if known := x.byWord[word]; len(known) < maxMeant && !slices.Contains(known, e) {
			x.byWord[word] = append(known, e)
		}
	}
}

// addMember records that an API key belongs to e, which is the key's user, its tenant or one of its groups.
func (x *keyIndex) addMember(key *cedar.Probe, e entity, words ...string) {
	x.add(e, words...)
	alike := func(other *cedar.Probe) bool { return slices.Equal(other.Groups, key.Groups) }
	if known := x.members[e]; len(known) < maxMembers && !slices.ContainsFunc(known, alike) {
		x.members[e] = append(known, key)
	}
}

// keyIndex returns the index of the API keys. The first call reads the keys and builds the index.
func (l *lookup) keyIndex() *keyIndex {
	if l.keys == nil {
		l.keys = l.readKeys()
	}
	return l.keys
}

func (l *lookup) readKeys() *keyIndex {
	x := &keyIndex{listed: l.May(authz.ActionListKeys, authz.Resource{Kind: authz.KindCluster}), exists: map[entity]bool{}, byWord: map[string][]entity{}}
	x.members = map[entity][]*cedar.Probe{}
	x.exists[entity{cedar.TypeUser, authn.AnonymousID}] = true
	for _, group := range authz.BuiltInGroups {
		x.add(entity{cedar.TypeGroup, group})
	}
	if x.listed {
		for e, err := range state.All[state.APIKey](l.view, state.SpaceRange(state.SpaceAPIKey)) {
			l.err = cmp.Or(l.err, err)
			key := e.Record
			if end := key.EndedMs(); err != nil || key.GetRevokedMs() != 0 || end != 0 && end <= l.view.TimeMs || !l.Principal.Knows(key.GetTenant()) {
				continue
			}
			probe := &cedar.Probe{Principal: identity.PrincipalOf(key)}
			x.addMember(probe, entity{cedar.TypeUser, key.PrincipalID()}, key.GetName(), key.GetId())
			for _, group := range key.GetGroups() {
				x.addMember(probe, entity{cedar.TypeGroup, group})
			}
			if key.GetTenant() != "" {
				x.addMember(probe, entity{cedar.TypeTenant, key.GetTenant()})
			}
		}
	}
	x.words = slices.Sorted(maps.Keys(x.byWord))
	return x
}

// principal looks up a user, a group or a tenant.
func (l *lookup) principal(entityType, id string) finding {
	written := entity{entityType, id}
	switch {
	case l.keyIndex().exists[written]:
		return finding{}
	case entityType == cedar.TypeUser:
		return l.user(written)
	}
	f := finding{problem: "has no valid API key that you may see as a member", meant: l.alike(written)}
	switch {
	case len(f.meant) > 0:
	case len(l.opts.Issuers) > 0 || (l.opts.Certificates || l.opts.Trino) && entityType == cedar.TypeGroup:
		return finding{} // the catalog does not know the members that have no API key
	default:
		f.unchecked = !l.keys.listed
	}
	return f
}

// user returns the finding for a user id that matches none of the API keys that the viewer may see.
func (l *lookup) user(written entity) finding {
	source, rest, _ := strings.Cut(written.id, ":")
	switch {
	case source == "cert" && l.opts.Certificates:
		return finding{}
	case source == "cert":
		return finding{problem: "matches nobody: this node has no --tls-client-name"}
	case source+":" == authz.TrinoPrefix && l.opts.Trino:
		return finding{}
	case source+":" == authz.TrinoPrefix:
		return finding{problem: "matches nobody: this node has no --trino-access-control, or it has --trino-issuer"}
	case source == "oidc":
		issuer, subject, _ := strings.Cut(rest, "#")
		if subject != "" && slices.Contains(l.opts.Issuers, issuer) {
			return finding{}
		}
		f := finding{problem: `matches nobody: write "oidc:ISSUER#SUBJECT", with an --oidc-issuer of this node`}
		for _, known := range l.opts.Issuers {
			if subject != "" && slipCost(issuer, known) <= maxCost {
				f.meant = append(f.meant, cedar.Entity(cedar.TypeUser, "oidc:"+known+"#"+subject))
			}
		}
		return f
	case strings.HasPrefix(written.id, "key-") && !l.keys.listed:
		return finding{unchecked: true}
	}
	f := finding{problem: "matches no principal of a valid API key that you may see", meant: l.alike(written)}
	if !strings.HasPrefix(written.id, "key-") && len(f.meant) == 0 {
		f.problem += `: write the principal's id, such as "key-…" or "oidc:ISSUER#SUBJECT", and not its name`
	}
	return f
}

// alike suggests entities for a mistyped id. It finds the word in keyIndex.byWord that is most similar to the id, such as the name of an API
// key. It returns the entities for that word.
func (l *lookup) alike(written entity) (meant []string) {
	best, lowest := written.id, maxCost+1
	if l.keys.byWord[best] == nil {
		for _, word := range l.keys.words {
			if l.comparisons--; l.comparisons <= 0 {
				break
			}
			if cost := slipCost(written.id, word); cost < lowest {
				best, lowest = word, cost
			}
		}
	}
	found := l.keys.byWord[best]
	sameType := slices.ContainsFunc(found, func(e entity) bool { return e.typ == written.typ })
	for _, e := range found {
		if e.typ == written.typ || !sameType {
			meant = append(meant, cedar.Entity(e.typ, e.id))
		}
	}
	return meant
}
