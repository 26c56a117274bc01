package app_test

import (
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// consoleUser is a browser that follows no redirects.
type consoleUser struct {
	t      *testing.T
	site   *peopleSite
	client *http.Client
}

func (s *peopleSite) browser(t *testing.T) *consoleUser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &consoleUser{t, s, &http.Client{Transport: s.client.Transport, Jar: jar, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// open sends a request and checks its status. It returns the response body or, for a redirect, the target address.
func (u *consoleUser) open(status int, method, path string, form url.Values) string {
	u.t.Helper()
	req, err := http.NewRequestWithContext(u.t.Context(), method, u.site.URL()+path, strings.NewReader(form.Encode()))
	if err != nil {
		u.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := u.client.Do(req)
	if err != nil {
		u.t.Fatal(err)
	}
	defer res.Body.Close()
	page, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != status {
		u.t.Fatalf("%s %s: status %d, want %d: %v\n%s", method, path, res.StatusCode, status, err, page)
	}
	if status == http.StatusSeeOther {
		return res.Header.Get("Location")
	}
	return string(page)
}

// signIn signs in to the console as the provider's subject s1. It returns a client that authenticates with the key from
// the session cookie.
func (u *consoleUser) signIn(status int, claims, userInfo map[string]any) *node {
	u.t.Helper()
	provider := u.site.providers[0]
	provider.more = claims
	provider.userInfo.Store(&userInfo)
	at, err := url.Parse(u.open(303, "GET", "/ui/sign-in/provider", nil))
	if err != nil {
		u.t.Fatal(err)
	}
	u.open(status, "GET", "/ui/sign-in/return?code="+provider.token(u.t, "console", "s1")+"&state="+at.Query().Get("state"), nil)
	at, _ = url.Parse(u.site.URL() + "/ui/")
	as := &node{App: u.site.App, client: u.site.client}
	for _, cookie := range u.client.Jar.Cookies(at) {
		as.key += cookie.Value
	}
	return as
}

func TestConsoleHoldsALoginToken(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	ann, claims := s.browser(t), verifiedEmail("ann@example.com")
	claims["groups"] = []string{"ops"}
	first := ann.signIn(200, claims, nil)
	if !authn.IsLoginToken(first.key) {
		t.Fatalf("the cookie holds %s", first.key)
	}
	first.must(t, 200, "GET", namespaces+"/a", "")
	wantTexts(t, ann.open(200, "POST", "/ui/connect/token", nil), "Copy your token now")
	second := ann.signIn(200, claims, nil)
	first.must(t, 401, "GET", namespaces, "")
	ann.open(303, "POST", "/ui/sign-out", nil)
	second.must(t, 401, "GET", namespaces, "")

	ann.signIn(200, claims, nil)
	s.awaitUser(t, "ann@example.com")
	s.must(t, 200, "POST", allGrants, `{"holder":"user:ann@example.com"}`)
	wantTexts(t, ann.open(303, "GET", "/ui/catalog", nil), "/ui/sign-in?")
	ann.signIn(401, claims, nil)

	const form = "/ui/catalog/new?in=a"
	kept := ann.open(401, "POST", form, url.Values{"name": {"ships"}, "comment": {`"Fram" & 'Maud'`}})
	wantTexts(t, kept, `action="`+form+`"`)
	wantTexts(t, s.browser(t).open(401, "POST", form, url.Values{"name": {"without a cookie"}}), "without a cookie")
	again := url.Values{}
	for _, field := range regexp.MustCompile(`<input type="hidden" name="(.*?)" value="(.*?)"`).FindAllStringSubmatch(kept, -1) {
		again.Add(field[1], html.UnescapeString(field[2]))
	}
	claims["iat"] = time.Now().Unix() + 5
	ann.signIn(200, claims, nil)
	ann.open(303, "POST", form, again)
	wantTexts(t, s.must(t, 200, "GET", namespaces+"/a%1Fships", ""), `\"Fram\"`, "'Maud'")
}

func TestSignInTakesClaimsFromUserInfo(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "group:crew"))
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "user:ann@example.com"))
	info := map[string]any{"sub": "s1", "email": "ann@example.com", "email_verified": true, "groups": []string{"crew"}}
	for want, claims := range map[string]map[string]any{
		`[["a"],["b"]]`: {"email": "ann@example.com"},
		`[["b"]]`:       {"groups": []string{"other"}},
	} {
		wantTexts(t, s.browser(t).signIn(200, claims, info).must(t, 200, "GET", namespaces, ""), want)
	}
	// A sign-in must not add permissions to the ID token: a client that sends the same token directly has no more permissions
	// than before the sign-in.
	claims := map[string]any{"exp": time.Now().Add(time.Hour).Unix()}
	s.browser(t).signIn(200, claims, info)
	(&node{App: s.App, client: s.client, key: s.providers[0].token(t, "console", "s1")}).must(t, 404, "GET", namespaces+"/a", "")

	info["email"] = "bob@example.com"
	s.browser(t).signIn(200, map[string]any{"email": "ann@example.com"}, info).must(t, 404, "GET", namespaces+"/b", "")
	info["sub"] = "s2"
	for _, bad := range []map[string]any{info, nil} {
		if got := s.browser(t).signIn(502, nil, bad); got.key != "" {
			t.Errorf("signed in with the UserInfo %v", bad)
		}
	}
}

// If the UserInfo endpoint fails, a sign-in still succeeds, provided that the ID token has the user's groups. This matters for AD FS and Entra
// ID: they send no email_verified claim, and their UserInfo endpoints are often unreachable.
func TestSignInSurvivesFailingUserInfo(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "group:crew"))
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "user:ann@example.com"))
	ofAnotherSubject := map[string]any{"sub": "s2", "email": "ann@example.com", "email_verified": true}
	for _, info := range []map[string]any{nil, ofAnotherSubject} {
		for _, claims := range []map[string]any{{"groups": "crew", "email": "ann@example.com"}, {"groups": "crew"}} {
			wantTexts(t, s.browser(t).signIn(200, claims, info).must(t, 200, "GET", namespaces, ""), `[["a"]]`)
		}
		s.browser(t).signIn(502, map[string]any{"email": "ann@example.com", "email_verified": true}, info) // her groups are unknown
	}
}

func TestRevokeAllFindsAnUnverifiedAddress(t *testing.T) {
	t.Parallel()
	for name, claims := range map[string]map[string]any{
		"unverified":     {"email": "Bea@example.com", "email_verified": false, "preferred_username": "bea"},
		"not stated":     {"email": "bea@example.com"},
		"as a user name": {"preferred_username": "Bea@example.com"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newPeopleSite(t, 1, nil)
			s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:bea@example.com"))
			wantTexts(t, s.must(t, 200, "POST", allGrants, `{"holder":"user:bea@example.com"}`), `"level":"read"`, `"tokens_revoked":false`, `"never_signed_in":true`)

			bea, bob := s.user(t, 0, "s1", claims), s.user(t, 0, "s2", map[string]any{"email": "bob@example.com"})
			var login struct{ Token string }
			if err := json.Unmarshal([]byte(bea.must(t, 200, "POST", "/management/v1/login/token", "")), &login); err != nil {
				t.Fatal(err)
			}
			bob.must(t, 200, "GET", "/management/v1/whoami", "")
			await.True(t, "the warning that names her id", func() bool {
				return strings.Contains(s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:bea@example.com")), "#s1")
			})
			s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "user:s1"))
			wantTexts(t, s.must(t, 200, "POST", allGrants, `{"holder":"user:bea@example.com"}`), `"tokens_revoked":true`, `"path":["a"]`, `"path":["b"]`, "this includes the user")
			bea.must(t, 401, "GET", namespaces, "")
			(&node{App: s.App, client: s.client, key: login.Token}).must(t, 401, "GET", namespaces, "")
			bob.must(t, 200, "GET", "/management/v1/whoami", "")
		})
	}
}
