package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

// Each request is refused under a mask of the object's column, and succeeds under a mask of another column.
func TestRulesCannotBeLifted(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ before, request string }{
		"load":               {"", "GET /v1/namespaces/a/tables/t"},
		"load the past":      {moveT, "GET /v1/default@$START/namespaces/a/tables/t"},
		"load before a drop": {dropT, "GET /v1/default@$START/namespaces/a/tables/t"},
		"snapshots":          {"", "GET " + warehouses + "/default/namespaces/a/tables/t/snapshots"},
		"history":            {"", "GET " + warehouses + "/default/namespaces/a/tables/t/history"},
		"commit":             {"", commitT},
		"transaction":        {"", inTransaction("t", setKey)},
		"overwrite":          {commitT, inA + `/register {"name":"t","metadata-location":"$TABLE","overwrite":true}`},
		"unregister":         {"", inA + "/tables/t/unregister"},
		"rename table":       {"", moveT},
		"drop table":         {"", dropT},
		"purge dropped":      {dropT, manage + `/purge {"path":["a","t"]}`},
		"purge by id":        {dropT, manage + `/purge {"path":["a","t"],"id":"$UUID"}`},
		"undrop table as":    {dropT, undropTAs},
		"undo commit":        {commitT, undoA},
		"undo rename table":  {moveT, undoA},
		"replace view":       {"", replaceV},
		"rename view":        {"", moveV},
		"drop view":          {"", dropV},
		"undrop view as":     {dropV, undropVAs},
		"undo rename view":   {moveV, undoA},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := newOperationsTest(t)
			o.PutPolicies("", permitAll+withholding("DecideForUsers")[0])
			if tc.before != "" {
				o.must("admin", tc.before)
			}
			ask := o.ask("ann", tc.request)
			ask.Header = nil
			o.PutRules("a", &state.Rule{Column: "X", Mask: "replace-with-null"})
			if w := ask.Of(o.h); w.Code != http.StatusForbidden && w.Code != http.StatusNotFound && !strings.Contains(w.Body.String(), "Nothing was undone") {
				t.Fatalf("with the mask: %d %s", w.Code, w.Body)
			}
			o.PutRules("a", &state.Rule{Column: "other", Mask: "replace-with-null"})
			if w := ask.Of(o.h); w.Code >= 300 {
				t.Fatalf("with the mask of another column: %d %s", w.Code, w.Body)
			}
		})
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
		if got := o.must("admin", "GET "+warehouses+"/default/access?path=a%1Ft&kind=table").Body.String(); strings.Contains(got, `"restricted":true`) != want {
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
		got := o.must("admin", "POST "+policiesPath+"/explain "+object.Replace(askAnalyst)).Body.String()
		if !strings.Contains(got, "mask of column X on namespace a") || !strings.Contains(got, "mask-to-fixed-value") || strings.Contains(got, "column other") {
			t.Error(got)
		}
	}
}
