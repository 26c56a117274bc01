package rest_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// overtaken is a catalog that lets a test run other requests in the middle of a call. The hook "before" runs after the authorization and
// before the catalog operation. The hook "after" runs after a load.
type overtaken struct {
	*catalog.Catalog
	before, after func()
}

func (c overtaken) LoadTable(ctx context.Context, warehouse string, id catalog.Identifier, opts catalog.LoadOptions) (*catalog.Table, error) {
	c.before()
	defer c.after()
	return c.Catalog.LoadTable(ctx, warehouse, id, opts)
}

func (c overtaken) DropTable(ctx context.Context, ch ledger.Change, warehouse string, id catalog.Identifier, purge bool) (uint64, error) {
	c.before()
	return c.Catalog.DropTable(ctx, ch, warehouse, id, purge)
}

func TestRulesHoldWhileTablesSwapNames(t *testing.T) {
	t.Parallel()
	for _, request := range []ask{{method: "GET", path: table}, {method: "GET", path: table + "/credentials"}, {method: "DELETE", path: table}} {
		s, f := newSite(t), newFakeStore()
		h := s.node("n1")
		createNamespace(t, h, "a")
		ask{method: "POST", path: tables, body: strings.Replace(createTableBody("t"), `"x"`, `"plain"`, 1)}.want(t, h, 200)
		ask{method: "POST", path: tables, body: createTableBody("secret")}.want(t, h, 200)
		s.GiveKey("member", "team")
		s.putGrant("default", "a", "write")
		s.PutRules("a", &state.Rule{Column: "x", Mask: "replace-with-null", For: []string{"group:team"}})
		request.as, request.header = "member", vended
		node := func(before, after func()) http.Handler {
			return s.node("n2", f.gives(t), func(o *nodeOptions) { o.Catalog = overtaken{s.Catalog(), before, after} })
		}
		swap := func() {
			for _, names := range [][2]string{{"t", "tmp"}, {"secret", "t"}, {"tmp", "secret"}} {
				body := `{"source":{"namespace":["a"],"name":"` + names[0] + `"},"destination":{"namespace":["a"],"name":"` + names[1] + `"}}`
				ask{method: "POST", path: "/v1/default/tables/rename", body: body}.want(t, h, 204)
			}
		}
		if w := request.of(node(sync.OnceFunc(swap), func() {})); w.Code != 403 || !strings.Contains(w.Body.String(), "mask of column x on namespace a") {
			t.Fatalf("%s %s after a swap: %d %s", request.method, request.path, w.Code, w.Body)
		}
		swap()
		if request.method == "GET" {
			if w := request.of(node(sync.OnceFunc(swap), sync.OnceFunc(swap))); w.Code != 200 || strings.Contains(w.Body.String(), "/a/secret") {
				t.Errorf("%s after a swap and back: %d %s", request.path, w.Code, w.Body)
			}
		}
		value := ""
		commit := func() {
			value += "v"
			ask{method: "POST", path: table, body: `{"requirements":[],"updates":[{"action":"set-properties","updates":{"k":"` + value + `"}}]}`}.want(t, h, 200)
		}
		if w := request.of(node(commit, func() {})); w.Code >= 300 || value != "v" {
			t.Errorf("%s %s during commits took %d attempts: %d %s", request.method, request.path, len(value), w.Code, w.Body)
		}
	}
}

// maskedSite returns a site with the table a.t. The table's location is the directory a/t, and its data is in a/data. A mask that covers the
// table applies to the key "member", which is a writer. The last result is the location of the table's metadata file.
func maskedSite(t *testing.T) (s *site, h http.Handler, file string) {
	t.Helper()
	s = newSite(t)
	h = s.node("n1")
	createNamespace(t, h, "a")
	createNamespace(t, h, "b")
	s.GiveKey("member", "team", "writer")
	s.PutRules("a", &state.Rule{Column: "X", Mask: "replace-with-null", For: []string{"group:team"}})
	body := `{"name":"t","schema":` + oneColumn + `,"location":"` + s.Root + `/default/a/t","properties":{"write.data.path":"` + s.Root + `/default/a/data"}}`
	return s, h, *apitest.Decode[loaded](t, ask{method: "POST", path: tables, body: body}.want(t, h, 200)).MetadataLocation
}

func TestRulesGuardTheFilesThatATableLeaves(t *testing.T) {
	t.Parallel()
	for _, leave := range []ask{{method: "DELETE", path: table}, {method: "POST", path: table + "/unregister"}} {
		s, h, file := maskedSite(t)
		create := func(more string) ask {
			return ask{method: "POST", path: "/v1/default/namespaces/b/tables", as: "member", body: `{"name":"u","schema":` + oneColumn + `,` + more + `}`}
		}
		share := create(`"properties":{"write.data.path":"` + s.Root + `/default/a/data"}`)
		share.want(t, h, 403)
		if w := leave.of(h); w.Code >= 300 {
			t.Fatal(w.Body)
		}
		share.want(t, h, 403)
		for _, directory := range []string{"/a", "/a/t", "/a/t/metadata", "/a/data"} {
			create(`"location":"`+s.Root+"/default"+directory+`"`).want(t, h, 403)
			create(`"stage-create":true,"location":"`+s.Root+"/default"+directory+`"`).want(t, h, 403)
		}
		create(`"location":"`+s.Root+`/default/a/t2"`).want(t, h, 200)
		register := ask{method: "POST", path: "/v1/default/namespaces/b/register", as: "member", body: `{"name":"t","metadata-location":"` + file + `"}`}
		register.want(t, h, 403)
		s.PutRules("a", &state.Rule{Column: "x", Mask: "replace-with-null", Except: []string{"group:team"}}, &state.Rule{Column: "other", Mask: "replace-with-null"})
		register.want(t, h, 200)
	}
}

func TestRestrictedWriterCreatesNothingThatItCannotUse(t *testing.T) {
	t.Parallel()
	s, h, _ := maskedSite(t)
	elsewhere := ask{method: "POST", path: "/v1/default/namespaces/b/tables", body: `{"name":"t","schema":` + oneColumn + `}`}
	file := *apitest.Decode[loaded](t, elsewhere.want(t, h, 200)).MetadataLocation
	ask{method: "POST", path: "/v1/default/namespaces/b/tables/t/unregister"}.want(t, h, 200)
	creates := []ask{
		{path: tables, body: `{"name":"u","schema":` + oneColumn + `}`},
		{path: tables, body: `{"name":"v","stage-create":true,"schema":` + oneColumn + `}`},
		{path: "/v1/namespaces/a/tables", body: `{"name":"w","schema":` + oneColumn + `}`},
		{path: "/v1/default/namespaces/a/register", body: `{"name":"x","metadata-location":"` + file + `"}`},
		{path: "/v1/default/namespaces/a/views", body: `{"name":"y","schema":` + oneColumn + `,"view-version":` + oneVersion + `,"properties":{}}`},
	}
	for _, create := range creates {
		create.method, create.as = "POST", "member"
		if w := create.want(t, h, 403); !strings.Contains(w.Body.String(), "--except") {
			t.Errorf("%s: %s", create.path, w.Body)
		}
	}
	s.PutRules("a", &state.Rule{Column: "other", Mask: "replace-with-null"})
	for _, create := range creates {
		create.method, create.as = "POST", "member"
		create.want(t, h, 200)
	}
}

func TestRulesSurviveAnOverwrite(t *testing.T) {
	t.Parallel()
	s, h, file := maskedSite(t)
	rename := `{"action":"add-schema","schema":` + strings.Replace(oneColumn, `"x"`, `"y"`, 1) + `},{"action":"set-current-schema","schema-id":-1}`
	ask{method: "POST", path: table, body: `{"requirements":[],"updates":[` + rename + `]}`}.want(t, h, 200)
	overwrite := ask{method: "POST", path: "/v1/default/namespaces/a/register", body: `{"name":"t","overwrite":true,"metadata-location":"` + file + `"}`}
	mask := func(column string) *state.Rule {
		return &state.Rule{Column: column, Mask: "replace-with-null", For: []string{"group:team"}}
	}
	s.PutRules("a", mask("y"))
	overwrite.want(t, h, 400)
	s.PutRules("a", mask("y"), mask("x"))
	overwrite.want(t, h, 200)
}

const oneVersion = `{"version-id":1,"schema-id":0,"timestamp-ms":1,"summary":{},"default-namespace":["a"],"representations":[{"type":"sql","sql":"SELECT 1","dialect":"spark"}]}`

func TestRestrictedWriterAddsNoColumnThatLocksItOut(t *testing.T) {
	t.Parallel()
	_, h, _ := maskedSite(t)
	named := func(column string) string { return strings.Replace(oneColumn, `"x"`, `"`+column+`"`, 1) }
	post := func(path, body string) ask {
		return ask{method: "POST", path: "/v1/default/" + path, as: "member", body: body}
	}
	post("namespaces/a/tables", `{"name":"u","schema":`+named("id")+`}`).want(t, h, 200)
	post("namespaces/a/views", `{"name":"v","schema":`+named("id")+`,"view-version":`+oneVersion+`,"properties":{}}`).want(t, h, 200)
	for column, status := range map[string]int{"x": 403, "y": 200} {
		add := `"requirements":[],"updates":[{"action":"add-schema","schema":` + named(column) + `}`
		post("namespaces/a/tables/u", `{`+add+`]}`).want(t, h, status)
		version := strings.Replace(oneVersion, `"schema-id":0`, `"schema-id":-1`, 1)
		post("namespaces/a/views/v", `{`+add+`,{"action":"add-view-version","view-version":`+version+`},{"action":"set-current-view-version","view-version-id":-1}]}`).want(t, h, status)
		if status == 403 {
			post("transactions/commit", `{"table-changes":[{"identifier":{"namespace":["a"],"name":"u"},`+add+`]}]}`).want(t, h, status)
		}
	}
	for _, entry := range []string{"tables/u", "views/v"} {
		ask{method: "DELETE", path: "/v1/default/namespaces/a/" + entry, as: "member"}.want(t, h, 204)
	}
}

func TestRenameLiftsNoRuleUnlessAsked(t *testing.T) {
	t.Parallel()
	s, h, _ := maskedSite(t)
	ask{method: "POST", path: "/v1/default/namespaces/a/views", body: `{"name":"v","schema":` + oneColumn + `,"view-version":` + oneVersion + `,"properties":{}}`}.want(t, h, 200)
	ask{method: "POST", path: tables, body: strings.Replace(createTableBody("plain"), `"x"`, `"y"`, 1)}.want(t, h, 200)
	for kind, from := range map[string]string{"table": "a.t", "view": "a.v"} {
		if w := renameOf(kind, from, "b.t__dbt_backup").want(t, h, 400); !strings.Contains(w.Body.String(), "floeberg "+kind+" rename") {
			t.Errorf("the refusal lacks the fix: %s", w.Body)
		}
	}
	renameOf("table", "a.plain", "b.plain").want(t, h, 204)
	renameOf("table", "a.t", "a.u").want(t, h, 204)
	s.PutRules("b", &state.Rule{Column: "x", Mask: "replace-with-null", For: []string{"group:guests"}})
	renameOf("table", "a.u", "b.t").want(t, h, 400)
	s.PutRules("b", &state.Rule{Column: "x", Mask: "replace-with-null", For: []string{"group:team"}})
	renameOf("table", "a.u", "b.t").want(t, h, 204)

	onTable := state.RuleScope{Warehouse: "default", Namespace: []string{"b"}, Entry: "t"}
	s.Log.Put(t, onTable.Key(), &state.Rules{Rules: []*state.Rule{{Column: "x", Values: []string{"1"}, For: []string{"group:team"}}}})
	renameOf("table", "b.t", "b.old").want(t, h, 400)
	renameOf("table", "b.t", "b.t__dbt_backup").want(t, h, 204)
	renameOf("table", "b.t__dbt_backup", "b.t").want(t, h, 204)
	lift := renameOf("table", "b.t", "b.old")
	lift.header = http.Header{"Floeberg-Lift-Restrictions": {"true"}}
	lift.want(t, h, 204)
}

func renameOf(kind, from, to string) ask {
	identifier := func(name string) string {
		return `{"namespace":["` + strings.Replace(name, ".", `"],"name":"`, 1) + `"}`
	}
	return ask{method: "POST", path: "/v1/default/" + kind + "s/rename", body: `{"source":` + identifier(from) + `,"destination":` + identifier(to) + `}`}
}

func TestRestrictionsOfOneTableSurviveRenames(t *testing.T) {
	t.Parallel()
	for name, restrict := range map[string]func(*site){
		"mask": func(s *site) {
			on := state.RuleScope{Warehouse: "default", Namespace: []string{"b"}, Entry: "t"}
			s.Log.Put(s.T, on.Key(), &state.Rules{Rules: []*state.Rule{{Column: "x", Mask: "replace-with-null", For: []string{"group:team"}}}})
		},
		"policy": func(s *site) {
			s.PutPolicies("default", `@column_mask("{\"x\":\"replace-with-null\"}")
				permit (principal in Floeberg::Group::"team", action in Floeberg::Action::"Read", resource == Floeberg::Table::"default/b/t");`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h, _ := maskedSite(t)
			restrict(s)
			const inB = "/v1/default/namespaces/b/tables"
			renameOf("table", "b.t", "b.old").want(t, h, 404)
			ask{method: "POST", path: inB, body: createTableBody("t__dbt_tmp")}.want(t, h, 200)
			from := "t__dbt_tmp"
			for _, to := range []string{"t", "t__dbt_backup", "t"} {
				ask{method: "GET", path: inB + "/" + from, as: "member"}.want(t, h, 403)
				for _, escape := range []string{"b.old", "b.u__dbt_tmp", "b.t__dbt_tmp__dbt_tmp"} {
					renameOf("table", "b."+from, escape).want(t, h, 400)
				}
				renameOf("table", "b."+from, "b."+to).want(t, h, 204)
				from = to
			}
			lift := renameOf("table", "b.t", "b.old")
			lift.header = http.Header{"Floeberg-Lift-Restrictions": {"true"}}
			lift.want(t, h, 204)
			ask{method: "GET", path: inB + "/old", as: "member"}.want(t, h, 200)
		})
	}
}

func TestRenameBetweenPolicies(t *testing.T) {
	t.Parallel()
	s, h, _ := maskedSite(t)
	s.PutRules("a")
	// The table has no column "region", so the filter hides all rows.
	filter := func(group, table string) string {
		return `@row_filter("{\"type\":\"eq\",\"term\":\"region\",\"value\":\"EU\"}")
			permit (principal in Floeberg::Group::"` + group + `", action in Floeberg::Action::"Read", resource == Floeberg::Table::"default/` + table + `");`
	}
	s.PutPolicies("default", filter("team", "a/t")+filter("team", "b/same")+filter("guests", "b/other"))
	renameOf("table", "a.t", "a.t__dbt_backup").want(t, h, 204)
	ask{method: "GET", path: table + "__dbt_backup", as: "member"}.want(t, h, 403)
	renameOf("table", "a.t__dbt_backup", "b.other").want(t, h, 400)
	renameOf("table", "a.t__dbt_backup", "b.same").want(t, h, 204)
}

func TestRenameLiftsNoForbid(t *testing.T) {
	t.Parallel()
	const team = `principal in Floeberg::Group::"team"`
	for name, policy := range map[string]string{
		"head":      `forbid (` + team + `, action, resource == Floeberg::Table::"default/a/t");`,
		"condition": `forbid (principal, action, resource is Floeberg::Table) when { ` + team + ` && resource.name == "t" };`,
		"other people under the new name": `forbid (principal, action, resource is Floeberg::Table)
			when { resource.name == "t" && ` + team + ` || resource.name == "u" && principal in Floeberg::Group::"guests" };`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, h, _ := maskedSite(t)
			s.PutRules("a")
			s.PutPolicies("default", policy)
			ask{method: "POST", path: tables, body: createTableBody("t__dbt_tmp")}.want(t, h, 200)
			renameOf("table", "a.t", "a.u").want(t, h, 400)
			renameOf("table", "a.t", "a.t__dbt_backup").want(t, h, 204)
			for _, suffix := range []string{"__dbt_tmp", "__dbt_backup"} {
				ask{method: "GET", path: table + suffix, as: "member"}.want(t, h, 404)
				ask{method: "POST", path: table + suffix, as: "member", body: `{"requirements":[],"updates":[]}`}.want(t, h, 404)
				ask{method: "DELETE", path: table + suffix, as: "member"}.want(t, h, 404)
				ask{method: "GET", path: table + suffix, as: "writer"}.want(t, h, 200)
				renameOf("table", "a.t"+suffix, "a.u").want(t, h, 400)
			}
			if w := (ask{method: "GET", path: tables, as: "member"}).want(t, h, 200); strings.Contains(w.Body.String(), "dbt") {
				t.Errorf("the list has a forbidden table: %s", w.Body)
			}
			renameOf("table", "a.t__dbt_tmp", "a.t").want(t, h, 204)
		})
	}
}

func TestForbidsThatLeaveRenamesAlone(t *testing.T) {
	t.Parallel()
	s, h, _ := maskedSite(t)
	s.PutPolicies("default", `
		forbid (principal in Floeberg::Group::"guests", action, resource in Floeberg::Namespace::"default/a");
		forbid (principal in Floeberg::Group::"guests", action, resource) unless { context.source_ip.isInRange(ip("10.0.0.0/8")) };
		forbid (principal in Floeberg::Group::"guests", action, resource is Floeberg::Table) unless { principal.name == resource.top };
		forbid (principal in Floeberg::Group::"team", action in Floeberg::Action::"Write", resource == Floeberg::Table::"default/a/t");
		forbid (principal in Floeberg::Group::"team", action, resource is Floeberg::Table) when { resource.name like "*__dbt_tmp" };`)
	renameOf("table", "a.t", "a.u").want(t, h, 204)
	renameOf("table", "a.u", "a.u__dbt_tmp").want(t, h, 204)
	renameOf("table", "a.u__dbt_tmp", "a.v").want(t, h, 400)
	renameOf("table", "a.u__dbt_tmp", "a.u").want(t, h, 204)
}
