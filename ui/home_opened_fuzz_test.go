package ui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// openTable opens the page of a table. It sends the cookie of recently opened tables, and returns the cookie's new value.
func openTable(t *testing.T, a *api, opened string) string {
	t.Helper()
	const name = "floeberg_opened"
	a.responses["GET /v1/default/namespaces/a/tables/t"] = `{"metadata":{"schemas":[{}],"partition-specs":[{}],"sort-orders":[{}]}}`
	page := visit{path: "/ui/catalog/table?warehouse=default&in=a&in=t", key: key, cookies: []*http.Cookie{{Name: name, Value: opened}}}
	for _, cookie := range page.send(t, a, withKeys).Result().Cookies() {
		if cookie.Name == name {
			return cookie.Value
		}
	}
	t.Fatal("the page sets no cookie")
	return ""
}

// FuzzOpenedCookie checks the cookie of recently opened tables. The cookie must preserve a table's name, whatever characters the name
// contains. The console must ignore the cookie of another user. If the browser sends arbitrary text in the cookie, the new cookie must still
// have at most four tables, and no partial names.
func FuzzOpenedCookie(f *testing.F) {
	f.Add("lake", "orders", "in=a&in=b?in=c?%zz")
	f.Add("a?b", `&;" é`, strings.Repeat("in=a&in=b?", 6))
	f.Fuzz(func(t *testing.T, warehouse, table, more string) {
		entry := url.Values{"warehouse": {warehouse}, "in": {"sales", table}}.Encode()
		if len(entry) > 900 || (&http.Cookie{Name: "n", Value: more}).Valid() != nil {
			return // the cookie can't hold it
		}
		a := newAPI()
		sent := openTable(t, a, "") + "?" + entry + "?" + more
		entries := strings.Split(openTable(t, a, sent), "?")[1:]
		if len(entries) < 2 || len(entries) > 4 || entries[1] != entry {
			t.Fatalf("got %q from %q", entries, sent)
		}
		for _, kept := range entries {
			if query, err := url.ParseQuery(kept); err != nil || len(query["in"]) < 2 {
				t.Fatalf("%q is not the name of a table", kept)
			}
		}
		a.responses[whoami] = strings.Replace(a.responses[whoami], "id-ann", "id-bob", 1)
		if got := openTable(t, a, sent); strings.Count(got, "?") != 1 {
			t.Fatalf("another user gets %q", got)
		}
	})
}
