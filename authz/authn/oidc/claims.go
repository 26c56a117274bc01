package oidc

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
)

// maxGroups is the largest number of groups in a token.
const maxGroups = 512

var errClaimType = errors.New("wrong type")

// Mapping defines how the claims of a token become a principal.
type Mapping struct {
	// Tenant is the name of the claim that holds the principal's tenant. It is optional. If Tenant is set, tokens without that claim are
	// refused, because a principal without a tenant has wider access.
	Tenant string
	// Name is the claim with the verified name. The default is the verified email address.
	Name string
	// Groups is the claim with the groups. It is optional.
	Groups string
	// Type is the claim that distinguishes users from services. If it is empty, Kubernetes service accounts are
	// services, and all other subjects are users.
	Type string
	// Types maps values of the Type claim to principal types. A value that is already the name of a principal type needs no entry. Tokens with
	// any other value are refused.
	Types map[string]authz.PrincipalType
	// Names maps a provider's groups to groups of this cluster. A map key that starts with IDPrefix names a single
	// principal instead. A provider's user can join a built-in group only through this mapping.
	Names map[string][]string
}

// IDPrefix starts the ids of principals that authenticate by tokens of identity providers.
const IDPrefix = authz.SubjectPrefix

// claims are the claims of a token.
type claims map[string]json.RawMessage

// find returns the claim with the given name. If no claim has exactly that name, find treats the name as a dotted path through
// nested objects.
func (c claims) find(name string) (json.RawMessage, bool) {
	if raw, ok := c[name]; ok {
		return raw, true
	}
	first, rest, nested := strings.Cut(name, ".")
	raw, ok := c[first]
	if !nested || !ok {
		return nil, false
	}
	var inner claims
	if json.Unmarshal(raw, &inner) != nil {
		return nil, false
	}
	return inner.find(rest)
}

// with merges the token's claims with those of a UserInfo response. The token's claims take precedence.
func (c claims) with(info claims) claims {
	all := claims{}
	maps.Copy(all, info)
	if email := c.name("email"); email != "" && email != info.name("email") {
		delete(all, "email_verified") // UserInfo's flag refers to a different address than the token's
	}
	maps.Copy(all, c)
	return all
}

// time reads a claim in seconds since 1970; ok is false if the claim is missing.
func (c claims) time(name string) (at time.Time, ok bool, err error) {
	raw, ok := c[name]
	if !ok || string(raw) == "null" {
		return time.Time{}, false, nil
	}
	var seconds float64
	if err := json.Unmarshal(raw, &seconds); err != nil {
		return time.Time{}, false, fmt.Errorf("%w: %w", errClaimType, err)
	}
	const most = 1 << 40 // seconds; far in the future
	if math.Abs(seconds) > most {
		return time.Time{}, false, fmt.Errorf("%w: %v", errClaimType, seconds)
	}
	whole, part := math.Modf(seconds)
	return time.Unix(int64(whole), int64(part*float64(time.Second))), true, nil
}

// principal returns the principal of a verified token. It calls omit for each group that it
// leaves out because of its name.
func (m Mapping) principal(issuer, subject string, all claims, omit func(group string, reason error)) (authz.Principal, error) {
	if err := authn.CheckName(subject); err != nil {
		return authz.Principal{}, refusal(wordClaims, "sub: %w", err)
	}
	// An issuer URL contains no fragment, so the first # marks the end of the issuer. This keeps the ids unique.
	p := authz.Principal{ID: IDPrefix + issuer + "#" + subject, Name: displayName(subject, all), AuthMethod: authz.AuthOIDC}
	p.VerifiedName, p.Email = authz.FoldName(m.verifiedName(subject, all)), authz.FoldName(all.name("email"))
	var err error
	if p.Tenant, err = m.tenant(all); err != nil {
		return authz.Principal{}, refusal(wordClaims, "%s: %w", m.Tenant, err)
	}
	if m.overage(all) {
		return authz.Principal{}, refusal(wordGroups, "%w", errOverage)
	}
	if p.Groups, err = m.groups(p.ID, all, omit); err != nil {
		return authz.Principal{}, refusal(wordClaims, "%s: %w", m.Groups, err)
	}
	if p.Type, err = m.principalType(subject, all); err != nil {
		return authz.Principal{}, refusal(wordClaims, "%s: %w", m.Type, err)
	}
	return p, nil
}

// lacking checks the claims that supply the groups and the verified name. It returns the names of the missing ones.
func (m Mapping) lacking(all claims) []string {
	return all.lacking(m.Groups, cmp.Or(m.Name, "email"), cmp.Or(m.Name, "email_verified"))
}

// lacking returns the given names for which c has no claim. It ignores empty names.
func (c claims) lacking(names ...string) []string {
	return slices.DeleteFunc(names, func(name string) bool {
		_, ok := c.find(name)
		return ok || name == ""
	})
}

// serviceAccounts is the prefix of the subjects of Kubernetes service accounts.
const serviceAccounts = "system:serviceaccount:"

// principalType returns the type of a token's principal: user or service.
func (m Mapping) principalType(subject string, all claims) (authz.PrincipalType, error) {
	raw, ok := all.find(m.Type)
	switch {
	case m.Type != "" && ok && string(raw) != "null":
	case strings.HasPrefix(subject, serviceAccounts):
		return authz.TypeService, nil
	default:
		return authz.TypeUser, nil
	}
	var said string
	if err := json.Unmarshal(raw, &said); err != nil {
		return "", fmt.Errorf("%w: %w", errClaimType, err)
	}
	if meant, ok := m.Types[said]; ok {
		return meant, nil
	}
	switch of := authz.PrincipalType(said); of {
	case authz.TypeUser, authz.TypeService:
		return of, nil
	}
	return "", fmt.Errorf("%q is not a type of principal", said)
}

func (m Mapping) tenant(all claims) (string, error) {
	if m.Tenant == "" {
		return "", nil
	}
	raw, ok := all.find(m.Tenant)
	if !ok {
		return "", authn.ErrNoName
	}
	var tenant string
	if err := json.Unmarshal(raw, &tenant); err != nil {
		return "", fmt.Errorf("%w: %w", errClaimType, err)
	}
	return tenant, authn.CheckName(tenant)
}

var errOverage = errors.New("the identity provider left out the groups, because the principal has too many: " +
	"make it send only groups assigned to the application, or use app roles and --oidc-groups-claim roles")

// overage reports whether Entra ID left out the groups because there are too many for a token. Without the groups, policies that
// forbid something to a group would not apply.
func (m Mapping) overage(all claims) bool {
	if _, ok := all.find(m.Groups); ok || m.Groups == "" {
		return false
	}
	var elsewhere claims
	_ = json.Unmarshal(all["_claim_names"], &elsewhere) // the OIDC library has checked it
	return elsewhere[m.Groups] != nil || m.Groups == "groups" && all["hasgroups"] != nil
}

// groups returns the principal's groups. These are the groups in the token, plus the groups that m.Names assigns. If a group in the token has
// the name of a built-in group, it is left out. See authn.MapGroups.
func (m Mapping) groups(id string, all claims, omit func(group string, reason error)) ([]string, error) {
	listed, err := m.groupClaim(all)
	if err != nil {
		return nil, err
	}
	return authn.MapGroups(id, listed, m.Names, omit), nil
}

// groupClaim reads the groups of a token: a list or a single text.
func (m Mapping) groupClaim(all claims) ([]string, error) {
	raw, ok := all.find(m.Groups)
	if m.Groups == "" || !ok || string(raw) == "null" {
		return nil, nil
	}
	var listed []string
	if err := json.Unmarshal(raw, &listed); err != nil {
		var single string
		if err := json.Unmarshal(raw, &single); err != nil {
			return nil, fmt.Errorf("%w: %w", errClaimType, err)
		}
		listed = []string{single}
	}
	if len(listed) > maxGroups {
		return nil, fmt.Errorf("%d groups; the limit is %d", len(listed), maxGroups)
	}
	return listed, nil
}

// verifiedName returns the name that the issuer vouches for, or "".
func (m Mapping) verifiedName(subject string, all claims) string {
	if m.Name != "" {
		return all.name(m.Name)
	}
	verified := string(all["email_verified"]) == "true" || all.name("email_verified") == "true" // Cognito sends a string
	if email := all.name("email"); verified && authz.IsPersonName(email, "") {
		return email
	}
	// Okta's access tokens have the email address only in the subject claim. Grants to user:SUBJECT must still match these tokens.
	if _, stated := all["email_verified"]; !stated && authz.IsPersonName(subject, "") {
		return subject
	}
	return ""
}

// name returns a claim if it is a usable name, or "".
func (c claims) name(claim string) (name string) {
	if raw, ok := c.find(claim); !ok || json.Unmarshal(raw, &name) != nil || authn.CheckName(name) != nil {
		return ""
	}
	return name
}

// displayName returns a name for display only.
func displayName(subject string, all claims) string {
	return cmp.Or(all.name("preferred_username"), all.name("email"), all.name("name"), subject)
}
