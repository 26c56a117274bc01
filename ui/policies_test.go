package ui_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

const (
	policiesAPI = "/management/v1/policies"
	currentSet  = `{"warehouse":null,"version":3,"text":"permit (<b>);\n// ends\n","in_force":true,"author_name":"ann","comment":"<i>"}`
)

func newPolicyAPI() *api {
	a := newAPI()
	a.responses["GET "+policiesAPI] = currentSet
	a.responses["POST "+policiesAPI+"/validate"] = `{"valid":true,"policies":1,"problems":[],"more":0}`
	a.responses["POST "+policiesAPI+"/try"] = `{"decisions":9,"changed":[
		{"principal":"key-1","principal_name":"etl","action":"CommitTable","resource":{"kind":"Table","warehouse":"w","namespace":["a"],"name":"t"},"allowed":false,"policies":[],"now":[{"policy":"old"}]},
		{"principal":"key-1","principal_name":"etl","action":"CommitTable","resource":{"kind":"Table","warehouse":"w","namespace":["a"],"name":"t"},"allowed":false,"policies":[],"now":[{"policy":"old"}]},
		{"principal":"key-2","action":"DropTable","resource":null,"allowed":true,"policies":[{"policy":"new"}],"now":[]}]}`
	return a
}

func postPolicies(t *testing.T, a *api, text, step string) *httptest.ResponseRecorder {
	t.Helper()
	form := url.Values{"text": {text}, "replaces": {"3"}, "comment": {"why"}, "step": {step}}
	return visit{method: http.MethodPost, path: "/ui/policies/edit", form: form, key: key}.of(t, a, withKeys)
}

func TestPolicyPages(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	a.responses["GET "+policiesAPI+"/sets"] = `{"sets":[{"warehouse":null,"version":3},{"warehouse":"a&b","version":1}],"next_page_token":"n"}`
	a.responses["GET "+policiesAPI+"/history"] = `{"versions":[{"version":3,"comment":"<i>","in_force":true},{"version":2,"rolled_back_to":0}]}`
	a.responses["GET "+policiesAPI+"/diff"] = `{"from":2,"to":3,"diff":"@@ -1 +1 @@\n-<b>\n+new\n"}`
	get := func(path string) *httptest.ResponseRecorder {
		w := visit{path: path, key: key}.of(t, a, withKeys)
		if body := w.Body.String(); strings.Contains(body, "<b>") || strings.Contains(body, "<i>") {
			t.Errorf("%s: a text is not escaped", path)
		}
		return w
	}
	wantText(t, get("/ui/policies"), http.StatusOK, "the cluster", `href="/ui/policies/set?warehouse=a%26b"`, `page=n`)
	wantText(t, get("/ui/policies/set"), http.StatusOK, `<span id="line-1" class="">permit (&lt;b&gt;);`, "Version 0 again.", "The initial policies",
		`href="/ui/policies/diff?from=2&amp;to=3"`, `href="/ui/policies/edit"`)
	wantText(t, get("/ui/policies/diff?from=2&to=3"), http.StatusOK, `class="removed">-&lt;b&gt;`, `class="added">+new`)
	wantText(t, get("/ui/policies/edit"), http.StatusOK, ">\npermit (&lt;b&gt;);\n// ends\n</textarea>", `name="replaces" value="3"`)
	if text := get("/ui/policies/set?warehouse=a%26b").Body.String(); strings.Contains(text, "Delete") {
		t.Error("the policies of the cluster can be deleted")
	}
}

func TestPolicyErrorsAreAtTheirPlace(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	a.responses["POST "+policiesAPI+"/validate"] = `{"valid":false,"policies":0,"more":2,"problems":[{"policy":"x","line":2,"column":4,"message":"no <i>"},{"policy":null,"line":null,"column":null,"message":"too long"}]}`
	w := postPolicies(t, a, "permit\r\nä <b>, c", "")
	wantText(t, w, http.StatusOK, "Line 2, column 4", "no &lt;i&gt;", "<code>ä &lt;<mark>b&gt;</mark>, c</code>", "too long", `aria-invalid="true"`, `aria-describedby="problems"`,
		">\npermit\nä &lt;b&gt;, c</textarea>", `value="why"`)
	for _, r := range a.asked {
		if r.Method == http.MethodPut {
			t.Error("an invalid text is put")
		}
	}
}

func TestPolicyWarningsAreShown(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	a.responses["POST "+policiesAPI+"/validate"] = `{"valid":true,"policies":1,"warnings":[{"line":1,"column":9,"message":"did you mean <i>?"}],"unchecked":2}`
	const warning = "did you mean &lt;i&gt;?"
	wantText(t, get(t, a, "/ui/policies/edit"), http.StatusOK, warning, "Line 1, column 9", "too many: 2")
	wantText(t, postPolicies(t, a, "new", ""), http.StatusOK, warning, `class="danger" name="step" value="put">Apply`)
	wantText(t, postPolicies(t, a, "new", "edit"), http.StatusOK, warning, "</textarea>")
}

func TestPolicyChangeIsReviewed(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	review := postPolicies(t, a, "permit (<b>);\r\n// new\r\n", "")
	wantText(t, review, http.StatusOK, "etl", "loses", `<a href="/ui/catalog/table?in=a&amp;in=t&amp;warehouse=w">a.t</a>`, "until now permitted by old", "key-2", "gains", "permitted by new",
		`class="removed">-// ends`, `class="added">+// new`, `value="permit (&lt;b&gt;);`)
	for _, r := range a.asked {
		if r.Method == http.MethodPut {
			t.Error("the review makes the change")
		}
	}
	wantText(t, postPolicies(t, a, "new", "put"), http.StatusForbidden)
	a.responses["PUT "+policiesAPI] = `{"version":4}`
	wantSeeOther(t, postPolicies(t, a, "new\r\n", "put"), "/ui/policies/set?done=put")
	body, err := io.ReadAll(a.asked[len(a.asked)-1].Body)
	if want := `{"text":"new\n","expected_version":3,"comment":"why"}`; err != nil || string(body) != want {
		t.Errorf("put %s %v, want %s", body, err, want)
	}
	wantText(t, postPolicies(t, a, "kept", "edit"), http.StatusOK, ">\nkept</textarea>")
	wantText(t, postPolicies(t, a, "", ""), http.StatusOK, "Delete the policies of the cluster?")

	delete(a.responses, "POST "+policiesAPI+"/try")
	wantText(t, postPolicies(t, a, "new", ""), http.StatusOK, "This is unknown")
}

// If the policies have changed since the editor was opened, the author gets a notice and keeps the edited text.
func TestPolicyChangesMeanwhile(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	a.responses["GET "+policiesAPI] = strings.Replace(currentSet, `"version":3`, `"version":4`, 1)
	for _, step := range []string{"", "put"} {
		a.refusals = map[string]string{"PUT " + policiesAPI: "PoliciesChangedException"}
		wantText(t, postPolicies(t, a, "mine", step), http.StatusOK, "ann has changed these policies", "Your text was not applied", `href="/ui/policies/diff?from=3&amp;to=4"`,
			">\nmine</textarea>", `name="replaces" value="4"`)
	}
	a.responses["GET "+policiesAPI] = currentSet
	a.refusals = map[string]string{"PUT " + policiesAPI: "PolicyLockoutException"}
	wantText(t, postPolicies(t, a, "mine", "put"), http.StatusOK, "would forbid you", "Apply")
}

func TestLargeForm(t *testing.T) {
	t.Parallel()
	a := newPolicyAPI()
	wantText(t, postPolicies(t, a, strings.Repeat("a", 2<<20), "put"), http.StatusRequestEntityTooLarge, "use the floeberg command")
	if len(a.asked) > 0 {
		t.Error("a part of a form is used")
	}
}
