package ui_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestTableShowsErasure(t *testing.T) {
	t.Parallel()
	const page = "/ui/catalog/table?in=payroll&in=salaries&tab=details"
	n := newNode(t)
	n.grant("own", "group:analysts", "payroll")
	wantNoText(t, n.open("ann", page), "<dt>Erasure")
	n.send("/v1/default/namespaces/payroll/tables/salaries", client.Object{"requirements": []any{}, "updates": []client.Object{
		{"action": "set-properties", "updates": client.Object{"floeberg.erase-within": "30d", "gc.enabled": "false"}},
	}})
	wantText(t, n.open("ann", page), http.StatusOK, "<dt>Erasure", "not proven yet; blocked: the property gc.enabled")
	wantText(t, n.open("ann", "/ui/catalog/table/drop?in=payroll&in=salaries"), http.StatusOK, "ends its erasure deadline")
}

func TestPurgeFormKnowsInheritedGCEnabled(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "group:analysts", "payroll")
	n.send("/v1/default/namespaces/payroll/properties", client.Object{"updates": client.Object{"gc.enabled": "false"}})
	wantText(t, n.open("ann", "/ui/catalog/table/drop?in=payroll&in=salaries"), http.StatusOK, "Its data files stay")
}
