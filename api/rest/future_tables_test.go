package rest_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

// A table must not get the same location as a namespace. The table's credentials stay valid after the table is dropped or its staging is
// abandoned, and would give access to the tables that are later created in the namespace.
func TestNoTableGetsTheLocationOfANamespace(t *testing.T) {
	t.Parallel()
	s, f := newSite(t), newFakeStore()
	h, root := s.node("n1", f.gives(t)), s.Root+"/default/"
	createNamespace(t, h, "a")
	ask{method: "POST", path: "/v1/default/namespaces", body: `{"namespace":["hr"],"properties":{"location":"` + root + `teams/hr"}}`}.want(t, h, 200)
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(t, h, 200)
	create := func(more string) ask {
		return ask{method: "POST", path: tables, as: "writer", body: `{"name":"u","schema":` + oneColumn + `,` + more + `}`}
	}
	for _, location := range []string{root + "teams", root + "teams/hr", root + "teams/hr/"} {
		for name, request := range map[string]ask{
			"stage":     create(`"stage-create":true,"location":"` + location + `"`),
			"create":    create(`"location":"` + location + `"`),
			"data path": create(`"stage-create":true,"properties":{"write.data.path":"` + location + `"}`),
			"renew":     {method: "GET", path: tables + "/u/credentials?location=" + url.QueryEscape(location)},
			"move":      {method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"set-location","location":"` + location + `"}]}`},
		} {
			request.as, request.header = "writer", vended
			if w := request.of(h); w.Code != 409 || !strings.Contains(w.Body.String(), "tables of a namespace") {
				t.Fatalf("%s at %s: %d %s", name, location, w.Code, w.Body)
			}
		}
	}
	create(`"stage-create":true,"location":"`+root+`"`).want(t, h, 403)
	for _, free := range []string{"teams/hr/u", "teams/h", "teams/hr2", "hive.db/u"} {
		create(`"stage-create":true,"location":"`+root+free+`"`).want(t, h, 200)
	}
}

// A restricted writer must not change a namespace's location. Otherwise it could get credentials for an unused directory, move the
// namespace there, and read the tables that are created later.
func TestRestrictedWriterCannotMoveANamespace(t *testing.T) {
	t.Parallel()
	s, h, _ := maskedSite(t)
	update := func(as, namespace, body string) ask {
		return ask{method: "POST", path: "/v1/default/namespaces/" + namespace + "/properties", as: as, body: body}
	}
	move := `{"updates":{"location":"` + s.Root + `/default/free"}}`
	update("member", "a", move).want(t, h, 403)
	update("member", "a", `{"updates":{"comment":"x","location":"`+s.Root+`/default/a"}}`).want(t, h, 200)
	update("member", "b", move).want(t, h, 200)
	onTable := state.RuleScope{Warehouse: "default", Namespace: []string{"b"}, Entry: "t"}
	s.Log.Put(t, onTable.Key(), &state.Rules{Rules: []*state.Rule{{Column: "x", Mask: "replace-with-null", For: []string{"group:team"}}}})
	update("member", "b", `{"removals":["location"]}`).want(t, h, 403)
	update("writer", "a", move).want(t, h, 200)
	update("member", "a", `{"removals":["location"]}`).want(t, h, 403)
}
