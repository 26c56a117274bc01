package ui_test

import (
	"net/http"
	"testing"
)

func TestTableLinksToTheFormOfItsDescription(t *testing.T) {
	t.Parallel()
	const form = "/ui/catalog/table/properties?in=sales&in=eu&in=orders&warehouse=default&description=yes"
	n := newNode(t)
	n.grant("read", "key:ann", "sales")
	add := n.linkTo(n.open("admin", ordersPage), "Add a description")
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{{"action": "set-properties", "updates": object{"comment": "one\ntwo"}}}})
	if edit := n.linkTo(n.open("admin", ordersPage), "Edit description"); add != form || edit != form {
		t.Errorf("the links are %s and %s", add, edit)
	}
	wantText(t, n.open("ann", ordersPage), http.StatusOK, "<p class=\"description\"><bdi>one\ntwo</bdi>")
	wantNoText(t, n.open("ann", ordersPage), "Edit description")
}
