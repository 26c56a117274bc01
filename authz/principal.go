// Package authz defines requests, rights and decisions. Everything is denied unless a policy
// permits it. DESIGN.md explains how a decision is made.
package authz

// Principal is an authenticated user or program.
type Principal struct {
	// ID is unique in the cluster and never reused.
	ID string
	// Name is for display.
	Name string
	// VerifiedName is the name that the issuer in ID vouches for, after FoldName; "" is none. Grants can name it.
	VerifiedName string
	// Email is the address in a provider's token, after FoldName. It may be unverified, so it must never give access.
	Email string
	// Tenant is the tenant that it belongs to; "" is none.
	Tenant string
	// Groups are the groups that it belongs to.
	Groups []string
	// AuthMethod is how it authenticated.
	AuthMethod AuthMethod
	// Type distinguishes persons from programs.
	Type PrincipalType
	// BreakGlass gives the right to read and change policies, whatever they permit. It gives no
	// other right.
	BreakGlass bool
	// KeyID is the API key that it authenticated with; "" is none.
	KeyID string
	// LoginHash is the hash of the login token that it authenticated with, or nil. Policies don't see it.
	LoginHash []byte
	// ReadSet is the records that the authentication depends on. A transaction checks that
	// they have not changed.
	ReadSet []KeyRevision
}

// Knows reports whether the principal may know about something that belongs to a tenant. A
// principal without a tenant may know about all tenants, any other only about its own.
func (p Principal) Knows(tenant string) bool { return p.Tenant == "" || p.Tenant == tenant }

// AuthMethod is a method of authentication. Policies contain the names, so they never change.
type AuthMethod string

// The methods.
const (
	// AuthNone means that authentication is off.
	AuthNone AuthMethod = "none"
	// AuthKey is an API key.
	AuthKey AuthMethod = "key"
	// AuthToken is a token that a node issued for an API key.
	AuthToken AuthMethod = "token"
	// AuthOIDC is a token of an identity provider.
	AuthOIDC AuthMethod = "oidc"
	// AuthCertificate is a client certificate.
	AuthCertificate AuthMethod = "certificate"
	// AuthTrino is the word of a Trino that has authenticated its user.
	AuthTrino AuthMethod = "trino"
)

// TrinoPrefix starts the ids of the users of Trino, unless they are principals of an identity provider.
const TrinoPrefix = "trino:"

// PrincipalType distinguishes persons from programs. Policies contain the names, so they never
// change.
type PrincipalType string

// The types.
const (
	// TypeUser is a person.
	TypeUser PrincipalType = "user"
	// TypeService is a program.
	TypeService PrincipalType = "service"
)
