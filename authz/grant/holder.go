package grant

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The kinds of holders.
const (
	KindGroup = "group"
	KindKey   = "key"
	KindUser  = "user"
)

// maxUserBytes limits the length of a user's id. The id may contain both an issuer and a subject.
const maxUserBytes = 1024

// Holder is a group, an API key or a user.
type Holder struct {
	Kind string
	// ID is the name of a group, the id of a principal, or an authz.NameID. For an API key it is the principal's id,
	// which a rotation does not change.
	ID string
	// KeyName is the name of a key.
	KeyName string
	// Name is the verified name of a user. It is set only if the name alone identifies the user, so that no issuer is needed.
	Name string
}

// String returns the holder as people write it.
func (h Holder) String() string { return h.Kind + ":" + cmp.Or(h.KeyName, h.Name, h.ID) }

// Stored returns the holder in the form that the keys of grant records use.
func (h Holder) Stored() string {
	if h.Kind == KindGroup {
		return authz.HolderGroup + h.ID
	}
	return authz.HolderUser + h.ID
}

// HolderOf converts a holder from its stored form (see Holder.Stored) for display. If the holder is an API key, keyName is the
// key's name from the grant record.
func (g *Grants) HolderOf(v *state.View, stored, keyName string) Holder {
	return g.Named(v, holderOf(stored, keyName))
}

func holderOf(stored, keyName string) Holder {
	kind, id, _ := strings.Cut(stored, ":")
	if keyName != "" || (kind == KindUser && authn.IsKeyID(id)) {
		kind = KindKey
	}
	return Holder{Kind: kind, ID: id, KeyName: keyName}
}

func invalidHolder(format string, args ...any) error {
	return ledger.Refuse(ledger.KindInvalid, "Invalid holder: "+format, args...)
}

// FindHolder resolves a text such as "group:analysts" to a holder. For the id of a deleted API key, it returns a holder
// without a KeyName.
func (g *Grants) FindHolder(v *state.View, by authz.Principal, text string) (Holder, error) {
	kind, name, _ := strings.Cut(text, ":")
	if kind == KindUser && authn.IsKeyID(name) {
		kind = KindKey
	}
	switch {
	case !slices.Contains([]string{KindGroup, KindKey, KindUser}, kind) || name == "":
		return Holder{}, invalidHolder("write group:NAME, key:NAME or user:NAME")
	case strings.TrimSpace(name) != name:
		return Holder{}, invalidHolder("the name must not begin or end with a space")
	case kind == KindUser:
		return g.findUser(v, by, name)
	case kind == KindGroup:
		if err := authn.CheckName(name); err != nil {
			return Holder{}, invalidHolder("the name of the group: %v", err)
		}
		return Holder{Kind: KindGroup, ID: name}, nil
	}
	key, err := identity.FindKey(v, by, name, max(g.Ledger.NowMs(), v.TimeMs))
	switch {
	case ledger.KindOf(err) != ledger.KindNoSuchKey:
		return Holder{Kind: KindKey, ID: key.PrincipalID(), KeyName: key.GetName()}, err
	case authn.IsKeyID(name):
		return Holder{Kind: KindKey, ID: name}, nil
	}
	return Holder{}, noSuchKey(name)
}

// noSuchKey returns the error for an unknown API key. It suggests no similar names, because the caller may lack the
// permission to list keys.
func noSuchKey(name string) error {
	return ledger.Refuse(ledger.KindNoSuchKey, "API key does not exist or has ended: %s; floeberg whoami with that key shows its name", ledger.Brief(name))
}

// findUser resolves the text after "user:" to a holder. The text is a principal id or an authz.NameID. If there is only
// one identity provider, it may also be a plain name or subject.
func (g *Grants) findUser(v *state.View, by authz.Principal, id string) (_ Holder, err error) {
	source, name, _ := strings.Cut(id, ":")
	switch {
	case source == "name" && strings.Contains(name, "#"):
		var issuer string
		issuer, name, _ = strings.Cut(name, "#")
		id = authz.NameID(issuer, name)
	case source == "oidc":
		_, name, _ = strings.Cut(name, "#")
	case source == "cert":
		if _, name, _ = strings.Cut(name, ":"); name == "" {
			return Holder{}, invalidHolder("write user:cert:FIELD:NAME, such as user:cert:cn:spark; floeberg whoami shows each user's id")
		}
	case source == "trino":
	case len(g.Issuers) == 1:
		name = id
		if id, err = g.personID(v, by, name); err != nil {
			return Holder{}, err
		}
	case len(g.Issuers) > 1 && authz.IsPersonName(id, g.NameClaim):
		return Holder{}, invalidHolder("several identity providers could have this name: write user:name:ISSUER#NAME, such as user:%s", authz.NameID(g.Issuers[0], ledger.Brief(id)))
	default:
		return Holder{}, invalidHolder("write user:oidc:ISSUER#SUBJECT, user:cert:FIELD:NAME or user:trino:NAME; floeberg whoami shows each user's id, and API keys are key:NAME")
	}
	if err := authn.CheckName(name); err != nil {
		return Holder{}, invalidHolder("the name or subject of the user: %v", err)
	}
	if len(id) > maxUserBytes {
		return Holder{}, invalidHolder("the id has %d bytes; the limit is %d", len(id), maxUserBytes)
	}
	return g.Named(v, Holder{Kind: KindUser, ID: id}), nil
}

// checkNewHolder rejects a holder that could never use a new grant. Revocations skip this check, so that an existing
// grant can always be revoked.
func (g *Grants) checkNewHolder(v *state.View, by authz.Principal, h Holder) error {
	if issuer, _, ok := h.atProvider(); ok && !slices.Contains(g.Issuers, issuer) {
		return invalidHolder("%q is no --oidc-issuer of this node%s", ledger.Brief(issuer), spelling.Suggest(issuer, g.Issuers))
	}
	if h.Kind != KindKey {
		return nil
	}
	valid, err := identity.HasValidKey(v, by, h.ID, max(g.Ledger.NowMs(), v.TimeMs))
	if err == nil && !valid {
		err = noSuchKey(cmp.Or(h.KeyName, h.ID))
	}
	return err
}

// checkGroup returns a warning if a group has no known member, and otherwise "". The warning suggests a similar group name only if
// the caller may list API keys.
func (g *Grants) checkGroup(v *state.View, by authz.Principal, name string, listsKeys bool) (string, error) {
	users, err := people(v, by, "")
	if err != nil {
		return "", err
	}
	known := slices.Clone(authz.BuiltInGroups)
	for _, user := range users {
		known = append(known, user.GetGroups()...)
	}
	keys, err := identity.VisibleKeys(v, by)
	if err != nil {
		return "", err
	}
	for _, key := range keys {
		known = append(known, key.GetGroups()...)
	}
	var suggestion string
	if listsKeys {
		suggestion = spelling.Suggest(name, slices.Compact(slices.Sorted(slices.Values(known))))
	}
	switch {
	case slices.Contains(known, name):
	case !g.OtherMembers:
		return fmt.Sprintf("no API key is in the group %s%s", name, suggestion), nil
	case len(users) > 0:
		return fmt.Sprintf("nobody has signed in with the group %s so far: check the spelling, unless it is a group of API keys or of Trino%s", name, suggestion), nil
	}
	return "", nil
}
