package ui_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/ui"
)

const labelsAPI, labelsPage = "PATCH /management/v1/labels", "/ui/catalog/table/labels?in=a&in=b"

// postLabel submits the form for labels. It passes the body of the resulting PATCH request to the given callback.
func postLabel(a *api, form url.Values, changed func(body string)) *httptest.ResponseRecorder {
	a.responses[labelsAPI] = `{}`
	r := httptest.NewRequest(http.MethodPost, labelsPage, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.AddCookie(&http.Cookie{Name: "floeberg_key", Value: key})
	w := httptest.NewRecorder()
	ui.New(ui.Options{SignIn: true, NodeID: "n1", Logger: slog.New(slog.DiscardHandler)})(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPatch {
			body, _ := io.ReadAll(r.Body)
			changed(string(body))
		}
		a.ServeHTTP(w, r)
	})).ServeHTTP(w, r)
	return w
}

func TestLabelsFormNamesColumnsByID(t *testing.T) {
	t.Parallel()
	const (
		labels = `{"field-id":1,"labels":{"pii":"one"}},{"field-id":2,"labels":{"pii":"two"}},{"field-id":3,"labels":{"pii":"dropped"}}`
		before = `{"id":1,"name":"id","type":"int"},{"id":2,"name":"b","type":"int"}`
		after  = `{"id":1,"name":"b","type":"int"},{"id":2,"name":"b_old","type":"int"}`
	)
	shown := tableWithSchemas(labels, before)
	wantWords(t, get(t, shown, labelsPage), "pii | two | b |", "pii | dropped | #3 |")
	wantText(t, get(t, shown, labelsPage), http.StatusOK, `name="field" value="2"> <button class="quiet danger" name="remove" value="yes" aria-label="Remove pii b"`, `name="schema" value="0"`)
	wantText(t, get(t, shown, labelsPage+"&field=2"), http.StatusOK, `value="b" readonly> <input type="hidden" name="field" value="2">`)
	for form, want := range map[string]string{
		"remove=yes&name=pii&field=2":      `"field_id":2,"labels":{"pii":null}`,
		"remove=yes&name=pii&field=3":      `"field_id":3,"labels":{"pii":null}`,
		"name=k&value=v&field=2&schema=0":  `"field_id":2,"labels":{"k":"v"}`,
		"name=k&value=v&column=b&schema=1": `"field_id":1,"labels":{"k":"v"}`,
		"name=k&value=v&schema=0":          `{"labels":{"k":"v"}}`,
		"name=k&value=v&column=b&schema=0": "The columns have changed",
		"name=k&value=v&field=x":           "there is no column",
	} {
		values, _ := url.ParseQuery(form)
		var sent string
		w := postLabel(tableWithSchemas(labels, before, after), values, func(body string) { sent = body })
		if !strings.Contains(want, "{") {
			wantText(t, w, http.StatusOK, want)
			want = ""
		}
		if !strings.Contains(sent, want) || want == "" && sent != "" {
			t.Errorf("for %s the API got %q, want %q", form, sent, want)
		}
	}
}

func TestColumnsWithOneFullName(t *testing.T) {
	t.Parallel()
	a := tableWithSchemas(`{"field-id":2,"labels":{"pii":"inner"}},{"field-id":3,"labels":{"pii":"outer"}}`,
		`{"id":1,"name":"to","type":{"type":"struct","fields":[{"id":2,"name":"city","type":"string"}]}},{"id":3,"name":"to.city","type":"int"}`)
	wantWords(t, get(t, a, labelsPage), "pii | inner | to.city |", "pii | outer | to.city |")
	wantWords(t, post(t, a, labelsPage, url.Values{"name": {"k"}, "column": {"to.city"}, "schema": {"0"}}), "several columns", "#2, #3")
}

func TestLabelThatLocksTheUserOut(t *testing.T) {
	t.Parallel()
	a, form := tableWithSchemas("", ""), url.Values{"name": {"lock"}, "value": {"1"}}
	wantSeeOther(t, postLabel(a, form, func(string) {}), labelsPage+"&warehouse=default&done=set")
	const next = "/ui/catalog?in=a&warehouse=default&done=hidden-table"
	wantSeeOther(t, postLabel(a, form, func(string) { delete(a.responses, tableAPI) }), next)
	a.responses["GET /v1/default/namespaces/a"], a.responses[whoami] = `{}`, caller(authz.ActionGetConfig)
	wantWords(t, get(t, a, next), "The change was saved. You can no longer open the table.")
}

func TestPurgeThatKeepsDataFiles(t *testing.T) {
	t.Parallel()
	const page = "/ui/catalog/table/drop?in=a&in=b"
	for gc, keeps := range map[string]bool{"false": true, "": true, "TRUE": false} {
		a := newAPI()
		a.responses[tableAPI] = `{"metadata":{"properties":{"gc.enabled":"` + gc + `"},"schemas":[{}],"partition-specs":[{}],"sort-orders":[{}]}}`
		a.responses["DELETE /v1/default/namespaces/a/tables/b"] = `{}`
		shown, stale, text, done := "", "yes", "Also delete its files.", "purge"
		if keeps {
			shown, stale, text, done = "yes", "", "Its data files stay", "purge-metadata"
		}
		wantText(t, get(t, a, page), http.StatusOK, text, `name="keeps_data" value="`+shown+`"`)
		wantWords(t, post(t, a, page, url.Values{"confirm": {"b"}, "purge": {"yes"}, "keeps_data": {stale}}), "Nothing was dropped. The property gc.enabled has changed")
		wantSeeOther(t, post(t, a, page, url.Values{"confirm": {"b"}, "purge": {"yes"}, "keeps_data": {shown}}), "/ui/catalog?in=a&warehouse=default&done="+done)
	}
}

func TestRenameNeedsTheRightToCreate(t *testing.T) {
	t.Parallel()
	a := tableWithSchemas("", "")
	a.responses[whoami] = caller(authz.ActionGetConfig, authz.ActionLoadTable, authz.ActionRenameTable)
	w := get(t, a, tablePage+"&tab=access")
	wantWords(t, w, "may not rename")
	wantNoText(t, w, "/table/rename")
	a.responses[whoami] = caller(authz.ActionGetConfig, authz.ActionLoadTable, authz.ActionRenameTable, authz.ActionCreateTable)
	wantText(t, get(t, a, tablePage+"&tab=access"), http.StatusOK, "may rename", "/table/rename")
}

func TestHiddenNamespacesAreNoEmptyCatalog(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /v1/default/namespaces"] = `{"namespaces":[]}`
	wantWords(t, get(t, a, "/ui/catalog"), "No namespaces here", "Connect an engine")
	a.responses[whoami] = caller(authz.ActionGetConfig, authz.ActionListNamespaces)
	w := get(t, a, "/ui/catalog")
	wantWords(t, w, "You see no namespace", "The search finds")
	wantNoText(t, w, "Connect an engine")
}
