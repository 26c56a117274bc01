package management

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// JoinTokens manages the tokens with which machines join the cluster.
type JoinTokens interface {
	// Create returns a new token. Its secret is not stored.
	Create(ctx context.Context, change ledger.Change, ttl time.Duration) (*NewJoinToken, error)
	// List returns the valid tokens.
	List(ctx context.Context, read ledger.Read) ([]JoinToken, error)
	// Revoke deletes a token, and returns the log index.
	Revoke(ctx context.Context, change ledger.Change, id string) (uint64, error)
}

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

// guardJoinTokens requires the group admin, because a token yields all secrets. An action of its own would not be
// enough: every existing policy that permits all actions would include it.
func (a *api) guardJoinTokens(handle serve.Handler) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		switch {
		case c.Principal.Tenant != "" || !slices.Contains(c.Principal.Groups, authz.GroupAdmin):
			return nil, ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only members of the group admin without a tenant manage join tokens, because a token yields all secrets of the cluster")
		case a.JoinTokens == nil:
			return nil, serve.Unsupported("This node has no join tokens")
		}
		return handle(ctx, c)
	}
}

// joinTokenInPath records only an id: a client may send the token itself by mistake.
func joinTokenInPath(c *serve.Call) []serve.Target {
	return target(audit.Resource{Kind: audit.KindJoinToken, ID: JoinTokenID.FindString(c.Param("token"))})
}

func (a *api) createJoinToken(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body struct {
		TTLSeconds jsonbody.Integer `json:"ttl_seconds"`
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	if most := jsonbody.Integer(MaxJoinTTL / time.Second); body.TTLSeconds < 0 || body.TTLSeconds > most {
		return nil, jsonbody.Fault("ttl_seconds", "must be from 0 to %d", most)
	}
	made, err := a.JoinTokens.Create(ctx, c.Change(), cmp.Or(time.Duration(body.TTLSeconds)*time.Second, DefaultJoinTTL))
	if err != nil {
		return nil, err
	}
	c.Target().Object.ID = made.ID
	reply, err := serve.JSON(0, made)
	if err == nil {
		reply.Secret = true
	}
	return reply, err
}

func (a *api) listJoinTokens(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	tokens, err := a.JoinTokens.List(ctx, c.Read)
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, JoinTokenList{Tokens: tokens})
}

func (a *api) revokeJoinToken(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.JoinTokens.Revoke(ctx, c.Change(), JoinTokenID.FindString(c.Param("token"))))
}
