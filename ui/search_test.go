package ui_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"testing"
)

// queriedName matches the name of a table or view in a query to copy.
var queriedName = regexp.MustCompile(`(?:SELECT \* FROM |load_table\()(floeberg\.\S+|\(.*?\))`)

func TestSearchFindsTheNameInEachQuery(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for page, want := range map[string]struct {
		name    string
		engines int
	}{
		"/ui/catalog/table?in=sales&in=eu&in=orders": {"orders", 5},
		"/ui/catalog/view?in=sales&in=eu&in=recent":  {"recent", 1}, // it has only Spark's dialect
	} {
		w := n.open("admin", page)
		wantText(t, w, http.StatusOK, "Copy the query for Spark")
		names := queriedName.FindAllStringSubmatch(html.UnescapeString(w.Body.String()), -1)
		if len(names) != want.engines {
			t.Errorf("%s has the queries %q, want %d", page, names, want.engines)
		}
		for _, name := range names {
			wantRows(t, n.open("admin", "/ui/catalog/search?q="+url.QueryEscape(name[1])), 1, want.name)
		}
	}
}
