package ui_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestPropertiesFormLosesNoUpdate(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("write", "group:owners", "payroll")
	const table = "/v1/default/namespaces/payroll/tables/salaries"
	commit := func(name, value string) {
		n.send(table, client.Object{"requirements": []any{}, "updates": []client.Object{{"action": "set-properties", "updates": client.Object{name: value}}}})
	}
	commit("owner", "first")
	page := n.linkTo(n.open("olga", "/ui/catalog/table?in=payroll&in=salaries"), "Edit properties")
	edit := n.linkTo(n.open("olga", page), "Edit owner")
	form := n.open("olga", edit)
	wantText(t, form, http.StatusOK, `value="first"`)
	commit("team", "north")
	wantText(t, n.submit("olga", edit, filled(form, "name", "owner", "value", "second")), http.StatusOK, "The change was saved", ">second</td>", ">north</td>")

	refused := n.submit("olga", edit, filled(form, "name", "owner", "value", "third"))
	wantText(t, refused, http.StatusOK, "Nothing was changed", ">second</td>", `value="third"`)
	wantText(t, n.submit("olga", page, filled(form, "name", "owner", "remove", "yes")), http.StatusOK, "Nothing was changed", ">second</td>")
	wantText(t, n.submit("olga", page, filled(form, "name", "team", "value", "south", "seen", "")), http.StatusOK, "Nothing was changed", ">north</td>")
	wantText(t, n.submit("olga", edit, filled(refused, "name", "owner", "value", "third")), http.StatusOK, ">third</td>")
	wantNoText(t, n.submit("olga", page, filled(n.open("olga", edit), "name", "owner", "remove", "yes")), ">third</td>", "Nothing was changed")
	wantText(t, n.submit("olga", page, filled(form, "name", "format-version", "value", "3")), http.StatusOK, "not a property")

	n.grant("read", "group:analysts", "payroll")
	wantNoText(t, n.open("ann", "/ui/catalog/table?in=payroll&in=salaries"), "Edit properties")
	w := n.submit("ann", page, filled(form, "name", "new", "value", "mine"))
	wantText(t, w, http.StatusOK, `class="problem"`)
	wantNoText(t, w, ">mine</td>")

	apitest.Ask{Method: http.MethodDelete, Path: table}.Want(t, n.h, http.StatusNoContent)
	n.send("/v1/default/namespaces/payroll/tables", client.Object{"name": "salaries", "schema": client.Schema()})
	wantText(t, n.submit("olga", page, filled(form, "name", "new", "value", "mine")), http.StatusOK, "Another table has got the name")

	wantText(t, n.submit("admin", "/ui/catalog/properties?in=payroll", url.Values{"name": {"owner"}, "value": {"hr"}}), http.StatusOK, ">hr</td>")
}

// The form must not overwrite a value that it can't show. A single-line input would alter such a value, and an empty input would erase it.
func TestPropertiesFormKeepsValuesThatItCannotShow(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, value := range []string{"two\nlines", " spaces ", strings.Repeat("long", 1000)} {
		n.send("/v1/default/namespaces/payroll/properties", client.Object{"updates": client.Object{"notes": value}})
		edit := n.linkTo(n.open("admin", "/ui/catalog/properties?in=payroll"), "Edit notes")
		form := n.open("admin", edit)
		wantText(t, form, http.StatusOK, "floeberg namespace update")
		wantText(t, n.submit("admin", edit, filled(form, "name", "notes", "value", "")), http.StatusOK, "Nothing was changed")
		wantText(t, n.submit("admin", edit, filled(form, "name", "notes", "value", "short")), http.StatusOK, ">short</td>")
	}
}
