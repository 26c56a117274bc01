package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// UseOAuth makes the client authorize its requests with OAuth tokens. The argument credential is the ID:SECRET of an OAuth
// client. tokenURL defaults to the first node's token endpoint. Options.Header is sent to the token endpoint only if the endpoint
// is on the first node's host. Call UseOAuth before the first request.
func (c *Client) UseOAuth(ctx context.Context, credential, tokenURL, scope string) error {
	id, secret, ok := strings.Cut(credential, ":")
	if !ok {
		return errors.New("expected the credential as ID:SECRET")
	}
	if tokenURL == "" {
		tokenURL = c.bases[0] + "/v1/oauth/tokens"
	}
	cfg := clientcredentials.Config{ClientID: id, ClientSecret: secret, TokenURL: tokenURL, Scopes: strings.Fields(scope), AuthStyle: oauth2.AuthStyleInParams}
	endpoint := c.NewHTTP(0)
	endpoint.Timeout = c.opts.Timeout
	if sharesCredentials(c.bases[0], tokenURL) {
		endpoint.Transport = withHeader{endpoint.Transport, c.opts.Header}
	}
	tokens := cfg.TokenSource(context.WithValue(ctx, oauth2.HTTPClient, endpoint))
	c.opts.Authorize = func(r *http.Request) error {
		token, err := tokens.Token()
		if err != nil {
			return fmt.Errorf("getting a token: %w", err)
		}
		token.SetAuthHeader(r)
		return nil
	}
	return nil
}

// withHeader adds header fields to each request.
type withHeader struct {
	next   http.RoundTripper
	header http.Header
}

// RoundTrip implements http.RoundTripper.
func (t withHeader) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	maps.Copy(r.Header, t.header)
	return t.next.RoundTrip(r)
}
