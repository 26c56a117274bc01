//go:build !race

package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// lent extends tenantPolicies. It gives the tenant beta all permissions in the shared warehouse, but with a row filter that hides all rows.
const lent = tenantPolicies + `
	@id("lent") @row_filter("false")
	permit (principal in Floeberg::Tenant::"beta", action, resource in Floeberg::Warehouse::"default");`

// A restricted caller gets a table's metadata only if its client enforces restrictions, and the response then includes the restrictions.
// This holds for every route.
func TestNoRouteShowsARestrictedTableAsItIs(t *testing.T) {
	t.Parallel()
	// Restricted callers may see the list of changes, which has the names of properties but not their values.
	const property = "only-in-the-changes"
	const marker = "only-in-the-metadata"
	const commit = `{"requirements":[],"updates":[{"action":"set-properties","updates":{"` + property + `":"` + marker + `"}}]}`
	newNode := func() *tenants {
		s := newTenants(t)
		s.ask("acme", "POST", "/v1/default/namespaces/acme/tables/t", commit).Want(t, s, 200)
		s.PutPolicies("", lent)
		return s
	}
	unchanged := newNode()
	shown := 0
	for _, r := range unchanged.routes {
		name := r.Method + " " + r.Path
		if !strings.Contains(r.Path, "/tables") && !strings.Contains(r.Path, "/register") && !strings.Contains(r.Path, "/transactions") {
			continue
		}
		sent := bodies[name]
		if !r.Body {
			sent = []string{""}
		} else if sent == nil {
			sent = []string{"{}"}
		}
		for _, body := range sent {
			for _, announced := range []bool{false, true} {
				s := unchanged
				if r.Method != http.MethodGet && r.Method != http.MethodHead {
					s = newNode() // the route may change or delete its object
				}
				fill := s.fill(place{"default", "acme"}, "beta")
				a := apitest.Ask{Method: r.Method, Path: fill.Replace(r.Path), As: "beta", Body: fill.Replace(body), Header: http.Header{}}
				if announced {
					a.Header.Set("X-Iceberg-Client-Capabilities", "read-restrictions")
				}
				response := a.Of(s).Body.String()
				listsChanges := strings.HasSuffix(r.Path, "/history") || strings.HasSuffix(r.Path, "/changes")
				showsName := !listsChanges && strings.Contains(response, property)
				switch {
				case !showsName && !strings.Contains(response, marker):
				case !announced:
					t.Errorf("%s %s shows %s", name, a.Body, response)
				case !strings.Contains(response, `"read-restrictions":{"required-row-filter":false}`):
					t.Errorf("%s %s shows without restrictions %s", name, a.Body, response)
				default:
					shown++
				}
			}
		}
	}
	if shown < 2 {
		t.Errorf("%d answers show a table: load and commit do", shown)
	}
}
