package admin_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// FuzzRequests sends arbitrary paths and bodies to the management API. No request may cause a panic or an internal
// error, and each error must have a valid error body.
func FuzzRequests(f *testing.F) {
	_, h := admintest.NewNode(f)
	apitest.Ask{Method: "POST", Path: "/v1/default/namespaces", Body: `{"namespace":["a"]}`}.Want(f, h, 200)
	methods := []string{"GET", "POST", "DELETE", "PUT", "PATCH"}
	for _, seed := range []struct{ path, body string }{
		{"/cluster", ""},
		{"/cluster/verify?deep=true", ""},
		{"/members", ""},
		{"/cluster/join", `{"addresses":["127.0.0.1:1"]}`},
		{"/cluster/transfer", `{"to":"n2"}`},
		{"/cluster/members/n2/promote", ""},
		{"/tasks?status=done&page_size=1&page_token=x", ""},
		{"/tasks/0198f2e4-9f8e-7c3a-8e7b-5a3d2c1b0a99/cancel", ""},
		{"/labels?namespace=a&table=t", `{"labels":{"a":null},"fields":[{"field_id":1,"labels":{"a":"b"}}]}`},
		{"/warehouses?page_size=0", ""},
		{"/warehouses/default", ""},
		{"/warehouses/default/connection", ""},
		{"/warehouses/default/restrictions?path=a&type=mask", `{"type":"filter","path":["a"],"column":"c","in":["1"],"except":["key:x"]}`},
		{"/warehouses/default/restrictions/renames?path=a&page_size=1", ""},
		{"/warehouses/default/restrictions/renames/drop", `{"path":["a","t"],"from":"c","to":"d"}`},
		{"/warehouses/default/namespaces?parent=a&page_token=x", ""},
		{"/warehouses/default/labels/vacant?namespace=a&page_token=x", ""},
		{"/warehouses/default/grants?path=a%1Fb&kind=view&holder=key:x", `{"level":"own","holder":"user:trino:x","path":["a"],"kind":"namespace"}`},
		{"/warehouses/default/grants/revoke", `{"level":"read","holder":"group:g","path":["a","\u0000"]}`},
		{"/warehouses/default/access?path=a%1Fb&kind=view&name=x&page_token=MQ", ""},
		{"/warehouses/default/grants/rename?path=a%1Fb&to=c", ""},
		{"/warehouses/default/readers?path=a%1Fb", ""},
		{"/warehouses/default/namespaces/a/tables/t/verify", ""},
		{"/warehouses/default/namespaces/a/tables/t/snapshots?limit=1", ""},
		{"/warehouses/default/namespaces/a%1Fb/tables/%2F/rebuild", ""},
		{"/warehouses/default/namespaces/a/tables/t/reports", ""},
		{"/warehouses/default/namespaces/a/tables/t/rows?limit=1", ""},
	} {
		for method := range methods {
			f.Add(uint8(method), seed.path, seed.body)
			f.Add(uint8(method), seed.path, `{"addresses":null,"to":7}`)
		}
	}
	f.Fuzz(func(t *testing.T, method uint8, path, body string) {
		verb := methods[int(method)%len(methods)]
		r, err := http.NewRequest(verb, "http://h/management/v1"+path, strings.NewReader(body))
		if err != nil || !strings.HasPrefix(path, "/") || strings.Contains(path, "keyring") || strings.Contains(path, "log-level") || strings.Contains(path, "support") {
			t.Skip("no HTTP server hands out such a request, or no cluster is behind it here")
		}
		r.Header.Set("X-Api-Key", apitest.KeyOf(authz.GroupAdmin))
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		switch {
		case w.Code >= 500 && w.Code != http.StatusServiceUnavailable:
			t.Fatalf("%s %q %q: %d %s", verb, path, body, w.Code, w.Body)
		case w.Code >= 400:
			apitest.ErrorOf(t, w)
		}
	})
}
