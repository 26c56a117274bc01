package ui_test

import (
	"net/http"
	"net/url"
	"testing"
)

func TestViewAs(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/keys"] = `{"keys":[
		{"id":"key-1","principal":"key-1","name":"<b>","groups":["x","y"],"status":"active"},{"id":"key-2","principal":"key-2","name":"gone","status":"revoked"}]}`
	a.responses["GET /v1/default/namespaces"] = `{"namespaces":[]}`
	list := get(t, a, "/ui/view-as")
	wantText(t, list, http.StatusOK, "View as &lt;b&gt;")
	wantNoText(t, list, "View as gone")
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
		wantText(t, page, http.StatusOK, "You see the catalog as <strong>&lt;b&gt;</strong>", "Stop")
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
