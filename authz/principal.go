// Package authz defines requests, permissions and decisions. Everything is denied unless a policy permits it. DESIGN.md
// explains how a decision is made.
package authz

// Principal is an authenticated user or service.
type Principal struct {
	// ID is unique in the cluster and never reused.
	ID string
	// Name is for display.
	Name string
	// VerifiedName is the user's name as verified by the user's identity provider, or "". It is normalized with FoldName. A grant can identify
	// its holder by this name.
	VerifiedName string
	// Email is the email address in the identity provider's token, normalized with FoldName. It may be unverified, so it must never give access.
	Email string
	// Tenant is the principal's tenant, or "" if it has none.
	Tenant string
	// Groups are the groups that the principal belongs to.
	Groups []string
	// AuthMethod is how the principal authenticated.
	AuthMethod AuthMethod
	// Type distinguishes users from services.
	Type PrincipalType
	// BreakGlass gives the permission to read and change policies, even if the policies deny it. It gives no other permission.
	BreakGlass bool
	// KeyID is the id of the API key that the principal authenticated with, or "".
	KeyID string
	// LoginHash is the hash of the login token that the principal authenticated with, or nil. Policies can't read this field.
	LoginHash []byte
	// ReadSet lists the records that the authentication depends on. A transaction checks that they have not changed.
	ReadSet []KeyRevision
}

// Knows reports whether the principal may know about something that belongs to a tenant. A principal without a tenant may know
// about all tenants. A principal with a tenant may know only about that tenant.
func (p Principal) Knows(tenant string) bool { return p.Tenant == "" || p.Tenant == tenant }

// AuthMethod is a method of authentication. Its values appear in policies, so they must not change.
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
	// AuthTrino means that Trino has authenticated the user and vouches for the name.
	AuthTrino AuthMethod = "trino"
)

// TrinoPrefix starts the principal id of a Trino user, unless that user is treated as a principal of an identity provider.
const TrinoPrefix = "trino:"

// PrincipalType distinguishes users from services. Its values appear in policies, so they must not change.
type PrincipalType string

// The types.
const (
	// TypeUser is a person.
	TypeUser PrincipalType = "user"
	// TypeService is an application or another automated client.
	TypeService PrincipalType = "service"
)
