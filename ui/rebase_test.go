package ui_test

import (
	"net/http"
	"strings"
	"testing"
)

// A table's page shows a warning if a table property enables rebasing for the appends of all writers.
func TestWarningOfRebases(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]bool{"true": true, "false": false} {
		a := newAPI()
		a.responses["GET /v1/default/namespaces/a/tables/t"] = `{"metadata-location":"m","metadata":{"format-version":2,"current-schema-id":0,
			"schemas":[{"schema-id":0,"fields":[]}],"partition-specs":[{"spec-id":0,"fields":[]}],"sort-orders":[{"order-id":0,"fields":[]}],
			"properties":{"floeberg.rebase-appends":"` + value + `"}}}`
		page := visit{path: "/ui/catalog/table?in=a&in=t", key: key}.of(t, a, withKeys)
		wantText(t, page, http.StatusOK)
		wantText(t, get(t, a, "/ui/catalog/table?in=a&in=t&tab=details"), http.StatusOK, "floeberg.rebase-appends")
		if body := page.Body.String(); strings.Contains(body, "the rows twice") != want || strings.Contains(body, "Floeberg-Rebase-Appends: true") != want {
			t.Errorf("with the value %s, the page is:\n%s", value, body)
		}
	}
}
