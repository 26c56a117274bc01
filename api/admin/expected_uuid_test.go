package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// A table or view that has taken the name of the expected one stays as it is.
func TestExpectedUUID(t *testing.T) {
	t.Parallel()
	_, h := newNode(t)
	makeTable(t, h, "other") // and the namespace, which the view needs too
	for kind, entry := range map[string]struct {
		list, name, labels string
		create             func()
	}{
		"table": {clientTables, "t", labelsOfT, func() { makeTable(t, h, "t") }},
		"view":  {clientView, "v", labelsOfV, func() { makeView(t, h) }},
	} {
		path := entry.list + "/" + entry.name
		create := func() http.Header {
			entry.create()
			loaded := apitest.Decode[struct{ Metadata map[string]any }](t, apitest.Ask{Method: "GET", Path: path}.Want(t, h, 200))
			return http.Header{serve.ExpectedUUIDHeader: {strings.ToUpper(loaded.Metadata[kind+"-uuid"].(string))}}
		}
		dropped := create()
		apitest.Ask{Method: "DELETE", Path: path}.Want(t, h, 204)
		current := create()
		identifier := `{"namespace":["a","b.c"],"name":"` + entry.name + `"}`
		for _, change := range []apitest.Ask{
			{Method: "PATCH", Path: entry.labels, Body: `{"labels":{"a":"b"}}`},
			{Method: "DELETE", Path: entry.labels},
			{Method: "POST", Path: "/v1/default/" + kind + "s/rename", Body: `{"source":` + identifier + `,"destination":` + identifier + `}`},
			{Method: "DELETE", Path: path + "?purgeRequested=true"},
		} {
			change.Header = dropped
			if w := change.Want(t, h, 404); !strings.Contains(w.Body.String(), "another UUID") {
				t.Errorf("%s %s: %s", change.Method, change.Path, w.Body)
			}
			change.Header = current
			change.Want(t, h, 204)
		}
	}
}
