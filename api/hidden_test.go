package api_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// A table or view that labels hide must look the same as one that never existed. Otherwise a response would reveal that the name has been
// used. The test calls each route while labels hide a table and a view, and again after the objects and their labels are deleted. The
// responses must match.
func TestHiddenByLabelsLooksMissing(t *testing.T) {
	t.Parallel()
	s := newTenants(t)
	s.PutPolicies("", `
		permit (principal in Floeberg::Group::"admin", action, resource);
		permit (principal in Floeberg::Tenant::"acme", action in Floeberg::Action::"Read", resource);
		permit (principal in Floeberg::Tenant::"beta", action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);
		forbid (principal, action, resource) when { resource has labels && resource.labels.contains("pii") }
		unless { principal in Floeberg::Group::"admin" };`)
	const labels = "/management/v1/labels?warehouse=default&namespace=acme&"
	entries := []string{"table=t", "view=v"}
	var asks []apitest.Ask
	fill := s.fill(place{"default", "acme"}, "beta")
	for _, as := range []string{"acme", "beta"} {
		for _, r := range s.routes {
			sent := bodies[r.Method+" "+r.Path]
			if sent == nil {
				sent = []string{map[bool]string{true: "{}"}[r.Body]}
			}
			for _, body := range sent {
				inPath := strings.Contains(r.Path, "{table}") || strings.Contains(r.Path, "{view}")
				inBody := strings.Contains(body, `"source":{"namespace":["NS"]`) || strings.Contains(body, `{"namespace":["NS"],"name":"t"},"requirements"`)
				// Skip a writer's request to create the table. The response reveals that the name is taken, as the manual documents.
				if (inPath || inBody) && (as == "acme" || !strings.Contains(body, "assert-create")) {
					asks = append(asks, s.ask(as, r.Method, fill.Replace(r.Path), fill.Replace(body)))
				}
			}
		}
		for _, entry := range entries {
			asks = append(asks, s.ask(as, "GET", labels+entry, ""), s.ask(as, "DELETE", labels+entry, ""), s.ask(as, "PATCH", labels+entry, `{"labels":{"a":"b"}}`))
		}
	}

	for _, entry := range entries {
		s.ask("admin", "PATCH", labels+entry, `{"labels":{"pii":"yes"}}`).Want(t, s, 204)
	}
	hidden := make([]string, len(asks))
	for i, a := range asks {
		hidden[i] = seen(a.Of(s))
	}
	s.ask("admin", "DELETE", "/v1/default/namespaces/acme/tables/t", "").Want(t, s, 204)
	s.ask("admin", "DELETE", "/v1/default/namespaces/acme/views/v", "").Want(t, s, 204)
	for _, entry := range entries {
		s.ask("admin", "DELETE", labels+entry, "").Want(t, s, 204)
	}
	for i, a := range asks {
		missing := seen(a.Of(s))
		// A missing table may get a 400 or 406 where a hidden table gets a 404, because a handler validates a permitted request before it
		// looks up the table. The manual documents this exception.
		faulty := strings.HasPrefix(missing, "400") || strings.HasPrefix(missing, "406")
		if missing != hidden[i] && (!faulty || !strings.HasPrefix(hidden[i], "404")) {
			t.Errorf("%s: %s %s %s: hidden:\n%s\nmissing:\n%s", a.As, a.Method, a.Path, a.Body, hidden[i], missing)
		}
	}
}
