package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn/oidc"
)

// OIDC configures the accepted identity providers and the meaning of their claims.
type OIDC struct {
	// Issuers lists the trusted token issuers. A token must name one of Audiences.
	Issuers, Audiences []string
	// CAFile holds the CAs for issuers' certificates; if empty, the system's apply.
	CAFile string
	// ClientID and ClientSecret identify the web console at the first issuer. If ClientID is empty, the console offers no single
	// sign-on.
	ClientID, ClientSecret string
	// Scopes lists the scopes that the console requests instead of the default ones.
	Scopes []string
	// TenantClaim and GroupsClaim name the token claims that hold the tenant and the groups. Both are optional.
	TenantClaim, GroupsClaim string
	// NameClaim is the token claim that holds the name by which grants refer to a person. If it is empty, grants use the verified
	// email address.
	NameClaim string
	// TypeClaim is the claim that distinguishes people from services, if any.
	TypeClaim string
	// TypeMap maps the values of TypeClaim to principal types.
	TypeMap map[string]authz.PrincipalType
	// GroupsMap maps the provider's groups, or ids of principals, to groups of the catalog.
	GroupsMap map[string][]string
}

// Mapping returns how claims become a principal.
func (c OIDC) Mapping() oidc.Mapping {
	return oidc.Mapping{Name: c.NameClaim, Tenant: c.TenantClaim, Groups: c.GroupsClaim, Names: c.GroupsMap, Type: c.TypeClaim, Types: c.TypeMap}
}

func oidcSettings() []Setting {
	return []Setting{
		{
			Name: "oidc-issuer", Cluster: true, Usage: "issuers whose tokens are accepted, spelled as in the tokens, comma-separated", List: true, Shared: true,
			parse: parseList(func(c *Config) *[]string { return &c.OIDC.Issuers }, oneWord, oidc.CheckURL),
		},
		{
			Name: "oidc-audience", Cluster: true, Usage: "accepted audiences, comma-separated; a token must name one of them", List: true, Shared: true,
			parse: parseList(func(c *Config) *[]string { return &c.OIDC.Audiences }, oneWord),
		},
		{
			Name: "oidc-ca", Cluster: true, Note: "the system's", Usage: "CA file for the issuers' certificates", File: true,
			parse: parsePath(func(c *Config) *string { return &c.OIDC.CAFile }),
		},
		{
			Name: "oidc-client-id", Cluster: true, Usage: "client ID with which the web console signs users in at the first issuer; also an accepted audience", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.OIDC.ClientID }, oneWord),
		},
		{
			Name: "oidc-client-secret", Cluster: true, Usage: "secret of --oidc-client-id, if the issuer requires one", Secret: true, Shared: true,
			parse: parseText(func(c *Config) *string { return &c.OIDC.ClientSecret }, notEmpty),
		},
		{
			Name: "oidc-scopes", Cluster: true, Note: "profile, email and groups, if the issuer publishes them", Usage: "scopes that the web console asks for besides openid, comma-separated", List: true, Shared: true,
			parse: func(c *Config, value string) error { // OAuth separates scopes by spaces
				return parseList(func(c *Config) *[]string { return &c.OIDC.Scopes }, oneWord)(c, strings.ReplaceAll(value, " ", ","))
			},
		},
		{
			Name: "oidc-name-claim", Cluster: true, Note: "email, if email_verified is true", Usage: "claim by which grants name people, as in user:NAME; choose one that is unique and that users can't change, such as upn", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.OIDC.NameClaim }, oneWord),
		},
		{
			Name: "oidc-tenant-claim", Cluster: true, Usage: "claim with the tenant; if set, tokens without it are refused", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.OIDC.TenantClaim }, oneWord),
		},
		{
			Name: "oidc-groups-claim", Cluster: true, Default: "groups", Usage: "claim with the groups; dots select nested fields, as in realm_access.roles", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.OIDC.GroupsClaim }, oneWord),
		},
		{
			Name: "oidc-groups-map", Cluster: true, Usage: "maps the provider's groups or principals to groups of the catalog, such as lake-admins=admin,oidc:https://id.example#42=reader. Put a name with commas in double quotes. A token gets the groups admin, writer, reader, auditor and trusted-engine only through this map", List: true, Quoted: true, Shared: true,
			parse: parseGroups(func(c *Config) *map[string][]string { return &c.OIDC.GroupsMap }, "lake-admins=admin,analysts=reader"),
		},
		{
			Name: "oidc-type-claim", Cluster: true, Usage: "claim with the type of principal, user or service (principal.type in policies); without the claim, only Kubernetes service accounts count as services", Shared: true,
			parse: parseText(func(c *Config) *string { return &c.OIDC.TypeClaim }, oneWord),
		},
		{
			Name: "oidc-type-map", Cluster: true, Usage: "maps other values of --oidc-type-claim, such as app=service,person=user; tokens with an unknown value are refused", List: true, Shared: true,
			parse: parseTypes(func(c *Config) *map[string]authz.PrincipalType { return &c.OIDC.TypeMap }),
		},
	}
}

// parseTypes parses a comma-separated list of VALUE=user and VALUE=service.
func parseTypes(field func(*Config) *map[string]authz.PrincipalType) func(*Config, string) error {
	return func(c *Config, value string) error {
		out := make(map[string]authz.PrincipalType)
		for _, item := range splitList(value) {
			at := strings.LastIndexByte(item, '=')
			if at < 1 {
				return errTypes
			}
			said, of := item[:at], authz.PrincipalType(item[at+1:])
			if of != authz.TypeUser && of != authz.TypeService {
				return errTypes
			}
			if before, ok := out[said]; ok && before != of {
				return fmt.Errorf("maps %q to both user and service", said)
			}
			out[said] = of
		}
		*field(c) = out
		return nil
	}
}

var errTypes = errors.New("expected VALUE=user or VALUE=service, such as app=service")
