package rule_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestAccessListKnowsTheGroupsOfRestrictedKeys(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.GiveKey("loader", "etl")
	for _, text := range []string{"own key:ann sales", "read key:bob sales", "read key:loader sales", "read user:trino:cy sales"} {
		m.Grant(200, "", text)
	}
	m.restrict("ann", management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "data", Except: []string{"group:etl", "group:others", "key:ann"}})
	m.restrict("ann", management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "id", For: []string{"group:others"}})
	list := apitest.Decode[management.AccessList](t,
		admintest.JSONRequest(t, "ann", "GET", admintest.WarehousesPath+"/default/access?kind=table&path=sales%1Ft", nil).Want(t, m.Node, 200))
	got := map[string]string{}
	for _, h := range list.Holders {
		if h.Holder.Kind != "group" {
			got[h.Holder.String()] = fmt.Sprint(h.Restricted, h.Rules, h.Groups)
		}
	}
	want := map[string]string{
		"key:ann": "false [] []", "key:loader": "false [] []", "key:bob": "true [mask of column id on namespace sales] []",
		"user:trino:cy": "true [mask of column data on namespace sales (unless in group:etl or group:others)] []",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("access (-want +got):\n%s", diff)
	}
}

func TestRenameWarnsAboutTheMasksOfPolicies(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "write key:bob sales")
	m.Grant(200, "", "write key:bob hr")
	const analysts = `permit (principal in Floeberg::Group::"analysts", action == Floeberg::Action::"LoadTable", resource in Floeberg::Namespace::"default/sales");`
	m.Want(200, "", "PUT", "/management/v1/policies?warehouse=default", client.Object{
		"text": `@id("private") @column_mask("{\"data\":\"replace-with-null\"}") ` + analysts +
			`@id("labelled") @column_mask("{\"labels\":{\"pii\":\"replace-with-null\"}}") ` + analysts,
	})
	for _, tc := range []struct{ as, query, want string }{
		{"", "path=sales%1Ft&to=hr%1Fnew", "private"},
		{"bob", "path=sales%1Ft&to=hr%1Fnew", "of a policy does not apply to the new name"},
		{"", "path=sales%1Ft&to=sales%1Feu%1Fnew", ""},
		{"", "path=hr%1Ft&to=sales%1Fnew", ""},
	} {
		got := m.Want(200, tc.as, "GET", admintest.GrantsPath+"/rename?"+tc.query, nil)
		if strings.Contains(got, "row filter") != (tc.want != "") || !strings.Contains(got, tc.want) || strings.Contains(got, "labelled") {
			t.Errorf("%s as %q: got %s, want %q", tc.query, tc.as, got, tc.want)
		}
	}
	m.Want(204, "", "DELETE", admintest.TableAt("sales.u"), nil)
	m.Has(m.Want(200, "", "GET", admintest.GrantsPath+"/rename?path=sales%1Fu&to=hr%1Fnew&dropped=true", nil), "private")
}

func TestUndoOfARenameWarnsAboutMasks(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.restrict("", management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "data"})
	m.CreateTable("hr.staged")
	preview := "/management/v1/warehouses/default/undo?path=sales%1Fstaged&to="
	before := apitest.Decode[management.UndoPreview](t,
		admintest.JSONRequest(t, "", "GET", strings.Replace(preview, "sales", "hr", 1)+"0s", nil).Want(t, m.Node, 200)).Revision
	m.Want(204, "", "POST", "/v1/default/tables/rename", client.Object{
		"source": client.Object{"namespace": []string{"hr"}, "name": "staged"}, "destination": client.Object{"namespace": []string{"sales"}, "name": "staged"},
	})
	m.Has(m.Want(200, "", "GET", fmt.Sprint(preview, "r", before), nil), "mask of column data", "does not apply to the new name")
}

func (m fixture) previewRestriction(as string, body management.ChangeRestriction) management.RestrictionChange {
	m.T.Helper()
	return apitest.Decode[management.RestrictionChange](m.T, admintest.JSONRequest(m.T, as, "POST", restrictionsPath+"/preview", body).Want(m.T, m.Node, 200))
}

const leadsSchema = `{"type":"struct","fields":[
	{"id":1,"name":"contact","required":false,"type":{"type":"struct","fields":[{"id":3,"name":"Email","type":"string","required":false}]}},
	{"id":2,"name":"others","required":false,"type":{"type":"list","element-id":4,"element-required":false,
		"element":{"type":"struct","fields":[{"id":5,"name":"email","type":"string","required":false}]}}}]}`

func TestOlderMasksMissNestedFieldsUntilCreatedAgain(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Want(200, "", "POST", admintest.NamespaceAt("sales")+"/tables", json.RawMessage(`{"name":"leads","schema":`+leadsSchema+`}`))
	m.Grant(200, "", "read key:bob sales")
	m.PutRules("sales", &state.Rule{Column: "email", Mask: "show-last-4", For: []string{"group:others"}})
	m.Want(200, "bob", "GET", admintest.TableAt("sales.leads"), nil)
	id := m.restrictions("", "")[0].ID
	m.Has(m.Want(200, "", "GET", restrictionsPath, nil),
		`"missed_fields":{"count":2,"names":["contact.email in sales.leads","others.element.email in sales.leads"]}`,
		"floeberg mask create sales --warehouse default --id "+id)

	again := management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, ID: id}
	preview := m.previewRestriction("", again)
	m.Want(200, "bob", "GET", admintest.TableAt("sales.leads"), nil)
	made := m.restrict("", again)
	if diff := cmp.Diff(made, preview); diff != "" || !made.Updated {
		t.Errorf("updated: %v; the preview differs:\n%s", made.Updated, diff)
	}
	m.Has(fmt.Sprint(made.Restriction.Coverage.Lines()),
		"nested fields covered contact.email in sales.leads, others.element.email in sales.leads (hides all of others)")
	m.Want(403, "bob", "GET", admintest.TableAt("sales.leads"), nil)
	if got := m.Want(200, "", "GET", restrictionsPath, nil); !strings.Contains(got, `"warnings":[]`) {
		t.Errorf("the list still warns: %s", got)
	}

	// The destination has the same mask, but without Nested, so it misses nested fields. So the rename must still warn.
	m.PutRules("hr", &state.Rule{Column: "email", Mask: "show-last-4", For: []string{"group:others"}})
	m.Has(m.Want(200, "", "GET", admintest.GrantsPath+"/rename?path=sales%1Fleads&to=hr%1Fnew", nil), "mask of column email")
}

func TestPreviewNamesTheViewsThatStopWorking(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "own key:ann sales")
	for name, sql := range map[string]string{
		"sales.short": "SELECT data AS x FROM T", "sales.above": `SELECT x FROM hr."quoted"`, "hr.quoted": `SELECT 1 x FROM "lake"."sales.eu"."u$files"`,
		"hr.other": "SELECT 'sales.t' x FROM t -- sales.u", "sales.invoker": "SELECT 1 x FROM sales.t",
	} {
		namespace, view, _ := strings.Cut(name, ".")
		properties := client.Object{"trino.run-as-owner": "dbt"}
		if view == "invoker" {
			properties = client.Object{}
		}
		m.Want(200, "", "POST", admintest.NamespaceAt(namespace)+"/views", client.Object{
			"name": view, "properties": properties, "schema": json.RawMessage(`{"type":"struct","fields":[{"id":1,"name":"x","type":"string","required":false}]}`),
			"view-version": client.Object{
				"version-id": 1, "timestamp-ms": 1, "schema-id": 0, "summary": client.Object{}, "default-namespace": []string{namespace},
				"representations": []client.Object{{"type": "sql", "dialect": "trino", "sql": sql}},
			},
		})
	}
	mask := management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "data"}
	m.Has(fmt.Sprint(m.previewRestriction("", mask)), "SECURITY INVOKER", "--allow-definer-views", "no shared Trino")
	m.Has(fmt.Sprint(m.previewRestriction("", mask).Restriction.Coverage.Lines()), "{views that stop working for readers hr.quoted, sales.above, sales.short}")
	m.Has(fmt.Sprint(m.previewRestriction("ann", mask).Restriction.Coverage.Lines()),
		"{views that stop working for readers sales.above, sales.short and 1 more}")
	mask.AllowDefinerViews = true
	m.Has(fmt.Sprint(m.previewRestriction("", mask).Restriction.Coverage.Lines()), "{views that can reveal the data hr.quoted, sales.above, sales.short}")
	if left := m.restrictions("", ""); len(left) > 0 {
		t.Errorf("the previews left %+v", left)
	}
}

func TestFiltersThatLeaveNoRows(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.GiveKey("both", "eu", "us", "uk")
	m.GiveKey("no-reader", "eu", "us")
	m.Grant(200, "", "read key:both sales")
	filter := func(path, values, group string, except ...string) management.ChangeRestriction {
		return management.ChangeRestriction{Type: "filter", Path: strings.Split(path, "."), Column: "DATA", In: strings.Split(values, ","), For: strings.Fields(group), Except: except}
	}
	m.restrict("", filter("sales.eu", "EU,UK", "group:eu"))
	m.restrict("", filter("sales", "UK,IE", "group:uk"))
	for _, tc := range []struct {
		filter management.ChangeRestriction
		want   string
	}{
		{filter("sales", "US", "group:us"), "no rows are left for key:both:"},
		{filter("sales.eu.t", "EU,IE", "group:us"), "no rows are left for key:both:"},
		{filter("sales.t", "US", "group:analysts"), "no rows would be left for anyone in both group:analysts and group:uk:"},
		{filter("sales.t", "US", "", "key:both"), "no rows would be left for group:uk:"},
		{filter("sales.t", "US", "group:us", "group:uk"), ""},
		{filter("sales", "UK", "group:us"), ""},
		{filter("hr", "US", "group:us"), ""},
	} {
		got := strings.Join(m.previewRestriction("", tc.filter).Warnings, "\n")
		if strings.Contains(got, "no rows") != (tc.want != "") || !strings.Contains(got, tc.want) {
			t.Errorf("%+v: got %s\nwant %q", tc.filter, got, tc.want)
		}
	}
}

func TestCoverageNamesTablesThatRevealAMaskedColumn(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	for name, layout := range map[string]string{
		"parts":  `"partition-spec":{"fields":[{"source-id":3,"name":"p","transform":"truncate[2]"}]}`,
		"sorted": `"write-order":{"order-id":1,"fields":[{"source-id":3,"transform":"identity","direction":"asc","null-order":"nulls-first"}]}`,
		"plain":  `"properties":{}`,
	} {
		m.Want(200, "", "POST", admintest.NamespaceAt("sales")+"/tables", json.RawMessage(`{"name":"`+name+`","schema":`+leadsSchema+`,`+layout+`}`))
	}
	wantNamed := func(r management.Restriction, want ...string) {
		t.Helper()
		if diff := cmp.Diff(want, r.Coverage.Revealing.Names); diff != "" {
			t.Errorf("%s (-want +got):\n%s", r.Summary, diff)
		}
	}
	mask := func(column string) management.ChangeRestriction {
		return management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: column}
	}
	filter := management.ChangeRestriction{Type: "filter", Path: []string{"sales", "plain"}, Column: "contact.email", In: []string{"a"}}
	wantNamed(m.previewRestriction("", mask("others")).Restriction)
	wantNamed(m.previewRestriction("", filter).Restriction)
	wantNamed(m.previewRestriction("", mask("contact")).Restriction, "sales.parts (partitioned)", "sales.sorted (sorted)")
	m.Has(fmt.Sprint(m.restrict("", mask("email")).Warnings), "can infer")
	wantNamed(m.restrict("", filter).Restriction, "sales.plain (filtered)")
	for _, r := range m.restrictions("", "") {
		if r.Type == "mask" {
			wantNamed(r, "sales.parts (partitioned)", "sales.plain (filtered)", "sales.sorted (sorted)")
		}
	}
}
