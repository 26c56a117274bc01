//go:build integration

package protocol_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestWhoAsks sends requests with missing and invalid API keys. All invalid keys must get the same error message. The endpoints /health and
// /ready must work without a key.
func TestWhoAsks(t *testing.T) {
	t.Parallel()
	s := shared(t)
	c := s.Client()
	path := c.NamespacePath()
	nobody := c.With(func(o *client.Options) { o.Token = "" })
	messages := map[bool]string{} // keyed by whether an API key was sent
	for _, sent := range []struct {
		key    bool
		header http.Header
	}{
		{false, nil},
		{true, http.Header{"Authorization": {"Bearer wrong"}}},
		{true, http.Header{"Authorization": {"Bearer " + adminKey + "x"}}},
		{true, http.Header{"Authorization": {"Basic YTpi"}}},
		{true, http.Header{"Authorization": {"Bearer"}}},
		{true, http.Header{"X-Api-Key": {"wrong"}}},
		{false, http.Header{"X-Api-Key": {""}}},
	} {
		header := sent.header
		r := client.Get(path)
		r.Header = header
		res := must.Do(t, nobody, http.StatusUnauthorized, r)
		if res.Error().Type != "NotAuthorizedException" || res.Header.Get("WWW-Authenticate") == "" {
			t.Errorf("%v: want NotAuthorizedException and WWW-Authenticate, got %s %v", header, res, res.Header)
		}
		message := res.Error().Message
		if other, ok := messages[sent.key]; ok && message != other {
			t.Errorf("the answers reveal why a key is invalid: %q and %q", message, other)
		}
		messages[sent.key] = message
	}
	r := client.Get(path)
	r.Header = http.Header{"X-Api-Key": {adminKey}}
	must.Do(t, nobody, http.StatusOK, r)
	for _, open := range []string{"/health", "/ready"} {
		must.Do(t, nobody, http.StatusOK, client.Get(open))
	}
	// A client that exchanges its credentials for a token sends this request without an Authorization header.
	res := must.Send(t, nobody, client.Request{
		Method: http.MethodPost, Path: "/v1/oauth/tokens", Body: "grant_type=client_credentials&client_id=a&client_secret=b",
		Header: http.Header{"Content-Type": {"application/x-www-form-urlencoded"}},
	})
	var oauth struct {
		Error       string `json:"error"`
		Description string `json:"error_description"`
	}
	if err := res.Decode(&oauth); err != nil || oauth.Error == "" || oauth.Description == "" {
		t.Errorf("want an OAuth error with a description, got %s", res)
	}
}
