package tables_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/policy"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// loadedLabels returns the labels in the response to a load, or "" if there are none.
func loadedLabels(t testing.TB, h http.Handler, path string) string {
	t.Helper()
	body := apitest.Decode[map[string]json.RawMessage](t, apitest.Ask{Method: "GET", Path: path}.Want(t, h, 200))
	return string(body["labels"])
}

func TestLabels(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	other := admintest.Node(s, "n2")
	admintest.MakeTable(t, h, "t")
	admintest.MakeView(t, h)
	for _, tc := range []struct {
		labels, entry string
		field         string
	}{{admintest.LabelsOfT, admintest.ClientTables + "/t", "1"}, {admintest.LabelsOfV, admintest.ClientViews + "/v", "4"}} {
		change := func(body string) {
			t.Helper()
			apitest.Ask{Method: "PATCH", Path: tc.labels, Body: body}.Want(t, h, 204)
		}
		if got := loadedLabels(t, h, tc.entry); got != "" {
			t.Errorf("%s has labels at first: %s", tc.entry, got)
		}
		tag := apitest.Ask{Method: "GET", Path: tc.entry}.Want(t, h, 200).Header().Get("ETag")
		cached := apitest.Ask{Method: "GET", Path: tc.entry, Header: http.Header{"If-None-Match": {tag}}}
		cached.Want(t, other, 304)

		change(`{"labels":{"pii":"yes","tier":"gold","old":"1"},"fields":[{"field_id":` + tc.field + `,"labels":{"pii":""}}]}`)
		cached.Want(t, other, 200)
		change(`{"labels":{"old":null,"tier":"silver","unknown":null}}`)
		want := `{"object-labels":{"pii":"yes","tier":"silver"},"fields":[{"field-id":` + tc.field + `,"labels":{"pii":""}}]}`
		if got := loadedLabels(t, other, tc.entry); got != want {
			t.Errorf("load: %s, want %s", got, want)
		}
		got := apitest.Decode[management.Labels](t, apitest.Ask{Method: "GET", Path: tc.labels, As: "reader"}.Want(t, other, 200))
		if got.Labels["tier"] != "silver" || len(got.Fields) != 1 || got.Fields[0].Labels["pii"] != "" {
			t.Errorf("labels: %+v", got)
		}

		for body, says := range map[string]string{
			`{"labels":{"a=b":"c"}}`:                                  "Invalid label",
			`{"labels":{"a-":"c"}}`:                                   "Invalid label",
			`{"labels":{"a":"\u0007"}}`:                               "control",
			`{"labels":{"a":"` + strings.Repeat("x", 257) + `"}}`:     "256 bytes",
			`{"fields":[{"field_id":9,"labels":{"a":"b"}}]}`:          "no column with field id 9",
			`{"fields":[{"field_id":4294967297,"labels":{"a":"b"}}]}`: "field_id",
			`{"fields":[{"labels":{"a":"b"}}]}`:                       "field_id",
			`{"labels":["a"]}`:                                        "object",
			`{"labels":{"l1":"","l2":"","l3":""` + many() + `}}`:      "at most 50",
		} {
			w := apitest.Ask{Method: "PATCH", Path: tc.labels, Body: body}.Want(t, h, 400)
			if message := apitest.ErrorOf(t, w).Error.Message; !strings.Contains(message, says) {
				t.Errorf("%s: %s", body, message)
			}
		}
		// A writer may not change labels, because that could lift a mask.
		for _, method := range []string{"PATCH", "DELETE"} {
			apitest.Ask{Method: method, Path: tc.labels, Body: `{}`, As: "writer"}.WantError(t, h, 403, "ForbiddenException")
		}
		if now := loadedLabels(t, h, tc.entry); now != want {
			t.Errorf("refused changes changed %s to %s", want, now)
		}
		apitest.Ask{Method: "DELETE", Path: tc.labels}.Want(t, other, 204)
		if got := loadedLabels(t, h, tc.entry); got != "" {
			t.Errorf("after the removal: %s", got)
		}
		cached.Want(t, other, 304)
	}
	for _, query := range []string{"", "?table=t", "?namespace=a", "?namespace=a&table=t&view=v"} {
		apitest.Ask{Method: "GET", Path: admintest.LabelsPath + query}.WantError(t, h, 400, "BadRequestException")
	}
	apitest.Ask{
		Method: "PATCH", Path: admintest.LabelsPath + "?namespace=a&table=none", Body: `{"labels":{"a":"b"}}`,
	}.WantError(t, h, 404, "NoSuchTableException")
	apitest.Ask{Method: "GET", Path: admintest.LabelsPath + "?namespace=a&view=none"}.WantError(t, h, 404, "NoSuchViewException")
}

func many() string {
	var b strings.Builder
	for c := 'a'; c <= 'z'; c++ {
		b.WriteString(`,"` + string(c) + `":"","` + string(c) + `2":""`)
	}
	return b.String()
}

// After a rename, a table's labels apply to both its new name and its old name.
func TestLabelsStayWithTheirName(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	location := admintest.MakeTable(t, h, "t")
	const set = `{"labels":{"pii":"yes"},"fields":[{"field_id":1,"labels":{"pii":"yes"}}]}`
	want := `{"object-labels":{"pii":"yes"},"fields":[{"field-id":1,"labels":{"pii":"yes"}}]}`
	apitest.Ask{Method: "PATCH", Path: admintest.LabelsOfT, Body: set}.Want(t, h, 204)
	expect := func(when, name, want string) {
		t.Helper()
		if diff := cmp.Diff(want, loadedLabels(t, h, admintest.ClientTables+"/"+name)); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", when, diff)
		}
	}
	// The column is renamed, and then dropped.
	schema := func(id, fields string) string {
		return `{"requirements":[],"updates":[{"action":"add-schema","schema":{"type":"struct","schema-id":` + id + `,"fields":[` + fields + `]}},{"action":"set-current-schema","schema-id":-1}]}`
	}
	apitest.Ask{Method: "POST", Path: admintest.ClientTables + "/t", Body: schema("1", `{"id":1,"name":"y","type":"long","required":false}`)}.Want(t, h, 200)
	expect("column renamed", "t", want)
	apitest.Ask{Method: "POST", Path: admintest.ClientTables + "/t", Body: schema("2", `{"id":2,"name":"z","type":"long","required":false}`)}.Want(t, h, 200)
	expect("column dropped", "t", want)
	apitest.Ask{Method: "PATCH", Path: admintest.LabelsOfT, Body: `{"fields":[{"field_id":1,"labels":{"a":"b"}}]}`}.Want(t, h, 400)

	rename := func(from, to string) {
		t.Helper()
		apitest.Ask{Method: "POST", Path: "/v1/default/tables/rename", Body: `{"source":{"namespace":["a","b.c"],"name":"` + from + `"},"destination":{"namespace":["a","b.c"],"name":"` + to + `"}}`}.Want(t, h, 204)
	}
	rename("t", "u")
	expect("renamed", "u", want)
	admintest.MakeTable(t, h, "t")
	expect("another table with the old name", "t", want)
	apitest.Ask{Method: "DELETE", Path: admintest.ClientTables + "/t"}.Want(t, h, 204)
	rename("u", "t")
	apitest.Ask{Method: "POST", Path: "/v1/default/namespaces/a%1Fb.c/register", Body: `{"name":"t","overwrite":true,"metadata-location":"` + location + `"}`}.Want(t, h, 200)
	expect("replaced", "t", want)
	apitest.Ask{Method: "DELETE", Path: admintest.ClientTables + "/t"}.Want(t, h, 204)
	admintest.MakeTable(t, h, "t")
	expect("dropped and created", "t", want)
}

// Policies that use labels take effect on all nodes at once, for both listings and loads.
func TestPoliciesByLabel(t *testing.T) {
	t.Parallel()
	s := apitest.NewSite(t)
	nodes := make([]http.Handler, 2)
	for i := range nodes {
		opts := s.Options("n" + string(rune('1'+i)))
		opts.ReadRestrictions = true
		nodes[i] = admintest.Handler(s, opts, s.Catalog(), policy.Options{ReadRestrictions: true})
	}
	h, other := nodes[0], nodes[1]
	admintest.MakeTable(t, h, "t")
	admintest.MakeTable(t, h, "u")
	admintest.MakeView(t, h)
	s.PutPolicies("", `
		@id("admin") permit (principal in Floeberg::Group::"admin", action, resource);
		@id("reader") @column_mask("{\"labels\":{\"secret\":\"show-last-4\"}}")
		permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource);
		@id("writer") permit (principal in Floeberg::Group::"writer", action in [Floeberg::Action::"Read", Floeberg::Action::"Write"], resource);
		@id("pii") forbid (principal, action, resource) when { resource has labels && resource.labels.contains("pii") } unless { principal in Floeberg::Group::"admin" };
		@id("frozen") forbid (principal, action in Floeberg::Action::"Write", resource is Floeberg::Table) when { resource.labels.contains("frozen") };`)
	label := func(query, body string) {
		t.Helper()
		apitest.Ask{Method: "PATCH", Path: query, Body: body}.Want(t, h, 204)
	}
	visible := func(path string) string {
		t.Helper()
		list := apitest.Decode[struct{ Identifiers []struct{ Name string } }](t, apitest.Ask{Method: "GET", Path: path, As: "reader"}.Want(t, other, 200))
		names := ""
		for _, id := range list.Identifiers {
			names += id.Name
		}
		return names
	}
	load := apitest.Ask{
		Method: "GET", Path: admintest.ClientTables + "/t", As: "reader", Header: http.Header{"X-Iceberg-Client-Capabilities": {"read-restrictions"}},
	}
	view := apitest.Ask{Method: "GET", Path: admintest.ClientViews + "/v", As: "reader"}
	commit := apitest.Ask{
		Method: "POST", Path: admintest.ClientTables + "/t", As: "writer",
		Body: `{"requirements":[],"updates":[{"action":"set-properties","updates":{"a":"b"}}]}`,
	}
	for range 2 {
		tag := load.Want(t, other, 200).Header().Get("ETag")
		view.Want(t, other, 200)
		if tables, views := visible(admintest.ClientTables), visible(admintest.ClientViews); tables != "tu" || views != "v" {
			t.Errorf("without labels there are %q and %q", tables, views)
		}
		label(admintest.LabelsOfT, `{"labels":{"pii":"yes"}}`)
		label(admintest.LabelsOfV, `{"labels":{"pii":"yes"}}`)
		load.WantError(t, other, 404, "NoSuchTableException")
		view.WantError(t, other, 404, "NoSuchViewException")
		if tables, views := visible(admintest.ClientTables), visible(admintest.ClientViews); tables != "u" || views != "" {
			t.Errorf("with a label there are %q and %q", tables, views)
		}
		apitest.Ask{Method: "GET", Path: admintest.ClientTables + "/t"}.Want(t, other, 200)
		apitest.Ask{Method: "DELETE", Path: admintest.LabelsOfT}.Want(t, h, 204)
		apitest.Ask{Method: "DELETE", Path: admintest.LabelsOfV}.Want(t, h, 204)

		label(admintest.LabelsOfT, `{"labels":{"frozen":""}}`)
		commit.WantError(t, other, 403, "ForbiddenException")
		label(admintest.LabelsOfT, `{"labels":{"frozen":null}}`)
		commit.Want(t, other, 200)

		// The policy's mask shows only the last characters of a value. The column's type does not support this mask, so the next stricter
		// mask applies.
		label(admintest.LabelsOfT, `{"fields":[{"field_id":1,"labels":{"secret":""}}]}`)
		const masked = `"read-restrictions":{"required-column-projections":[{"field-id":1,"action":"mask-to-fixed-value"}]}`
		cached := load
		cached.Header = http.Header{"X-Iceberg-Client-Capabilities": {"read-restrictions"}, "If-None-Match": {tag}}
		if body := cached.Want(t, other, 200).Body.String(); !strings.Contains(body, masked) {
			t.Errorf("the column is not masked: %s", body)
		}
		apitest.Ask{Method: "GET", Path: admintest.ClientTables + "/t", As: "reader"}.WantError(t, other, 403, "ForbiddenException")
		explained := apitest.Decode[management.PolicyExplanation](t, apitest.Ask{Method: "POST", Path: "/management/v1/policies/explain", Body: `{"principal":{"id":"x","groups":["reader"]},
			"action":"LoadTable","resource":{"type":"Table","warehouse":"default","namespace":["a","b.c"],"name":"t"}}`}.Want(t, other, 200))
		if len(explained.Restrictions) != 1 || explained.Restrictions[0].LabelMask["secret"] != "show-last-4" || !strings.Contains(string(*explained.ReadRestrictions), `"field-id":1`) {
			t.Errorf("explained: %+v", explained)
		}
		label(admintest.LabelsOfT, `{"fields":[{"field_id":1,"labels":{"secret":null}}]}`)
		apitest.Ask{Method: "GET", Path: admintest.ClientTables + "/t", As: "reader"}.Want(t, other, 200)
	}
}
