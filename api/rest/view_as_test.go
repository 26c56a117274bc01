package rest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/ops/audit"
)

func as(principal string) http.Header { return http.Header{"Floeberg-View-As": {principal}} }

// teamPolicies let each of the teams "a" and "b" read its own namespace. They let the group "lead" see the policies.
const teamPolicies = `
	@id("admin") permit (principal in Floeberg::Group::"admin", action, resource);
	@id("way") permit (principal, action in [Floeberg::Action::"GetConfig", Floeberg::Action::"ListNamespaces"], resource == Floeberg::Warehouse::"default");
	@id("a") permit (principal in Floeberg::Group::"a", action in Floeberg::Action::"Read", resource in Floeberg::Namespace::"default/a")
	unless { resource has labels && resource.labels.contains("pii") };
	@id("b") permit (principal in Floeberg::Group::"b", action in Floeberg::Action::"Read", resource in Floeberg::Namespace::"default/b");
	@id("lead") permit (principal in Floeberg::Group::"lead", action == Floeberg::Action::"ShowPolicies", resource);`

func teamSite(t *testing.T) (http.Handler, *audit.Log) {
	t.Helper()
	s := newSite(t)
	h, log, _ := audited(t, s)
	for _, namespace := range []string{"a", "b"} {
		createNamespace(t, h, namespace)
		ask{method: "POST", path: "/v1/default/namespaces/" + namespace + "/tables", body: createTableBody("t")}.want(t, h, 200)
	}
	s.PutPolicies("", teamPolicies)
	s.giveKey("a", "a")
	s.giveKey("b", "b")
	s.giveKey("lead", "lead", "b")
	return h, log
}

// An admin that views the catalog as another principal gets the same responses as that principal.
func TestViewAs(t *testing.T) {
	t.Parallel()
	h, log := teamSite(t)
	for _, path := range []string{
		"/v1/config", "/v1/default/namespaces", "/v1/default/namespaces/a", "/v1/default/namespaces/b", "/v1/default/namespaces/a/tables", "/v1/default/namespaces/b/tables",
		"/v1/default/namespaces/a/tables/t", "/v1/default/namespaces/b/tables/t", "/v1/default/namespaces/b/tables/none", "/v1/default/namespaces/a/views",
	} {
		for _, key := range []string{"a", "b"} {
			want := ask{method: "GET", path: path, as: key}.of(h)
			got := ask{method: "GET", path: path, header: as("id=id-" + key + "&group=" + key)}.of(h)
			if want.Code != got.Code || want.Code == 200 && want.Body.String() != got.Body.String() {
				t.Errorf("%s as %s: %d %s, want %d %s", path, key, got.Code, got.Body, want.Code, want.Body)
			}
			// A caller gains no permissions by viewing the catalog as a more privileged principal.
			own := ask{method: "GET", path: path, as: "lead"}.of(h)
			joint := ask{method: "GET", path: path, as: "lead", header: as("id=root&group=admin")}.of(h)
			if own.Code != joint.Code || own.Code == 200 && own.Body.String() != joint.Body.String() {
				t.Errorf("%s: %d %s, want %d %s", path, joint.Code, joint.Body, own.Code, own.Body)
			}
		}
	}
	recorded := map[string]bool{}
	for _, r := range find(t, log, audit.Query{Event: audit.Decision}, audit.Position{}, 1000) {
		if under, ok := r.Circumstances(); ok && under.ViewedAs != "" {
			recorded[r.Principal+" as "+under.ViewedAs+" "+r.Action+" "+string(r.Decision)] = true
		}
	}
	for _, want := range []string{"id-admin as id-a ShowPolicies allow", "id-admin as id-a LoadTable allow", "id-admin as id-a LoadTable deny", "id-lead as root ShowPolicies allow"} {
		if !recorded[want] {
			t.Errorf("%q is not in the audit log: %v", want, recorded)
		}
	}
}

func TestViewAsIsRefused(t *testing.T) {
	t.Parallel()
	h, _ := teamSite(t)
	const a = "/v1/default/namespaces/a"
	ask{method: "GET", path: a, as: "a", header: as("id=b&group=b")}.wantError(t, h, 403, "ForbiddenException")
	ask{method: "DELETE", path: a + "/tables/t", header: as("id=a&group=a")}.wantError(t, h, 400, "BadRequestException")
	ask{method: "POST", path: "/v1/default/namespaces", body: `{"namespace":["c"]}`, header: as("id=a")}.wantError(t, h, 400, "BadRequestException")
	for _, wrong := range []http.Header{as(""), as("group="), as("id=%zz"), as("id=nobody"), {"Floeberg-View-As": {"id=a", "id=b"}}} {
		ask{method: "GET", path: a, header: wrong}.wantError(t, h, 400, "BadRequestException")
	}
	// Without ListKeys, the groups of a key are unknown.
	ask{method: "GET", path: a, as: "lead", header: as("id=id-b")}.wantError(t, h, 400, "BadRequestException")
	ask{method: "GET", path: a + "/tables/t"}.want(t, h, 200)
}

// Viewing the catalog as another principal vends no credentials, and does not affect the caller's own access.
func TestViewAsGivesNoCredentials(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	h := s.node("n1", newFakeStore().gives(t))
	createNamespace(t, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t"), header: http.Header{"X-Iceberg-Access-Delegation": {"none"}}}.want(t, h, 200)
	load := func(header http.Header) bool {
		return strings.Contains(ask{method: "GET", path: table, header: header}.want(t, h, 200).Body.String(), filesSecret)
	}
	if view := as("id=x&group=admin"); load(view) || !load(nil) || load(view) {
		t.Error("a view gets credentials, or the caller gets none")
	}
}
