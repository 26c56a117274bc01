package rest_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
)

// If floeberg does not implement an operation of the protocol, it does not advertise the operation. A caller that may load the namespace gets
// a 406 for such an operation.
func TestUnsupportedOperations(t *testing.T) {
	t.Parallel()
	h := newSite(t).node("n1")
	createNamespace(t, h, "a")
	config := decode[struct{ Endpoints []string }](t, ask{method: "GET", path: "/v1/config"}.want(t, h, 200))
	for _, tc := range []struct{ method, path string }{
		{"GET", "/v1/default/namespaces/a/functions"},
		{"GET", "/v1/default/namespaces/a/functions/f"},
	} {
		a := ask{method: tc.method, path: tc.path}
		a.wantError(t, h, http.StatusNotAcceptable, "UnsupportedOperationException")
		a.as = "auditor"
		a.want(t, h, http.StatusNotFound)
		last := tc.path[strings.LastIndex(tc.path, "/"):]
		if slices.ContainsFunc(config.Endpoints, func(e string) bool { return strings.HasPrefix(e, tc.method) && strings.HasSuffix(e, last) }) {
			t.Errorf("%s %s is advertised", tc.method, tc.path)
		}
	}
}
