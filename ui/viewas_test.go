package ui_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

func TestViewAs(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/keys"] = `{"keys":[{"id":"key-0","name":"zoe","status":"active"},
		{"id":"key-1","principal":"key-1","name":"<b>","groups":["x","y"],"status":"active"},{"id":"key-2","principal":"key-2","name":"gone","status":"revoked"}]}`
	a.responses["GET /v1/default/namespaces"] = `{"namespaces":[]}`
	list := get(t, a, "/ui/view-as")
	wantText(t, list, http.StatusOK, "View as &lt;b&gt;")
	wantRows(t, list, 2, "&lt;b&gt; zoe")
	wantSeeOther(t, get(t, a, "/ui/view-as?warehouse=w&in=a&in=t"), "/ui/catalog/table?in=a&in=t&warehouse=w&tab=access")

	begin := visit{method: http.MethodPost, path: "/ui/view-as", key: key, form: url.Values{"id": {"key-1"}, "name": {"<b>"}, "groups": {"x, y"}}}.of(t, a, withKeys)
	wantSeeOther(t, begin, "/ui/catalog")
	cookie := begin.Result().Cookies()[0]
	if !cookie.HttpOnly || cookie.SameSite != http.SameSiteStrictMode || cookie.MaxAge != 0 {
		t.Errorf("the cookie is %v", cookie)
	}
	header := map[string]string{"Cookie": "floeberg_key=" + key + "; " + cookie.Name + "=" + cookie.Value}
	for path, want := range map[string]string{"/ui/catalog": "group=x&group=y&id=key-1&name=%3Cb%3E", "/ui/cluster": ""} {
		page := visit{path: path, header: header}.of(t, a, withKeys)
		wantText(t, page, http.StatusOK, "You see the catalog as <strong>&lt;b&gt; in x, y</strong>", "Stop")
		if got := a.asked[len(a.asked)-1].Header.Get("Floeberg-View-As"); got != want {
			t.Errorf("%s: the API is asked for %q, want %q", path, got, want)
		}
	}
	for _, path := range []string{"/ui/view-as", "/ui/sign-out"} {
		set := visit{method: http.MethodPost, path: path, header: header, form: url.Values{}}.of(t, a, withKeys).Result().Cookies()
		if last := set[len(set)-1]; last.Name != cookie.Name || last.MaxAge >= 0 {
			t.Errorf("%s does not end the view", path)
		}
	}
}

// startView submits the form of "view as". The returned function opens a page in the same browser, signed in with any key.
func (n *node) startView(as, id, groups string) (open func(as, path string) *httptest.ResponseRecorder) {
	n.t.Helper()
	ask := func(as, path, cookie string) apitest.Ask {
		return apitest.Ask{Method: http.MethodGet, Path: path, As: apitest.NoKey, Header: http.Header{"Cookie": {"floeberg_key=" + apitest.KeyOf(as) + cookie}}}
	}
	start := ask(as, "/ui/view-as", "")
	start.Method, start.Body = http.MethodPost, url.Values{"id": {id}, "groups": {groups}, "type": {"user"}}.Encode()
	start.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	cookie := start.Want(n.t, n.h, http.StatusSeeOther).Result().Cookies()[0]
	return func(as, path string) *httptest.ResponseRecorder {
		return ask(as, path, "; "+cookie.Name+"="+cookie.Value).Of(n.h)
	}
}

func TestViewAsShowsAKeyOrAGroup(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "group:analysts", "sales")
	n.grant("own", "key:olga", "payroll")
	for name, form := range map[string][2]string{"ann": {" ann ", ""}, "a member of analysts": {"", "analysts"}} {
		open := n.startView("admin", form[0], form[1])
		w := open("admin", "/ui/catalog")
		wantWords(t, w, "You see the catalog as "+name+" would", "sales")
		wantNoText(t, w, "payroll")
		wantWords(t, open("admin", ordersAccess), "analysts | group | read", "Only your own grants")
		wantWords(t, open("admin", salesAccess+"&list=grants"), "analysts | group | read")

		w = open("olga", "/ui/catalog")
		wantWords(t, w, "payroll")
		wantNoText(t, w, "You see the catalog as")
	}
}

func TestViewAsShowsNoGrantThatTheViewerMayNotSee(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.PutPolicies("", `permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Group::"owners", action == Floeberg::Action::"ShowPolicies", resource);`)
	n.grant("read", "group:owners", "sales")
	n.grant("write", "group:analysts", "sales")
	open := n.startView("olga", "", "analysts")
	wantWords(t, open("olga", ordersAccess), "No group, user or key to show")
	wantWords(t, open("olga", salesAccess+"&list=grants"), "No grants")
}

func TestViewAsIsRefused(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	wantText(t, n.open("olga", "/ui/view-as"), http.StatusForbidden, "ShowPolicies")
	wantText(t, n.submit("olga", "/ui/view-as", url.Values{"id": {"ann"}}), http.StatusForbidden, "ShowPolicies")
	wantWords(t, n.submit("admin", "/ui/view-as", url.Values{"id": {""}, "groups": {" "}}), "Enter a name, or at least one group.")
	w := n.submit("admin", "/ui/view-as", url.Values{"id": {"kim@example.com"}})
	wantText(t, w, http.StatusOK, "neither a valid API key nor a user", `value="kim@example.com"`)
}
