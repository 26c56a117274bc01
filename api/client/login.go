package client

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/management"
)

// The paths of "floeberg login".
const (
	LoginCodesPath = management.PathLoginCodes
	LoginPollPath  = management.PathLoginPoll
	LoginTokenPath = "/management/v1/login/token"
)

// Login is a started login, which a person must confirm in the console.
type Login = management.StartedLogin

// LoginToken is a person's bearer token.
type LoginToken struct {
	Token   string    `json:"token"`
	User    string    `json:"user"`
	Expires time.Time `json:"expires_at"`
}

// StartLogin starts a login. It needs no credentials.
func (c *Client) StartLogin(ctx context.Context) (Login, error) {
	var out Login
	err := c.Post(ctx, LoginCodesPath, nil, &out)
	return out, err
}

// PollLogin returns the token of a confirmed login, or nil while the login is pending. The server hands out the token only once.
func (c *Client) PollLogin(ctx context.Context, deviceCode string) (*LoginToken, error) {
	var out LoginToken
	if err := c.Post(ctx, LoginPollPath, map[string]string{"device_code": deviceCode}, &out); err != nil || out.Token == "" {
		return nil, err
	}
	return &out, nil
}

// Logout revokes the client's login token.
func (c *Client) Logout(ctx context.Context) error {
	_, err := Call(ctx, c, management.OpLogout)
	return err
}
