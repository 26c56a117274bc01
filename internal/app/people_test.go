package app_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
)

const (
	defaultGrants = "/management/v1/warehouses/default/grants"
	allGrants     = "/management/v1/grants/revoke-all"
)

// peopleSite is a node with identity providers and the namespaces a and b.
type peopleSite struct {
	*node
	providers []*issuer
}

func newPeopleSite(t *testing.T, providers int, more flags) *peopleSite {
	t.Helper()
	s, ca, file := &peopleSite{}, newTestCA(t), filepath.Join(t.TempDir(), "ca")
	write(t, file, ca.pem)
	var urls []string
	for i := range providers {
		s.providers = append(s.providers, newIssuer(t, ca))
		urls = append(urls, s.providers[i].URL)
	}
	set := flags{
		"bootstrap-key": adminKey, "oidc-issuer": strings.Join(urls, ","), "oidc-audience": "lake", "oidc-ca": file,
		"oidc-client-id": "console", "oidc-groups-map": "ops=admin", "trino-access-control": "on", "trino-issuer": urls[0],
	}
	maps.Copy(set, more)
	maps.DeleteFunc(set, func(_, value string) bool { return value == "" })
	s.node = startReady(t, t.TempDir(), set)
	s.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	s.must(t, 200, "POST", namespaces, `{"namespace":["b"]}`)
	return s
}

func (s *peopleSite) user(t *testing.T, provider int, subject string, claims map[string]any, groups ...string) *node {
	t.Helper()
	s.providers[provider].more = claims
	return &node{App: s.App, client: s.client, key: s.providers[provider].token(t, "lake", subject, groups...)}
}

// awaitUser waits until a sign-in is recorded.
func (s *peopleSite) awaitUser(t *testing.T, name string) {
	t.Helper()
	await.True(t, "the record of "+name, func() bool { return strings.Contains(s.must(t, 200, "GET", defaultGrants+"/users", ""), name) })
}

// viewingAs is a transport that adds the header for viewing the catalog as another principal.
type viewingAs string

func (as viewingAs) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Close = true
	r.Header.Set("Floeberg-View-As", string(as))
	return http.DefaultTransport.RoundTrip(r)
}

func verifiedEmail(email string) map[string]any {
	return map[string]any{"email": email, "email_verified": true, "iat": time.Now().Unix()}
}

func grantBody(level, namespace, holder string) string {
	return fmt.Sprintf(`{"level":%q,"path":[%q],"holder":%q}`, level, namespace, holder)
}

func wantTexts(t *testing.T, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(got, text) {
			t.Errorf("%q is missing in %s", text, got)
		}
	}
}

func TestGrantByVerifiedEmail(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	explain := func(id, namespace string) string {
		return s.must(t, 200, "POST", "/management/v1/policies/explain",
			fmt.Sprintf(`{"principal":{"id":%q},"action":"LoadTable","resource":{"type":"Table","warehouse":"default","namespace":[%q],"name":"t"}}`, id, namespace))
	}
	wantTexts(t, s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:Kim@example.com")), "nobody has signed in", `"name":"kim@example.com"`)
	wantTexts(t, explain("kim@example.com", "a"), `"allowed":true`)
	kim := s.user(t, 0, "s1", verifiedEmail("KIM@example.com"), "crew")
	kim.must(t, 200, "GET", namespaces+"/a", "")
	kim.must(t, 404, "GET", namespaces+"/b", "")
	wantTexts(t, kim.must(t, 200, "GET", "/management/v1/whoami", ""), `"holder":"user:kim@example.com"`)
	// An unverified email address does not match the grant. These tokens differ from kim's token only in email_verified, so this also checks
	// that no cached decision is reused.
	for _, verified := range []any{false, "false", nil, 1} {
		s.user(t, 0, "s1", map[string]any{"email": "KIM@example.com", "email_verified": verified}, "crew").must(t, 404, "GET", namespaces+"/a", "")
	}
	for _, claims := range []map[string]any{{"email": "kim@example.com"}, {"preferred_username": "kim@example.com", "email_verified": true}, verifiedEmail("\u212Aim@example.com")} {
		s.user(t, 0, "s2", claims).must(t, 404, "GET", namespaces+"/a", "")
	}
	wantTexts(t, s.must(t, 200, "POST", trinoAllow, trinoRequest("Kim@example.com", "x")), "true")
	wantTexts(t, s.must(t, 200, "POST", trinoAllow, trinoRequest("bob@example.com", "x")), "false")

	s.awaitUser(t, "kim@example.com")
	wantTexts(t, kim.must(t, 200, "GET", defaultGrants+"/users?path=a", ""), `"users":[]`)
	wantTexts(t, s.must(t, 200, "POST", defaultGrants, grantBody("own", "a", "user:kim@example.com")), `"warnings":[]`)
	wantTexts(t, kim.must(t, 200, "GET", defaultGrants+"/users?path=a", ""), "kim@example.com")
	wantTexts(t, s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:kim@exampel.com")), "nobody has signed in", "kim@example.com")
	wantTexts(t, s.must(t, 200, "GET", "/management/v1/warehouses/default/access?path=a", ""), `"name":"kim@example.com"},"level":"own"`)
	wantTexts(t, explain("user:kim@example.com", "b"), `"allowed":false`)
	asKim := &node{App: s.App, key: s.key, client: &http.Client{Transport: viewingAs("id=kim@example.com")}}
	wantTexts(t, asKim.must(t, 200, "GET", namespaces, ""), `[["a"]]`)
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "group:crew"))
	wantTexts(t, asKim.must(t, 200, "GET", namespaces, ""), `[["a"],["b"]]`)
	wantTexts(t, explain("user:kim@example.com", "b"), `"allowed":true`)
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "user:kim@example.com"))
	wantTexts(t, s.must(t, 200, "POST", defaultGrants+"/revoke", grantBody("read", "b", "user:kim@example.com")), "one of its groups")
}

func TestMisspelledHoldersWithSingleSignOn(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	s.must(t, 200, "POST", defaultGrants, grantBody("own", "a", "user:adam@example.com"))
	owner := s.user(t, 0, "s1", verifiedEmail("adam@example.com"), "analysts")
	owner.must(t, 200, "GET", namespaces+"/a", "")
	s.awaitUser(t, "adam@example.com")
	wantTexts(t, owner.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "group:analysts")), `"warnings":[]`)
	s.must(t, 200, "POST", keysPath, `{"name":"job","groups":["eu"]}`)
	wantTexts(t, owner.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "group:eu")), `"warnings":[]`)
	wantTexts(t, s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "group:analyst")), "nobody has signed in", "analysts")
	wantTexts(t, s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:trino:kim")), "matches nobody, because --trino-issuer", "write user:kim instead")
	wantTexts(t, owner.must(t, 200, "POST", "/management/v1/warehouses/default/restrictions",
		`{"type":"mask","path":["a"],"column":"email","for":["group:analyst"]}`), "nobody has signed in with the group analyst")
	if got := s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:olga@example.com")); strings.Contains(got, "adam") {
		t.Errorf("the warning suggests a person who only shares the domain: %s", got)
	}
}

func TestGrantToASubjectMatchesNoName(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	// Release 0.4 stored user:Ann@example.com like this.
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:oidc:"+s.providers[0].URL+"#Ann@example.com"))
	ann, bySubject := s.user(t, 0, "s1", verifiedEmail("Ann@example.com")), s.user(t, 0, "Ann@example.com", nil)
	ann.must(t, 404, "GET", namespaces+"/a", "")
	bySubject.must(t, 200, "GET", namespaces+"/a", "")
	s.awaitUser(t, "ann@example.com")
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:s1"))
	ann.must(t, 200, "GET", namespaces+"/a", "")
	wantTexts(t, s.must(t, 200, "GET", defaultGrants+"?holder=user:ann@example.com", ""), `#s1","name":"ann@example.com"`)
	s.must(t, 200, "POST", defaultGrants+"/revoke", grantBody("read", "a", "user:Ann@example.com"))
	wantTexts(t, s.must(t, 200, "GET", defaultGrants, ""), `"grants":[]`)

	s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "user:bob@example.com"))
	s.user(t, 0, "bob@example.com", nil).must(t, 200, "GET", namespaces+"/b", "")
}

func TestNamesBelongToOneIssuer(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 2, nil)
	holder := "user:name:" + s.providers[0].URL + "#ann@example.com"
	wantTexts(t, s.must(t, 400, "POST", defaultGrants, grantBody("read", "a", "user:ann@example.com")), holder)
	s.must(t, 400, "POST", defaultGrants, grantBody("read", "a", "user:name:https://id.invalid#ann@example.com"))
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", holder))
	s.user(t, 0, "s1", verifiedEmail("ann@example.com")).must(t, 200, "GET", namespaces+"/a", "")
	s.user(t, 1, "s1", verifiedEmail("ann@example.com")).must(t, 404, "GET", namespaces+"/a", "")
}

func TestGrantByConfiguredClaim(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, flags{"oidc-name-claim": "upn"})
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:ann"))
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:bob@example.com"))
	s.user(t, 0, "s1", map[string]any{"upn": "Ann"}).must(t, 200, "GET", namespaces+"/a", "")
	s.user(t, 0, "s2", verifiedEmail("bob@example.com")).must(t, 404, "GET", namespaces+"/a", "")
	wantTexts(t, s.must(t, 200, "POST", trinoAllow, trinoRequest("ann", "x")), "true")
}

func TestRevokeAllFromALeaver(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	const leaver = `{"holder":"user:ann@example.com"}`
	ann, owner := s.user(t, 0, "s1", verifiedEmail("ann@example.com"), "ops"), s.user(t, 0, "s2", verifiedEmail("bob@example.com"))
	ann.withKey(t, "her-script", `"reader"`)
	var login struct{ Token string }
	if err := json.Unmarshal([]byte(ann.must(t, 200, "POST", "/management/v1/login/token", "")), &login); err != nil {
		t.Fatal(err)
	}
	terminal := &node{App: s.App, client: s.client, key: login.Token}
	s.awaitUser(t, "ann@example.com")
	s.must(t, 200, "POST", viewsOfA, newView("hers", `{"trino.run-as-owner":"ann@example.com"}`))
	s.must(t, 200, "PUT", policiesPath+"?warehouse=default", fmt.Sprintf(`{"text":%q}`,
		`permit (principal == Floeberg::User::"oidc:`+s.providers[0].URL+`#s1", action == Floeberg::Action::"GetConfig", resource);`))
	for _, g := range [][3]string{{"read", "a", "user:s1"}, {"read", "a", "user:ann@example.com"}, {"own", "a", "user:ann@example.com"}, {"read", "b", "user:s1"}} {
		s.must(t, 200, "POST", defaultGrants, grantBody(g[0], g[1], g[2]))
	}
	owner.must(t, 403, "POST", allGrants, leaver)
	owner.must(t, 403, "POST", allGrants, `{"holder":"key:nobody"}`)
	s.must(t, 200, "POST", defaultGrants, grantBody("own", "b", "user:bob@example.com"))
	got := owner.must(t, 200, "POST", allGrants, leaver)
	wantTexts(t, got, `"path":["b"]`, "only the grants that you manage", "tokens still work")
	if strings.Contains(got, `["a"]`) || strings.Contains(got, "a.hers") || strings.Contains(got, "her-script") {
		t.Errorf("an owner learns too much: %s", got)
	}
	terminal.must(t, 200, "GET", namespaces, "")

	got = s.must(t, 200, "POST", allGrants, leaver)
	wantTexts(t, got, `"tokens_revoked":true`, "her-script", "admin, ops", "those of warehouse default", "a.hers")
	if strings.Count(got, `"level"`) != 3 || strings.Contains(got, "only the grants") {
		t.Errorf("want the other three grants: %s", got)
	}
	ann.must(t, 401, "GET", namespaces, "")
	terminal.must(t, 401, "GET", namespaces, "")
	s.user(t, 0, "s1", nil).must(t, 401, "GET", namespaces, "")
	owner.must(t, 200, "GET", namespaces+"/b", "")
	later := verifiedEmail("ann@example.com")
	later["iat"] = time.Now().Unix() + 5
	s.user(t, 0, "s1", later).must(t, 404, "GET", namespaces+"/a", "")
}

func TestRevokeAllStaysInItsTenant(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, flags{"oidc-tenant-claim": "org", "trino-issuer": ""})
	member := func(name, tenant string) *node {
		claims := verifiedEmail(name + "@example.com")
		claims["org"] = tenant
		n := s.user(t, 0, name, claims, "ops")
		n.must(t, 200, "GET", namespaces, "")
		s.awaitUser(t, name+"@")
		return n
	}
	ann, bob, eve := member("ann", "north"), member("bob", "north"), member("eve", "south")
	if got := eve.must(t, 200, "GET", defaultGrants+"/users", ""); strings.Contains(got, "ann@") {
		t.Errorf("another tenant's user shows: %s", got)
	}
	for _, holder := range []string{"user:ann@example.com", "user:ann"} {
		wantTexts(t, eve.must(t, 200, "POST", allGrants, `{"holder":"`+holder+`"}`), `"tokens_revoked":false`, "nobody has signed in")
	}
	ann.must(t, 200, "GET", namespaces, "")
	bob.must(t, 200, "POST", allGrants, `{"holder":"user:ann@example.com"}`)
	ann.must(t, 401, "GET", namespaces, "")
}

func TestRevokeAllFindsEarlierNamesAndExemptions(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	for _, name := range []string{"first@example.com", "reused@example.com", "ann@example.com"} {
		s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:"+name))
		s.user(t, 0, "s1", verifiedEmail(name)).must(t, 200, "GET", namespaces+"/a", "")
		s.awaitUser(t, name)
	}
	successor := s.user(t, 0, "s2", verifiedEmail("reused@example.com"))
	successor.must(t, 200, "GET", namespaces+"/a", "")
	s.awaitUser(t, "reused@example.com")
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:oidc:"+s.providers[0].URL+"#ann@example.com"))
	s.must(t, 200, "POST", "/management/v1/warehouses/default/restrictions", `{"type":"mask","path":["b"],"column":"salary","except":["user:ann@example.com"]}`)

	wantTexts(t, s.must(t, 200, "POST", allGrants, `{"holder":"user:s1"}`), "mask of column salary on namespace b")
	for _, name := range []string{"first@example.com", "ann@example.com"} {
		wantTexts(t, s.must(t, 200, "POST", trinoAllow, trinoRequest(name, "x")), "false")
	}
	successor.must(t, 200, "GET", namespaces+"/a", "")
	wantTexts(t, s.must(t, 200, "POST", allGrants, `{"holder":"user:first@example.com"}`), "is now ann@example.com")
	wantTexts(t, s.must(t, 200, "POST", allGrants, `{"holder":"user:anm@example.com"}`), `"unknown":true`)

	s.must(t, 200, "POST", defaultGrants, grantBody("own", "a", "user:s2"))
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "user:s1"))
	if got := successor.must(t, 200, "POST", allGrants, `{"holder":"user:s1"}`); strings.Contains(got, "salary") {
		t.Errorf("an owner learns of another team's mask: %s", got)
	}
}
