package ui_test

import (
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestNamespacesShowTheirDescriptions(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "key:ann", "sales")
	for namespace, text := range map[string]string{"sales": "All <orders>\nsince 2020", "sales%1Feu": "Europe", "payroll": "Confidential"} {
		n.send("/v1/default/namespaces/"+namespace+"/properties", client.Object{"updates": client.Object{"comment": text}})
	}
	list := n.open("ann", "/ui/catalog")
	wantText(t, list, http.StatusOK, "All &lt;orders&gt;")
	wantNoText(t, list, "Confidential")
	wantNoText(t, n.open("ann", "/ui/catalog?tab=namespace&filter=confidential"), "payroll")
	wantText(t, n.open("ann", "/ui/catalog?in=payroll&tab=namespace"), http.StatusNotFound)
	wantRows(t, n.open("admin", "/ui/catalog?tab=namespace&filter=confidential"), 1, "payroll")

	sales := n.open("ann", "/ui/catalog?in=sales")
	wantText(t, sales, http.StatusOK, "Europe", "class=\"comment description\" dir=\"auto\">All &lt;orders&gt;\nsince 2020")
	wantNoText(t, sales, "Edit description")
	const form = "/ui/catalog/properties?in=sales&warehouse=default&description=yes"
	if got := n.linkTo(n.open("admin", "/ui/catalog?in=sales"), "Edit description"); got != form {
		t.Errorf("the link leads to %s", got)
	}
}
