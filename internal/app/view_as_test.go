package app_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestViewAsMapsGroupsAndRefusesUnknownIDs(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, flags{"trino-issuer": "", "trino-groups-map": "dba=admin", "oidc-name-claim": "upn"})
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "a", "group:crew"))
	s.must(t, 200, "POST", defaultGrants, grantBody("read", "b", "user:trino:tom"))
	s.must(t, 200, "POST", keysPath, `{"name":"job","groups":["ops","crew"]}`)
	s.must(t, 200, "POST", keysPath, `{"name":"gone","groups":["crew"]}`)
	s.must(t, 200, "POST", keysPath+"/gone/revoke", "")
	s.user(t, 0, "s1", map[string]any{"upn": "Kim"}, "crew").must(t, 200, "GET", namespaces, "")
	s.awaitUser(t, "kim")
	const a, b, both, unknown = `[["a"]]`, `[["b"]]`, `[["a"],["b"]]`, "neither a valid API key nor a user"
	for header, want := range map[string]string{
		"group=ops": both, "group=crew": a, "group=reader": both, "id=new@example.com&group=ops": both, "id=ann&group=ops&type=user": both,
		"id=kim": a, "id=user:Kim": a, "id=kim&group=ops": both,
		"id=trino:tom": b, "id=user:trino:tom": b, "id=trino:ann&group=dba": both, "id=trino:tom&group=ops": b,
		// The provider's map does not apply to a key, nor to a principal of unknown kind.
		"id=job&type=user": a, "id=key:job": a, "id=job&group=ops&group=crew&type=user": a, "id=ann&group=ops&group=crew": a,
		"id=gone": unknown, "id=nobody": unknown, "id=new@example.com": unknown, "id=cert:cn:spark": unknown,
	} {
		viewer := &node{App: s.App, key: s.key, client: &http.Client{Transport: viewingAs(header)}}
		if status, got := viewer.try(t, "GET", namespaces, ""); !strings.Contains(got, want) {
			t.Errorf("%s: %d %s, want %s", header, status, got, want)
		}
	}
}

// signedInAs is a transport that sends the console's cookie with a key.
type signedInAs string

func (key signedInAs) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Close = true
	r.Header.Set("Cookie", "floeberg_key="+string(key))
	return http.DefaultTransport.RoundTrip(r)
}

func TestConsoleFindsAnOffboardedUser(t *testing.T) {
	t.Parallel()
	s := newPeopleSite(t, 1, nil)
	admin := &node{App: s.App, client: &http.Client{Transport: signedInAs(s.key)}}
	id := "oidc:" + s.providers[0].URL + "#s1"
	s.user(t, 0, "s1", verifiedEmail("Kim@Example.com"), "ops").must(t, 200, "POST", namespaces, `{"namespace":["hers"]}`)
	s.awaitUser(t, "kim@example.com")
	if page := admin.must(t, 200, "GET", "/ui/people", ""); strings.Contains(page, "offboarded") {
		t.Errorf("somebody is offboarded already: %s", page)
	}
	s.must(t, 200, "POST", allGrants, `{"holder":"user:`+id+`"}`)
	wantTexts(t, admin.must(t, 200, "GET", "/ui/people", ""), "offboarded")
	wantTexts(t, admin.must(t, 200, "GET", "/ui/people/access?id="+url.QueryEscape(id), ""), "was offboarded at")

	search := func(field, text string) string {
		return admin.must(t, 200, "GET", "/ui/audit?"+url.Values{field: {text}}.Encode(), "")
	}
	await.True(t, "the record of the offboarding", func() bool { return strings.Contains(search("action", "RevokeGrant"), "all logins ended") })
	for _, text := range []string{id, "kim@example.com", "KIM@EXAMPLE.COM"} {
		wantTexts(t, search("principal", text), "user &#34;kim@example.com", "all logins ended", "namespace hers")
		wantTexts(t, search("resource", text), "user &#34;kim@example.com", "all logins ended")
	}
	wantTexts(t, search("principal", "tim@example.com"), "No records were found")
}
