package operate

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// JoinTokens manages the tokens with which machines join the cluster.
type JoinTokens interface {
	// Create returns a new token. Its secret is not stored.
	Create(ctx context.Context, change ledger.Change, ttl time.Duration) (*management.NewJoinToken, error)
	// List returns the valid tokens.
	List(ctx context.Context, read ledger.Read) ([]management.JoinToken, error)
	// Revoke deletes a token, and returns the log index.
	Revoke(ctx context.Context, change ledger.Change, id string) (uint64, error)
}

// guardJoinTokens requires a member of the group admin who has no tenant, because a join token gives access to all secrets. A new Cedar action
// for join tokens would not be safe: existing policies that permit all actions would automatically permit the new action too.
func guardJoinTokens[Request, Response any](a *API, handle route.Handler[Request, Response]) route.Handler[Request, Response] {
	return func(ctx context.Context, c *serve.Call, payload route.Body[Request]) (*route.Reply[Response], error) {
		switch {
		case !isClusterAdmin(c):
			return nil, ledger.Refuse(ledger.KindKeyForbidden, "Forbidden: only members of the group admin without a tenant manage join tokens, because a token yields all secrets of the cluster")
		case a.JoinTokens == nil:
			return nil, serve.Unsupported("This node has no join tokens")
		}
		return handle(ctx, c, payload)
	}
}

func isClusterAdmin(c *serve.Call) bool {
	return c.Principal.Tenant == "" && slices.Contains(c.Principal.Groups, authz.GroupAdmin)
}

// joinTokenInPath returns the audit target for the join token in the URL path. A client may send the secret token by mistake, so the target
// records only a token id, and no other text.
func joinTokenInPath(c *serve.Call) []serve.Target {
	return route.Target(audit.Resource{Kind: audit.KindJoinToken, ID: management.JoinTokenID.FindString(c.Param("token"))})
}

func (a *API) createJoinToken(
	ctx context.Context, c *serve.Call, payload route.Body[management.CreateJoinToken],
) (*route.Reply[management.NewJoinToken], error) {
	var body struct {
		management.CreateJoinToken
		TTLSeconds jsonbody.Integer `json:"ttl_seconds"`
	}
	if err := payload.DecodeEmbedded(&body, &body.CreateJoinToken); err != nil {
		return nil, err
	}
	if most := jsonbody.Integer(management.MaxJoinTTL / time.Second); body.TTLSeconds < 0 || body.TTLSeconds > most {
		return nil, jsonbody.Fault("ttl_seconds", "must be from 0 to %d", most)
	}
	made, err := a.JoinTokens.Create(ctx, c.Change(), cmp.Or(time.Duration(body.TTLSeconds)*time.Second, management.DefaultJoinTTL))
	if err != nil {
		return nil, err
	}
	c.Target().Object.ID = made.ID
	reply, err := route.JSON(0, *made)
	if err == nil {
		reply.Secret = true
	}
	return reply, err
}

func (a *API) listJoinTokens(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.JoinTokenList], error) {
	tokens, err := a.JoinTokens.List(ctx, c.Read)
	if err != nil {
		return nil, err
	}
	return route.JSON(0, management.JoinTokenList{Tokens: tokens})
}

func (a *API) revokeJoinToken(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.None], error) {
	return route.NoContent(a.JoinTokens.Revoke(ctx, c.Change(), management.JoinTokenID.FindString(c.Param("token"))))
}
