package access

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/fsm/state"
)

// loginReason is the reason in the audit record of a new token.
const loginReason = "login"

func describeLoginToken(t *login.Token) management.LoginToken {
	return management.LoginToken{Token: t.Text, User: cmp.Or(t.Person.VerifiedName, t.Person.Name), ExpiresAt: t.Expires}
}

func (a *API) showLogin(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.PendingLogin], error) {
	code := login.FormatCode(c.Param("code"))
	rec, err := a.Logins.Pending(ctx, c.Read, c.Principal, code)
	if err != nil {
		return nil, err
	}
	return route.JSON(0, management.PendingLogin{
		UserCode: code, Source: rec.Source, SameSource: rec.Source == middleware.Client(ctx).String(),
		CreatedAt: state.Time(rec.CreatedMs), LifetimeSeconds: int64(a.Logins.Lifetime.Seconds()),
	})
}

func (a *API) decideLogin(confirm bool) route.Handler[management.None, management.None] {
	return func(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.None], error) {
		return route.NoContent(a.Logins.Decide(ctx, c.OwnChange(), c.Principal, login.FormatCode(c.Param("code")), confirm))
	}
}

func (a *API) createLoginToken(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.LoginToken], error) {
	token, err := a.Logins.Create(ctx, c.OwnChange(), c.Principal)
	if err != nil {
		return nil, err
	}
	if err := c.Credentials(ctx, loginReason, route.OnCluster(c), map[string]time.Time{"expires_at": token.Expires}); err != nil {
		return nil, err
	}
	reply, err := route.JSON(0, describeLoginToken(token))
	if err == nil {
		reply.Secret = true
	}
	return reply, err
}

func (a *API) logout(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.None], error) {
	return route.NoContent(a.Logins.Logout(ctx, c.OwnChange(), c.Principal))
}
