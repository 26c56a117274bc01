package management

import (
	"regexp"
	"time"
)

// JoinToken describes a token without its secret.
type JoinToken struct {
	ID        string    `json:"id"`
	CreatedBy string    `json:"created_by" doc:"The id of the principal."`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"`
}

// NewJoinToken is the only response with a token's secret.
type NewJoinToken struct {
	JoinToken
	Token    string   `json:"token" doc:"The argument of floeberg join."`
	Warnings []string `json:"warnings" doc:"The files and variables that a join does not copy."`
}

// JoinTokenList has the valid tokens.
type JoinTokenList struct {
	Tokens []JoinToken `json:"tokens"`
}

// CreateJoinToken is the request for a token.
type CreateJoinToken struct {
	TTLSeconds int64 `json:"ttl_seconds,omitempty" schema:"minimum: 0, maximum: 604800" doc:"The lifetime. 0 is the default, one hour."`
}

// The default and the longest lifetime of a join token.
const (
	DefaultJoinTTL = time.Hour
	MaxJoinTTL     = 7 * 24 * time.Hour
)

// JoinTokenID matches the id of a join token.
var JoinTokenID = regexp.MustCompile(`^[0-9a-f]{12}$`)
