package management

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/api/middleware"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz/login"
	"github.com/floeberg/floeberg/fsm/state"
)

// loginReason is the reason in the audit record of a new token.
const loginReason = "login"

// The paths with which a terminal starts and polls a login. They need no credentials.
const (
	PathLoginCodes = pathRoot + "/login/codes"
	PathLoginPoll  = pathRoot + "/login/poll"
)

// StartedLogin is a login that a person must confirm in the console.
type StartedLogin struct {
	// DeviceCode is the secret with which the terminal polls.
	DeviceCode string `json:"device_code"`
	// UserCode is the code that the person confirms.
	UserCode string `json:"user_code"`
	// VerificationPath is the console's page, to be appended to the cluster's address.
	VerificationPath string `json:"verification_path"`
	// ExpiresIn is the lifetime of the codes, and Interval the pause between polls, in seconds.
	ExpiresIn int `json:"expires_in"`
	Interval  int `json:"interval"`
}

// PendingLogin is a login that waits for its confirmation.
type PendingLogin struct {
	UserCode        string    `json:"user_code"`
	Source          string    `json:"source" doc:"The IP address that started the login."`
	SameSource      bool      `json:"same_source" doc:"True if the caller has that address."`
	CreatedAt       time.Time `json:"created_at"`
	LifetimeSeconds int64     `json:"lifetime_seconds" doc:"The lifetime of the token."`
}

// LoginToken is the only response with a login token's secret.
type LoginToken struct {
	Token     string    `json:"token"`
	User      string    `json:"user" doc:"The person's name."`
	ExpiresAt time.Time `json:"expires_at"`
}

func describeLoginToken(t *login.Token) LoginToken {
	return LoginToken{Token: t.Text, User: cmp.Or(t.Person.VerifiedName, t.Person.Name), ExpiresAt: t.Expires}
}

func (a *api) showLogin(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	code := login.FormatCode(c.Param("code"))
	rec, err := a.Logins.Pending(ctx, c.Read, c.Principal, code)
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, PendingLogin{
		UserCode: code, Source: rec.Source, SameSource: rec.Source == middleware.Client(ctx).String(),
		CreatedAt: state.Time(rec.CreatedMs), LifetimeSeconds: int64(a.Logins.Lifetime.Seconds()),
	})
}

func (a *api) decideLogin(confirm bool) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		return serve.NoContent(a.Logins.Decide(ctx, c.OwnChange(), c.Principal, login.FormatCode(c.Param("code")), confirm))
	}
}

func (a *api) createLoginToken(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	token, err := a.Logins.Create(ctx, c.OwnChange(), c.Principal)
	if err != nil {
		return nil, err
	}
	if err := c.Credentials(ctx, loginReason, onCluster(c), map[string]time.Time{"expires_at": token.Expires}); err != nil {
		return nil, err
	}
	reply, err := serve.JSON(0, describeLoginToken(token))
	if err == nil {
		reply.Secret = true
	}
	return reply, err
}

func (a *api) logout(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Logins.Logout(ctx, c.OwnChange(), c.Principal))
}
