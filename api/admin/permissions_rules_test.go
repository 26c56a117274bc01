package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/admintest"
)

// Each request is refused if the table has a mask and the caller has no permission to drop that mask. The request succeeds if the mask is
// on another column. If the caller may drop the mask, the request succeeds too, except for requests that return the table's metadata.
func TestRulesCannotBeLifted(t *testing.T) {
	t.Parallel()
	const table = "GET " + admintest.WarehousesPath + "/default/namespaces/a/tables/t"
	for name, tc := range map[string]struct{ before, request string }{
		"load":               {"", "GET /v1/namespaces/a/tables/t"},
		"load the past":      {moveT, "GET /v1/default@$START/namespaces/a/tables/t"},
		"load before a drop": {dropT, "GET /v1/default@$START/namespaces/a/tables/t"},
		"verify":             {"", table + "/verify"},
		"directories":        {"", table + "/folders"},
		"origin":             {"", table + "/origin"},
		"reports":            {"", table + "/reports"},
		"commit":             {"", commitT},
		"transaction":        {"", inTransaction("t", setKey)},
		"overwrite":          {commitT, inA + `/register {"name":"t","metadata-location":"$TABLE","overwrite":true}`},
		"register":           {dropT, inA + `/register {"name":"x","metadata-location":"$TABLE"}`},
		"unregister":         {"", inA + "/tables/t/unregister"},
		"rename table":       {"", moveT},
		"drop table":         {"", dropT},
		"purge dropped":      {dropT, manage + `/purge {"path":["a","t"]}`},
		"purge by id":        {dropT, manage + `/purge {"path":["a","t"],"id":"$UUID"}`},
		"undrop table":       {dropT, manage + `/undrop {"kind":"table","path":["a","t"]}`},
		"undrop table as":    {dropT, undropTAs},
		"undo commit":        {commitT, undoA},
		"undo drop table":    {dropT, undoA},
		"undo rename table":  {moveT, undoA},
		"replace view":       {"", replaceV},
		"rename view":        {"", moveV},
		"drop view":          {"", dropV},
		"undrop view as":     {dropV, undropVAs},
		"undo rename view":   {moveV, undoA},
	} {
		for _, allowedBy := range []string{"another column", "owning"} {
			t.Run(name+" by "+allowedBy, func(t *testing.T) {
				t.Parallel()
				o := newOperationsTest(t)
				// The caller owns everything except the namespace that has the mask.
				owner := permitAll + withholding("DecideForUsers")[0]
				o.PutPolicies("", owner+withholding("ManageGrants Namespace a")[0])
				if tc.before != "" {
					o.must("admin", tc.before)
				}
				ask, loads := o.ask("ann", tc.request), strings.HasPrefix(name, "load")
				if ask.Header = nil; !loads {
					ask.Header = http.Header{management.OutlineHeader: {"true"}, management.LiftRestrictionsHeader: {"true"}}
				}
				o.PutRules("a", &state.Rule{Column: "X", Mask: "replace-with-null"})
				if w := ask.Of(o.h); w.Code != http.StatusForbidden && w.Code != http.StatusNotFound && !strings.Contains(w.Body.String(), "Nothing was undone") {
					t.Fatalf("with the mask: %d %s", w.Code, w.Body)
				}
				if allowedBy == "owning" {
					o.PutPolicies("", owner)
				} else {
					o.PutRules("a", &state.Rule{Column: "other", Mask: "replace-with-null"})
				}
				if w, refused := ask.Of(o.h), loads && allowedBy == "owning"; (w.Code >= 300) != refused {
					t.Fatalf("%d %s", w.Code, w.Body)
				}
			})
		}
	}
}

func TestRulesLetAdminsReassignViews(t *testing.T) {
	t.Parallel()
	o := newOperationsTest(t)
	o.PutRules("a", &state.Rule{Column: "x", Mask: "replace-with-null"})
	o.must("admin", strings.Replace(replaceV, `"k"`, `"trino.run-as-owner"`, 1))
}

func TestRulesShowInTheAccessList(t *testing.T) {
	t.Parallel()
	o := newOperationsTest(t)
	for column, want := range map[string]bool{"x": true, "other": false} {
		o.PutRules("a", &state.Rule{Column: column, Mask: "replace-with-null"})
		got := o.must("admin", "GET "+admintest.WarehousesPath+"/default/access?path=a%1Ft&kind=table").Body.String()
		if strings.Contains(got, `"restricted":true`) != want {
			t.Errorf("with a mask of %s: %s", column, got)
		}
	}
}

func TestRulesExplained(t *testing.T) {
	t.Parallel()
	o := newOperationsTest(t)
	o.PutPolicies("", permitAll)
	o.PutRules("a", &state.Rule{Column: "X", Mask: "show-last-4"}, &state.Rule{Column: "other", Mask: "show-last-4"})
	for _, object := range []*strings.Replacer{strings.NewReplacer("NAME", "t"), strings.NewReplacer("NAME", "v", "Table", "View", "table", "view")} {
		got := o.must("admin", "POST "+admintest.PoliciesPath+"/explain "+object.Replace(admintest.ExplainAnalyst)).Body.String()
		if !strings.Contains(got, "mask of column X on namespace a") || !strings.Contains(got, "mask-to-fixed-value") || strings.Contains(got, "column other") {
			t.Error(got)
		}
	}
}
