package management_test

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
			o.PutPolicies("", permitAll)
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
