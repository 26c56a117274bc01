package management

// RevokeAll is a request to revoke all grants and tokens of a holder.
type RevokeAll struct {
	Holder string `json:"holder" schema:"example: 'user:ann@example.com'" doc:"group:NAME, key:NAME or user:NAME."`
}

// KeyKeepsGroups is the warning that a Revocation always has if the holder is an API key.
const KeyKeepsGroups = "the API key keeps the access of its groups until floeberg key revoke"

// Revocation is the result of RevokeAll.
type Revocation struct {
	Holder        GrantHolder `json:"holder"`
	Grants        []Grant     `json:"grants" doc:"The revoked grants. A repeat of the request does not list them again."`
	TokensRevoked bool        `json:"tokens_revoked" doc:"No node accepts the user's login tokens, or the tokens that the identity provider has issued so far."`
	Unknown       bool        `json:"unknown,omitempty" doc:"The holder may be misspelled: it had no grants, and is neither an API key nor a user who has signed in."`
	NeverSignedIn bool        `json:"never_signed_in,omitempty" doc:"No known user has this name or id. If the user signed in under another one, that login still works."`
	Warnings      []string    `json:"warnings" doc:"The access that remains."`
}
