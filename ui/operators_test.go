package ui_test

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/cedar"
)

// get opens a page and checks that it escapes names.
func get(t *testing.T, a *api, path string) *httptest.ResponseRecorder {
	t.Helper()
	w := visit{path: path, key: key}.of(t, a, withKeys)
	if strings.Contains(w.Body.String(), "<b>") {
		t.Errorf("%s: a text is not escaped", path)
	}
	return w
}

func post(t *testing.T, a *api, path string, form url.Values) *httptest.ResponseRecorder {
	t.Helper()
	return visit{method: http.MethodPost, path: path, form: form, key: key}.of(t, a, withKeys)
}

// wantSent checks the body of the last request with the given method that the API received.
func wantSent(t *testing.T, a *api, method, body string) {
	t.Helper()
	for i := len(a.asked) - 1; i >= 0; i-- {
		if r := a.asked[i]; r.Method == method {
			raw, err := io.ReadAll(r.Body)
			if diff := cmp.Diff(body, string(raw)); diff != "" || err != nil {
				t.Errorf("the API gets another %s: %v\n%s", method, err, diff)
			}
			return
		}
	}
	t.Errorf("the API gets no %s", method)
}

func wantNoText(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(w.Body.String(), text) {
			t.Errorf("the page has %s", text)
		}
	}
}

func TestKeyPages(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/keys"] = `{"keys":[
		{"id":"key-1","name":"<b>etl","groups":["writer"],"status":"active","principal":"key-0","created_by":"key-9","created_by_name":"boss"},
		{"id":"key-2","name":"old","groups":["admin"],"status":"rotated","expires_at":"2026-01-02T03:04:05Z"},
		{"id":"key-3","name":"gone","groups":["admin"],"status":"revoked"}],"next_page_token":"n"}`
	wantNoText(t, get(t, a, "/ui/keys"), "?id=key-1") // the user is not in the key's group
	a.responses[whoami] = strings.Replace(a.responses[whoami], `"groups":null`, `"groups":["admin"]`, 1)
	list := get(t, a, "/ui/keys")
	wantText(t, list, http.StatusOK, `href="/ui/keys/rotate?id=key-1"`, `href="/ui/keys/revoke?id=key-1"`, `href="/ui/keys/revoke?id=key-2"`,
		"2026-01-02 03:04:05 UTC", `href="/ui/keys?page=n"`, `href="/ui/keys?created_by=key-9" title="key-9">boss<`, `href="/ui/audit?principal=key-1"`,
		`class="button danger" id="revoke-key-1"`)
	wantNoText(t, list, "rotate?id=key-2", "revoke?id=key-3")
	get(t, a, "/ui/keys?created_by=key-9")
	if got := a.asked[len(a.asked)-1].URL.Query().Get("created_by"); got != "key-9" {
		t.Errorf("the API is asked for the keys of %q", got)
	}
	wantText(t, get(t, a, "/ui/keys/revoke?id=key-1"), http.StatusOK, "This is permanent")

	const made = `{"id":"key-4","name":"etl","key":"fb_secret","groups":["reader"],"warnings":["group x is not built in"]}`
	a.responses["POST /management/v1/keys"] = made
	form := url.Values{"form": newFormID(), "name": {"etl"}, "groups": {"reader, x,y,"}, "days": {"2"}}
	w := post(t, a, "/ui/keys/new", form)
	wantText(t, w, http.StatusOK, "fb_secret", "group x is not built in")
	wantSent(t, a, "POST", `{"name":"etl","groups":["reader","x","y"],"expires_in_seconds":172800}`)
	if got := w.Header().Get("Cache-Control"); got != "no-store" {
		t.Errorf("the page with the key has Cache-Control %q", got)
	}
	wantWords(t, post(t, a, "/ui/keys/new", url.Values{"form": newFormID(), "name": {"etl"}, "days": {"0.5"}}), "must be a whole number")
	a.refusals = map[string]string{"POST /management/v1/keys": "KeyRefusedException"}
	wantText(t, post(t, a, "/ui/keys/new", form), http.StatusOK, "refused &lt;b&gt;", `value="etl"`, `value="reader, x,y,"`)

	a.responses["POST /management/v1/keys/key-1/rotate"] = made
	wantText(t, post(t, a, "/ui/keys/rotate?id=key-1", nil), http.StatusOK, "fb_secret")
	a.refusals["POST /management/v1/keys/key-1/revoke"] = "CommitFailedException"
	wantText(t, post(t, a, "/ui/keys/revoke?id=key-1", nil), http.StatusOK, "refused &lt;b&gt;", "This is permanent")
}

// The API forgets an Idempotency-Key after some time, so an old form could create a second key.
func TestOldFormCreatesNoKey(t *testing.T) {
	t.Parallel()
	a := newAPI()
	for _, id := range []string{"01900000-0000-7000-8000-000000000000", "none"} {
		w := post(t, a, "/ui/keys/new", url.Values{"name": {"etl"}, "form": {id}})
		wantText(t, w, http.StatusOK, "This form has expired", `value="etl"`)
	}
	for _, r := range a.asked {
		if r.Method != http.MethodGet {
			t.Errorf("the API gets %s", r.URL)
		}
	}
}

func TestPagesOfferOnlyWhatIsAllowed(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	maps.Copy(a.responses, map[string]string{
		"GET /management/v1/keys": `{"keys":[{"id":"key-1","name":"etl","principal":"id-ann","status":"active"}]}`,
		"GET /management/v1/audit": `{"records":[{"event":"decision","decision":"deny","action":"DropTable","policies":["cluster/all","warehouse/default/p"],
			"resource":{"kind":"Table","warehouse":"default","namespace":["a"],"name":"t"}}]}`,
		"GET /management/v1/backups":            `{"backups":[{"id":"s1"}]}`,
		"GET /management/v1/backups/operations": `{}`,
		"GET /management/v1/tasks":              `{"tasks":[{"id":"t1","status":"waiting"}]}`,
		"GET /management/v1/warehouses":         `{"warehouses":[{"name":"default"}]}`,
		"GET " + policiesAPI + "/history":       `{}`,
	})
	for _, page := range []struct {
		path   string
		right  authz.Action
		offers []string
	}{
		{"/ui/keys", authz.ActionListKeys, []string{"/ui/keys/new", "/ui/keys/groups", "/ui/keys/rotate", "/ui/keys/revoke", "/ui/audit?principal"}},
		{"/ui/audit", authz.ActionReadAudit, []string{"/ui/catalog/table", "/ui/policies/set"}},
		{"/ui/backups", authz.ActionListBackups, []string{"Back up now", `name="verify"`}},
		{"/ui/tasks", authz.ActionListTasks, []string{"/ui/tasks/cancel"}},
		{"/ui/warehouses", authz.ActionListWarehouses, []string{"/ui/warehouses/new", "/ui/warehouses/settings", "/ui/catalog"}},
		{"/ui/policies/set", authz.ActionShowPolicies, []string{`href="/ui/policies/edit`}},
		{"/ui/view-as", authz.ActionShowPolicies, []string{"View as etl"}},
	} {
		a.responses[whoami] = caller(cedar.Actions()...)
		wantText(t, get(t, a, page.path), http.StatusOK, page.offers...)
		a.responses[whoami] = caller(page.right)
		limited := get(t, a, page.path)
		wantText(t, limited, http.StatusOK)
		wantNoText(t, limited, page.offers...)
	}
}

func TestAuditPage(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/audit"] = `{"records":[
		{"time":"2026-01-02T03:04:05Z","node":"n1","event":"decision","decision":"deny","principal":"key-1","principal_name":"<b>","action":"DropTable","request_id":"r&1",
			"resource":{"kind":"Table","warehouse":"lake","namespace":["a.b"],"name":"t"},"policies":["warehouse/lake/no-drops","cluster/all"],"policy_version":"cluster@2 lake@7"},
		{"time":"2026-01-02T03:04:05Z","node":"n1","event":"outcome","status":200,"index":12,"action":"ManageKeys","resource":{"kind":"Cluster"},
			"operation":"RotateKey","object":{"kind":"Key","name":"etl","id":"key-2"},"to":{"kind":"Key","name":"etl","id":"key-3"}},
		{"event":"outcome","status":204,"principal":"key-4","key_id":"key-5","operation":"DropTable","mode":"purge",
			"object":{"kind":"Table","warehouse":"main","namespace":["a"],"name":"t"}}],"default_warehouse":"main",
		"missing":[{"node":"n3","reason":"no answer"}]}`
	wantText(t, get(t, a, "/ui/audit"), http.StatusOK, `href="/ui/catalog/table?in=a.b&amp;in=t&amp;warehouse=lake"`, `href="/ui/audit?principal=key-1"`,
		`href="/ui/policies/set?version=7&amp;warehouse=lake#:~:text=%40id%28%22no%2Ddrops%22%29"`, `href="/ui/policies/set?version=2#`,
		`href="/ui/audit?request_id=r%261"`, "log entry 12", "Records of node n3 are missing",
		`bad deny">deny<`, `good">200<`, "<td>RotateKey</td>", "key etl (key-2)", "key etl (key-3)",
		"<td>DropTable (purge)</td>", "with key-5", "in warehouse lake")
	wantNoText(t, get(t, a, "/ui/audit"), "in warehouse main")
	if got := a.asked[0].URL.Query().Get("except_action"); got != "ReadAudit" {
		t.Errorf("the page lists its own requests: except_action is %q", got)
	}
	wantSeeOther(t, get(t, a, "/ui/audit?principal=&action=DropTable&since="), "/ui/audit?action=DropTable")
	get(t, a, `/ui/audit?action=ReadAudit&decision=deny&resource=a."b.c"&since=2026-01-02T03:04&until=2d&changes=yes&page=p`)
	want := "action=ReadAudit&changes=true&decision=deny&page_size=50&page_token=p&resource=a%1Fb.c&since=2026-01-02T03%3A04%3A00Z&until=2d"
	if got := a.asked[len(a.asked)-1].URL.RawQuery; got != want {
		t.Errorf("the API is asked for %s, want %s", got, want)
	}
	wantText(t, get(t, a, "/ui/audit?resource=a..b"), http.StatusOK, "an empty level in the name")
	wantText(t, get(t, a, "/ui/audit?follow=yes&action=DropTable"), http.StatusOK, `id="live"`, `name="follow" value="yes" checked`)
	if since := a.asked[len(a.asked)-1].URL.Query().Get("since"); since == "" {
		t.Error("a page that refreshes itself searches the whole log")
	}

	// The API can return an empty page with a token, because the nodes search only a part of their audit files for each page.
	a.responses["GET /management/v1/audit"] = `{"records":[],"missing":[],"warnings":["no API key has the name"],"next_page_token":"older"}`
	before := len(a.asked)
	wantText(t, get(t, a, "/ui/audit"), http.StatusOK, "No records were found", "no API key has the name", `href="/ui/audit?page=older"`)
	if len(a.asked)-before < 2 {
		t.Error("the search ends with the first empty page")
	}
}

func TestBackupPages(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/backups"] = `{"backups":[
		{"id":"s2","cluster_id":"c1","time":"2026-01-02T03:04:05Z","bytes":2000000},{"id":"s1","cluster_id":"c1","time":"2026-01-01T03:04:05Z","bytes":1}],
		"damaged":[{"id":"s0","problem":"<b>"}]}`
	a.responses["GET /management/v1/backups/operations"] = `{"operations":[
		{"id":"o3","kind":"verify","backup":"s2","status":"running","node":"n2","phase":"restoring","bytes_done":1000000},
		{"id":"o2","kind":"verify","backup":"s1","status":"done","node":"n1","finished_at":"2026-01-01T04:00:00Z"},
		{"id":"o1","kind":"verify","backup":"s1","status":"failed","node":"n1","error":"an old failure"},
		{"id":"o0","kind":"create","status":"failed","node":"n1","error":"no <b>space"}]}`
	w := get(t, a, "/ui/backups")
	wantText(t, w, http.StatusOK, "2 MB", "running restoring 1 MB", "done ", "failed: no &lt;b&gt;space", "s0 can't be restored",
		"floeberg backup restore --cluster-id c1 s2<", "--to-time 2026-01-02T03:04:05Z<")
	if strings.Contains(w.Body.String(), "an old failure") {
		t.Error("a failure is shown after a success")
	}
	a.responses["POST /management/v1/backups"], a.responses["POST /management/v1/backups/s1/verify"] = `{}`, `{}`
	wantSeeOther(t, post(t, a, "/ui/backups", nil), "/ui/backups?follow=yes")
	wantSeeOther(t, post(t, a, "/ui/backups", url.Values{"verify": {"s1"}}), "/ui/backups?follow=yes")
	if got := a.asked[len(a.asked)-1].URL.Path; got != "/management/v1/backups/s1/verify" {
		t.Errorf("the API gets %s", got)
	}
}

func TestWarehousePages(t *testing.T) {
	t.Parallel()
	a := newAPI()
	const lake = `{"name":"lake","root":"s3://<b>","allowed_roots":["s3://more"],"generation":7,"read_only":true,"delegation":"none","own_credentials":true,"credentials":"AKIA",
		"client_access":"none","client_access_note":"the store has no STS"}`
	a.responses["GET /management/v1/warehouses"] = `{"warehouses":[` + lake + `]}`
	a.responses["GET /management/v1/warehouses/lake"] = lake
	wantText(t, get(t, a, "/ui/warehouses"), http.StatusOK, `href="/ui/catalog?warehouse=lake"`, `href="/ui/warehouses/settings?name=lake"`, "<td>yes</td>")
	a.responses[whoami] = caller(authz.ActionShowWarehouse)
	w := get(t, a, "/ui/warehouses/settings?name=lake")
	wantText(t, w, http.StatusOK, "own credentials: AKIA", "no credentials (the store has no STS)")
	wantNoText(t, w, "Save", "/ui/policies", "/ui/catalog")
	a.responses[whoami] = caller(cedar.Actions()...)
	a.responses["GET /management/v1/warehouses/lake/status"] = `{"namespaces":3,"tables":100000,"views":0,"problems":{"n2":"access <b>denied"}}`
	wantText(t, get(t, a, "/ui/warehouses/settings?name=lake"), http.StatusOK, "<dd>100,000</dd>", "access &lt;b&gt;denied", "s3://more</textarea>",
		`name="read_only" value="yes" checked`, `<option selected>none`)
	wantText(t, get(t, a, "/ui/warehouses/settings"), http.StatusNotFound)

	a.responses["PATCH /management/v1/warehouses/lake"] = `{}`
	form := url.Values{"allowed": {"s3://a\r\ns3://b c\r\n"}, "planning": {"yes"}, "delegation": {""}, "delegation_shown": {"none"}, "read_only_shown": {"yes"}}
	wantSeeOther(t, post(t, a, "/ui/warehouses/settings?name=lake", form), "/ui/warehouses/settings?name=lake&done=yes")
	wantSent(t, a, "PATCH", `{"expected_generation":7,"allowed_roots":["s3://a","s3://b c"],"delegation":"","server_planning":true,"read_only":false}`)
	a.refusals = map[string]string{"PATCH /management/v1/warehouses/lake": "CommitFailedException", "POST /management/v1/warehouses": "WarehouseRefusedException"}
	wantText(t, post(t, a, "/ui/warehouses/settings?name=lake", form), http.StatusOK, "refused &lt;b&gt;")

	form = url.Values{"name": {"team"}, "root": {" s3://x "}, "access_key_id": {"AK"}, "secret_access_key": {"s3cr3t"}}
	refused := post(t, a, "/ui/warehouses/new", form)
	wantText(t, refused, http.StatusOK, "refused &lt;b&gt;", `value="team"`, `value="AK"`)
	if strings.Contains(refused.Body.String(), "s3cr3t") {
		t.Error("the form shows the secret key again")
	}
	a.refusals, a.responses["POST /management/v1/warehouses"] = nil, `{}`
	wantSeeOther(t, post(t, a, "/ui/warehouses/new", form), "/ui/warehouses/settings?name=team")
	wantSent(t, a, "POST", `{"name":"team","root":"s3://x","credentials":{"access_key_id":"AK","secret_access_key":"s3cr3t"}}`)
}
