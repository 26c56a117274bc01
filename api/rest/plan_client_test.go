package rest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

var javaClient = http.Header{"X-Client-Version": {"Apache Iceberg 1.12.0"}}

// Java clients get no server-side plans for a table with row lineage. A plan has no sequence numbers, so an engine that rewrites the planned
// files would lose the lineage of the rows.
func TestNoPlansOfRowLineageForJava(t *testing.T) {
	t.Parallel()
	s, h, _ := peopleSite(t)
	s.Log.Put(t, state.WarehouseKey("default"), &state.Warehouse{Name: "default", Root: s.root + "/default", Clients: &state.WarehouseClients{ServerPlanning: true}})
	ask{method: "POST", path: planPath, body: `{}`, header: javaClient}.want(t, h, 200)
	ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"upgrade-format-version","format-version":3}]}`}.want(t, h, 200)
	create := `{"name":"%s","schema":` + peopleSchema + `,"properties":{"format-version":"3"},"stage-create":%v}`
	for _, a := range []ask{
		{method: "GET", path: table},
		{method: "GET", path: table + "?snapshots=refs"},
		{method: "POST", path: tables, body: fmt.Sprintf(create, "new", false)},
		{method: "POST", path: tables, body: fmt.Sprintf(create, "staged", true)},
	} {
		if got := decode[withAccess](t, a.want(t, h, 200)).Config["scan-planning-mode"]; got != "client" {
			t.Errorf("%s %s %s: the mode is %q", a.method, a.path, a.body, got)
		}
	}
	// A client that loaded the table before the format upgrade may still ask for a plan. The node must refuse.
	if e := (ask{method: "POST", path: planPath, body: `{}`, header: javaClient}).wantError(t, h, 406, "UnsupportedOperationException"); !strings.Contains(e.Error.Message, "row lineage") {
		t.Error(e.Error.Message)
	}
	ask{method: "POST", path: planPath, body: `{}`}.want(t, h, 200)
}

// All requests of a plan filter by the same column, even if columns are renamed between the requests.
func TestPlanKeepsItsSchema(t *testing.T) {
	t.Parallel()
	s, h, location := peopleSite(t)
	s.commitSnapshot(h, table, location, 1, s.manifestOf(location, "EU", 1), s.manifestOf(location, "US", 1))
	id := decode[planned](t, ask{method: "POST", path: planPath, body: `{"filter":{"type":"eq","term":"region","value":"US"}}`}.want(t, h, 200)).PlanID
	renamed := strings.Replace(peopleSchema, `"region"`, `"area"`, 1)
	ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"add-schema","schema":` + renamed + `},{"action":"set-current-schema","schema-id":-1}]}`}.want(t, h, 200)
	got := decode[planned](t, ask{method: "POST", path: table + "/tasks", body: `{"plan-task":"` + id + `"}`}.want(t, h, 200))
	if names := got.names(); len(names) != 1 || names[0] != "US-0" {
		t.Errorf("got %v", names)
	}
}
