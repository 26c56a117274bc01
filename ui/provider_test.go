package ui_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/ui"
)

// provider is an identity provider that gives a token for the code "good".
type provider struct {
	token    string
	userInfo map[string]json.RawMessage
	failure  error
	verifier string
}

func (p *provider) Name() string { return "id.test" }

func (p *provider) Begin(_ context.Context, redirect, state, verifier string) (string, error) {
	p.verifier = verifier
	return "https://id.test/auth?" + url.Values{"redirect": {redirect}, "state": {state}}.Encode(), p.failure
}

func (p *provider) Finish(_ context.Context, redirect, code, verifier string) (authn.SignIn, error) {
	if code != "good" || verifier != p.verifier || redirect != "http://example.com/ui/sign-in/return" {
		return authn.SignIn{}, errors.New("invalid_grant")
	}
	return authn.SignIn{IDToken: p.token, UserInfo: p.userInfo}, p.failure
}

func TestSignInAtProvider(t *testing.T) {
	t.Parallel()
	a, at := newAPI(), &provider{token: key}
	opts := ui.Options{SignIn: true, Provider: at}
	wantText(t, visit{path: "/ui/sign-in?next=/ui/cluster?x=1"}.of(t, a, opts), http.StatusOK, "Sign in with id.test", `href="/ui/sign-in/provider?next=%2Fui%2Fcluster%3Fx%3D1"`)
	begin := func() (state string, cookies []*http.Cookie) {
		w := visit{path: "/ui/sign-in/provider?next=%2Fui%2Fcluster%3Fx%3D1"}.of(t, a, opts)
		to, err := w.Result().Location()
		if err != nil || to.Host != "id.test" || to.Query().Get("redirect") != "http://example.com/ui/sign-in/return" {
			t.Fatalf("the browser is sent to %v, %v", to, err)
		}
		cookies = w.Result().Cookies()
		if c := cookies[0]; !c.HttpOnly || c.SameSite != http.SameSiteLaxMode || c.Path != "/ui/sign-in" || c.MaxAge != 600 {
			t.Errorf("the cookie is %v", c)
		}
		return to.Query().Get("state"), cookies
	}
	state, cookies := begin()
	back := func(query string) *httptest.ResponseRecorder {
		return visit{path: "/ui/sign-in/return?" + query, cookies: cookies}.of(t, a, opts)
	}

	// This fake API issues no login token, like a cluster without a leader.
	w := back("code=good&state=" + state)
	wantText(t, w, http.StatusOK, "Continue")
	if got := w.Header().Get("Refresh"); got != "0; url=/ui/cluster?x=1" {
		t.Errorf("the next page is %q", got)
	}
	if set := w.Result().Cookies(); len(set) != 2 || set[0].MaxAge >= 0 || set[1].Value != key || set[1].SameSite != http.SameSiteStrictMode {
		t.Errorf("the cookies are %v", set)
	}

	const next = `name="next" value="/ui/cluster?x=1"`
	wantText(t, back("code=good&state=other"), http.StatusBadRequest, "This browser did not start this sign-in", next)
	wantText(t, visit{path: "/ui/sign-in/return?code=good&state="}.of(t, a, opts), http.StatusBadRequest, "This browser did not start this sign-in")
	wantText(t, back("error=access_denied&error_description=%3Cb%3E&state="+state), http.StatusForbidden, "id.test refused the sign-in: access_denied &lt;b&gt;", next)
	wantText(t, back("error=invalid_scope&state="+state), http.StatusForbidden, "config set oidc-scopes")
	wantText(t, back("code=bad&state="+state), http.StatusBadGateway, "id.test did not confirm the sign-in", next)
	at.userInfo = map[string]json.RawMessage{"groups": []byte(`["masked"]`)}
	wantText(t, back("code=good&state="+state), http.StatusForbidden, "could not be completed", next)
	at.token = "no.right.token"
	refused := back("code=good&state=" + state)
	wantText(t, refused, http.StatusUnauthorized, "does not accept its token", next)
	if len(refused.Result().Cookies()) != 1 {
		t.Error("a refused token is kept")
	}
	at.failure = authn.ErrUnavailable
	wantText(t, back("code=good&state="+state), http.StatusServiceUnavailable, "id.test does not respond", next)
	wantText(t, visit{path: "/ui/sign-in/provider?next=%2Fui%2Fcluster%3Fx%3D1"}.of(t, a, opts), http.StatusServiceUnavailable, "id.test does not respond", next)
	wantText(t, visit{path: "/ui/sign-in/provider?next=https://evil.test"}.of(t, a, opts), http.StatusServiceUnavailable, `value="/ui/"`)
	wantText(t, visit{path: "/ui/sign-in/return", key: key}.of(t, a, withKeys), http.StatusNotFound)
}

// A browser drops cookies of more than 4096 bytes, so the console must split a long token across several cookies. A sign-out or a new sign-in
// must remove all parts of the old token.
func TestLongToken(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("0123456789", 1000)
	a := newAPI()
	a.key = long
	post := func(path, key string, cookies []*http.Cookie) []*http.Cookie {
		return visit{method: http.MethodPost, path: path, form: url.Values{"key": {key}}, cookies: cookies}.of(t, a, withKeys).Result().Cookies()
	}
	cookies := post("/ui/sign-in", long, nil)
	for _, c := range cookies {
		if len(c.String()) > 4096 {
			t.Errorf("%s is too long for a browser", c.Name)
		}
	}
	wantText(t, visit{path: "/ui/cluster", cookies: cookies}.of(t, a, withKeys), http.StatusOK, "tolerates the loss of one node")
	a.key = key
	for path, keep := range map[string]int{"/ui/sign-out": 0, "/ui/sign-in": 1} {
		set := post(path, key, cookies)
		if len(set) != len(cookies) {
			t.Errorf("%s leaves parts of the token", path)
		}
		for _, c := range set[keep:] {
			if c.MaxAge >= 0 {
				t.Errorf("%s leaves %s", path, c.Name)
			}
		}
	}
}
