package ui_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/ui"
)

const key = "fb_right"

// api is a fake API that serves a fixed body for each path, and records the requests.
type api struct {
	mu        sync.Mutex // for the concurrent requests of a page
	responses map[string]string
	// refusals maps a method and path to the error type of a 409 response.
	refusals map[string]string
	asked    []*http.Request
	key      string
}

func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Don't record the stale reads that every page makes for its header and navigation. These reads have a query string. The sign-in's stale read
	// has none, so it is recorded.
	if r.Header.Get("Floeberg-Consistency") != "stale" || r.URL.RawQuery == "" {
		a.mu.Lock()
		a.asked = append(a.asked, r)
		a.mu.Unlock()
	}
	body, known := a.responses[r.Method+" "+r.URL.EscapedPath()]
	switch {
	case r.Header.Get("Authorization") != "Bearer "+a.key:
		refuse(w, http.StatusUnauthorized, "NotAuthorizedException", "no")
	case a.refusals[r.Method+" "+r.URL.EscapedPath()] != "":
		refuse(w, http.StatusConflict, a.refusals[r.Method+" "+r.URL.EscapedPath()], "refused <b>")
	case !known:
		refuse(w, http.StatusForbidden, "ForbiddenException", "no right to <b>this</b>")
	default:
		fmt.Fprint(w, body)
	}
}

func refuse(w http.ResponseWriter, status int, kind, text string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, `{"error":{"message":%q,"type":%q,"code":%d}}`, text, kind, status)
}

const status = `{"leader":"n1","term":2,"commit_index":7,"failure_tolerance":1,
	"problems":[{"code":"slow","severity":"warning","message":"disk of <i>n2</i> is slow","runbook":"#slow"}],"members":[
	{"id":"n1","role":"leader","health":"healthy","http":"10.0.0.1:8181","version":"v1","applied_index":7,"lag":0,"disk_free_bytes":40200000000},
	{"id":"n2\"><script>alert(1)</script>","role":"voter","health":"healthy","http":"10.0.0.2:8181; script-src *","version":"v1"}],
	"leaders":[{"leader":"n1","term":2,"since":"2026-01-02T03:04:05Z"},{"leader":null,"term":1,"since":"2026-01-02T03:04:04Z"}]}`

func newAPI() *api {
	return &api{key: key, responses: map[string]string{
		"GET /v1/config":             `{"overrides":{"prefix":"default"}}`,
		"GET /management/v1/cluster": status,
		whoami:                       caller(cedar.Actions()...),
		connection("default"):        onMinIO,
		namespaceList:                `{"entries":[]}`,
	}}
}

const namespaceList = "GET /management/v1/warehouses/default/namespaces"

const whoami = "GET /management/v1/whoami"

// caller returns the whoami response for a user who may perform the given actions everywhere.
func caller(actions ...authz.Action) string {
	var names []string
	for _, action := range actions {
		names = append(names, string(action))
	}
	body, _ := json.Marshal(management.Caller{
		ID: "id-ann", Name: "ann", Warehouse: "default", OnCluster: names, OnWarehouse: names, OnLevels: [][]string{names, names, names},
	})
	return string(body)
}

type visit struct {
	method, path string
	form         url.Values
	key          string
	header       map[string]string
	cookies      []*http.Cookie
}

// of sends the visit's request to a console. It first sends the same request as if through a proxy, so that every test also checks that the page's
// links work behind a proxy.
func (v visit) of(t *testing.T, a *api, opts ui.Options) *httptest.ResponseRecorder {
	t.Helper()
	unseen := api{responses: a.responses, refusals: a.refusals, key: a.key}
	v.checkBehindProxy(t, &unseen, opts)
	return v.send(t, a, opts)
}

func (v visit) send(t *testing.T, a *api, opts ui.Options) *httptest.ResponseRecorder {
	t.Helper()
	opts.NodeID, opts.Logger = "n1", slog.New(slog.DiscardHandler)
	if v.method == "" {
		v.method = http.MethodGet
	}
	r := httptest.NewRequest(v.method, v.path, strings.NewReader(v.form.Encode()))
	r.RemoteAddr = "192.0.2.7:5000"
	r.Header.Set("Accept", "text/html,*/*")
	if v.form != nil {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if v.key != "" {
		r.AddCookie(&http.Cookie{Name: "floeberg_key", Value: v.key})
	}
	for _, cookie := range v.cookies {
		r.AddCookie(cookie)
	}
	for name, value := range v.header {
		r.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	ui.New(opts)(a).ServeHTTP(w, r)
	if w.Body.Len() > 100_000 {
		t.Errorf("%s has %d bytes", v.path, w.Body.Len())
	}
	w.Body = bytes.NewBuffer(columnName.ReplaceAll(w.Body.Bytes(), nil))
	return w
}

// columnName matches the attribute that each cell of a list has for the phone layout. Tests compare cells without it.
var columnName = regexp.MustCompile(` data-column="[^"]*"`)

var withKeys = ui.Options{SignIn: true}

func wantSeeOther(t *testing.T, w *httptest.ResponseRecorder, to string) {
	t.Helper()
	if w.Code != http.StatusSeeOther || w.Header().Get("Location") != to {
		t.Errorf("status %d, Location %q, want %q", w.Code, w.Header().Get("Location"), to)
	}
}

func wantText(t *testing.T, w *httptest.ResponseRecorder, status int, texts ...string) {
	t.Helper()
	if w.Code != status {
		t.Errorf("status %d, want %d", w.Code, status)
	}
	for _, text := range texts {
		if !strings.Contains(w.Body.String(), text) {
			t.Errorf("%q is missing in:\n%s", text, w.Body)
		}
	}
}

func TestSignIn(t *testing.T) {
	t.Parallel()
	a := newAPI()
	wantSeeOther(t, visit{path: "/ui/cluster?x=1"}.of(t, a, withKeys), "/ui/sign-in?next=%2Fui%2Fcluster%3Fx%3D1")
	wantSeeOther(t, visit{path: "/ui/cluster", key: "fb_revoked"}.of(t, a, withKeys), "/ui/sign-in?next=%2Fui%2Fcluster&refused=yes")
	post := func(key, next string, header map[string]string) *httptest.ResponseRecorder {
		return visit{method: http.MethodPost, path: "/ui/sign-in", form: url.Values{"key": {key}, "next": {next}}, header: header}.of(t, a, withKeys)
	}
	wrong := post("fb_wrong", "", nil)
	wantText(t, wrong, http.StatusUnauthorized, "This key is not valid")
	if len(wrong.Result().Cookies()) != 0 {
		t.Error("a wrong key is kept")
	}
	right := post(" "+key+"\n", "/ui/cluster?x=1", nil)
	wantSeeOther(t, right, "/ui/cluster?x=1")
	if got := a.asked[len(a.asked)-1].Header.Get("Floeberg-Consistency"); got != "stale" {
		t.Errorf("the key is checked with the consistency %q, which may need a leader", got)
	}
	cookie := right.Result().Cookies()[0]
	if cookie.Value != key || !cookie.HttpOnly || cookie.SameSite != http.SameSiteStrictMode || cookie.Path != "/ui/" || cookie.Secure || cookie.MaxAge != 0 || !cookie.Expires.IsZero() {
		t.Errorf("the cookie is %v", cookie)
	}
	for _, elsewhere := range []string{"https://other.test/", `/ui/../\other.test`, "/ui/../other", "/ui/%2e%2e/other"} {
		wantSeeOther(t, post(key, elsewhere, nil), "/ui/")
	}
	// Over plain HTTP, browsers send Origin, but no Sec-Fetch-Site header.
	wantSeeOther(t, post(key, "", map[string]string{"Origin": "http://example.com"}), "/ui/")
	for name, value := range map[string]string{"Origin": "http://other.test", "Sec-Fetch-Site": "cross-site"} {
		if w := post(key, "", map[string]string{name: value}); w.Code != http.StatusForbidden {
			t.Errorf("%s: %s gets status %d", name, value, w.Code)
		}
	}
	out := visit{method: http.MethodPost, path: "/ui/sign-out", key: key}.of(t, a, withKeys)
	wantSeeOther(t, out, "/ui/sign-in")
	if out.Result().Cookies()[0].MaxAge >= 0 {
		t.Error("the cookie stays")
	}
}

func TestWithoutAuthenticationThereIsNoSignIn(t *testing.T) {
	t.Parallel()
	a := newAPI()
	wantSeeOther(t, visit{path: "/ui/sign-in"}.of(t, a, ui.Options{}), "/ui/")
	open := visit{path: "/ui/cluster"}
	open.of(t, a, ui.Options{})
	if len(a.asked) != 1 || a.asked[0].Header.Get("Authorization") != "" {
		t.Errorf("%d requests", len(a.asked))
	}
}

func TestClusterPage(t *testing.T) {
	t.Parallel()
	a := newAPI()
	w := visit{path: "/ui/cluster", key: key, header: map[string]string{"X-Forwarded-For": "198.51.100.1"}}.of(t, a, withKeys)
	wantText(t, w, http.StatusOK, "tolerates the loss of one node", "disk of &lt;i&gt;n2&lt;/i&gt; is slow", "40.2 GB", ">none</th>", "2026-01-02 03:04:04", `href="http://10.0.0.1:8181/ui/cluster"`,
		"n2&#34;&gt;&lt;script&gt;", "id=n2%22%3E%3Cscript%3E")
	if strings.Contains(w.Body.String(), "<script>") {
		t.Error("a name is not escaped")
	}
	for name, want := range map[string]string{
		"Cache-Control": "no-store", "X-Frame-Options": "DENY", "Referrer-Policy": "same-origin",
		"Content-Security-Policy": "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; " +
			"frame-ancestors 'none'; connect-src 'self' http://10.0.0.1:8181",
	} {
		if got := w.Header().Get(name); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if asked := a.asked[0]; asked.RemoteAddr != "192.0.2.7:5000" || asked.Header.Get("X-Forwarded-For") != "198.51.100.1" {
		t.Errorf("the API sees %s and %s", asked.RemoteAddr, asked.Header)
	}
}

func TestMissingRight(t *testing.T) {
	t.Parallel()
	a := newAPI()
	delete(a.responses, "GET /management/v1/cluster")
	a.responses[whoami] = caller(authz.ActionGetConfig)
	wantText(t, visit{path: "/ui/cluster", key: key}.of(t, a, withKeys), http.StatusForbidden,
		"Permission denied", "no right to &lt;b&gt;this&lt;/b&gt;", "Sign out")
	wantText(t, visit{path: "/ui/", key: key}.of(t, a, withKeys), http.StatusOK, "Your tables")
	a.responses[whoami] = `{"id":"oidc:https://id.test#<7>","authentication":"oidc"}`
	wantText(t, visit{path: "/ui/cluster", key: key}.of(t, a, withKeys), http.StatusForbidden, "An administrator can give you permissions", "You are <code>oidc:https://id.test#&lt;7&gt;</code>")
	wantText(t, visit{path: "/ui/nothing", key: key}.of(t, a, withKeys), http.StatusNotFound, "There is no page")
	visit{path: "/ui/v1/config", header: map[string]string{"Accept": "application/json"}}.of(t, a, withKeys)
	if got := a.asked[len(a.asked)-1].URL.Path; got != "/" {
		t.Errorf("a client with an address that ends in /ui gets an answer for %s", got)
	}
}

func TestMemberChanges(t *testing.T) {
	t.Parallel()
	a := newAPI()
	wantText(t, visit{path: "/ui/cluster/remove?id=n2", key: key}.of(t, a, withKeys), http.StatusOK, "Remove n2 from the cluster?", "This is permanent")
	if len(a.asked) != 0 {
		t.Error("the question made a change")
	}
	post := func(change string) *httptest.ResponseRecorder {
		return visit{method: http.MethodPost, path: "/ui/cluster/" + change, form: url.Values{"id": {"n/2"}}, key: key}.of(t, a, withKeys)
	}
	a.responses["POST /management/v1/cluster/members/n%2F2/remove"] = `{}`
	a.responses["POST /management/v1/cluster/transfer"] = `{}`
	wantSeeOther(t, post("remove"), "/ui/cluster?done=remove")
	wantSeeOther(t, post("transfer"), "/ui/cluster?done=transfer")
	wantText(t, post("promote"), http.StatusForbidden, "no right")
	wantText(t, post("explode"), http.StatusNotFound)
	wantText(t, visit{path: "/ui/cluster?done=remove", key: key}.of(t, a, withKeys), http.StatusOK, "The node was removed.")
}

func TestCatalogPages(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /v1/default/namespaces"] = `{"namespaces":[["<i>"]],"next-page-token":"t&1"}`
	a.responses[namespaceList] = `{"entries":[{"name":"<i>"}],"next_page_token":"t&1"}`
	a.responses["GET /v1/default/namespaces/a.b"] = `{"properties":{"owner":"<b>"}}`
	a.responses["GET /management/v1/warehouses/default/namespaces/a.b/tables"] = `{"entries":[
		{"name":"x&y","comment":"<u>Orders","labels":{"team":"<s>"},"counts":{"total-records":"1234","total-files-size":"5000"}},
		{"name":"salaries","restricted":true,"filtered":true}]}`
	a.responses["GET /management/v1/warehouses/default/namespaces/a.b/views"] = `{"entries":[]}`
	a.responses["GET /v1/default/namespaces/a.b/tables/x&y"] = `{"metadata-location":"m","metadata":{"format-version":2,"location":"s3://b/<i>","current-schema-id":0,
		"schemas":[{"schema-id":0,"fields":[{"id":1,"name":"id","type":"long","required":true},{"id":2,"name":"at","type":"date","doc":"<u>"}]}],
		"partition-specs":[{"spec-id":0,"fields":[{"name":"p","transform":"bucket[4]","source-id":1},{"name":"d","transform":"identity","source-id":2}]}],
		"sort-orders":[{"order-id":0,"fields":[]}],"snapshots":[
			{"snapshot-id":5,"timestamp-ms":1000,"summary":{"operation":"append","total-records":"3"}},
			{"snapshot-id":6,"timestamp-ms":2000,"summary":{"operation":"delete","total-records":"2"}}],
		"current-snapshot-id":5,"refs":{"main":{"type":"branch","snapshot-id":5}}},
		"labels":{"object-labels":{"team":"<s>"},"fields":[{"field-id":2,"labels":{"pii":"no"}}]}}`
	get := func(path string) *httptest.ResponseRecorder {
		w := visit{path: path, key: key}.of(t, a, withKeys)
		for _, raw := range []string{"<i>", "<b>", "<u>", "<s>"} {
			if strings.Contains(w.Body.String(), raw) {
				t.Errorf("%s: %s is not escaped", path, raw)
			}
		}
		return w
	}
	wantText(t, get("/ui/catalog"), http.StatusOK, `href="/ui/catalog?in=%3Ci%3E&amp;warehouse=default"`,
		`href="/ui/catalog?namespace=t%261&amp;tab=namespace"`)
	list := get("/ui/catalog?in=a.b")
	wantText(t, list, http.StatusOK, `href="/ui/catalog/table?in=a.b&amp;in=x%26y&amp;warehouse=default"`, "1,234", "5 kB", "team: &lt;s&gt;", "salaries")
	wantText(t, list, http.StatusOK, "&lt;u&gt;Orders")
	if !strings.Contains(list.Body.String(), "in=salaries") {
		t.Error("a restricted table has no link")
	}
	wantText(t, get("/ui/catalog?in=a.b&tab=properties"), http.StatusOK, "&lt;b&gt;")
	table := get("/ui/catalog/table?in=a.b&in=x%26y")
	wantText(t, table, http.StatusOK, "bucket(4, id), at", "team", "pii: no", "&lt;u&gt;")
	wantText(t, get("/ui/catalog/table?in=a.b&in=x%26y&tab=details"), http.StatusOK, "not sorted", "s3://b/&lt;i&gt;")
	wantText(t, get("/ui/catalog/table?in=a.b&in=x%26y&tab=columns"), http.StatusOK, "pii: no", "&lt;u&gt;")
	if body := get("/ui/catalog/table?in=a.b&in=x%26y&tab=snapshots").Body.String(); strings.Index(body, ">delete<") > strings.Index(body, ">append<") {
		t.Error("the newest snapshot is not the first one")
	}
	wantText(t, get("/ui/catalog/table?in=a.b"), http.StatusNotFound)
	wantText(t, get("/ui/catalog/view?in=a.b&in=v"), http.StatusForbidden)
}

func TestTasksPage(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/tasks"] = `{"tasks":[
		{"id":"t1","kind":"purge","status":"waiting","namespace":["a"],"name":"x.y","last_error":"<b>"},
		{"id":"t2","kind":"purge","status":"done","namespace":["a"],"name":"z","finished_at":"2026-01-02T03:04:05Z"}],"next_page_token":"n"}`
	a.responses["POST /management/v1/tasks/t1/cancel"] = `{}`
	w := visit{path: "/ui/tasks?status=waiting", key: key}.of(t, a, withKeys)
	wantText(t, w, http.StatusOK, "a.&#34;x.y&#34;", "&lt;b&gt;", `href="/ui/tasks/cancel?id=t1"`, `href="/ui/tasks?page=n&amp;status=waiting"`)
	if strings.Contains(w.Body.String(), "id=t2") {
		t.Error("an ended task can be stopped")
	}
	if got := a.asked[0].URL.Query().Get("status"); got != "waiting" {
		t.Errorf("the API is asked for the status %q", got)
	}
	wantSeeOther(t, visit{method: http.MethodPost, path: "/ui/tasks/cancel?id=t1", key: key}.of(t, a, withKeys), "/ui/tasks?done=cancel")
}

func TestConnectPage(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /v1/config"] = `{"overrides":{"prefix":"lake"}}`
	a.responses[connection("lake")] = onMinIO
	a.responses[whoami] = strings.Replace(a.responses[whoami], "default", "lake", 1)
	w := visit{path: "https://example.com/ui/connect", key: key}.of(t, a, withKeys)
	wantText(t, w, http.StatusOK, "from pyiceberg.catalog", "spark.sql.catalog.floeberg.uri=https://example.com\n", "rest-catalog.warehouse=lake\n", "ATTACH &#39;lake&#39;",
		"&#39;warehouse&#39; = &#39;lake&#39;", "DataLakeCatalog(&#39;https://example.com/v1&#39;)")
	if body := w.Body.String(); strings.Contains(body, "=default") || strings.Contains(body, "127.0.0.1") || strings.Contains(body, key) {
		t.Errorf("an example is not for this cluster:\n%s", body)
	}
}

func TestClusterPageShowsProxies(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/cluster"] = strings.Replace(status, "{", `{"virtual_ip":{"address":"10.0.0.10","holders":[]},"proxies":[{"node":"n1","state":"stopped"},
		{"node":"n2","state":"serving","certificate":{"subject":"CN=catalog","expires_at":"2031-01-02T03:04:05Z"}}],`, 1)
	wantText(t, visit{path: "/ui/cluster", key: key}.of(t, a, withKeys), http.StatusOK, "No machine holds the virtual IP", ">stopped<", "CN=catalog", "2031-01-02")
}
