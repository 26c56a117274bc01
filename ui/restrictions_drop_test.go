package ui_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const salesMasks = "/ui/catalog/restrictions?in=sales&warehouse=default"

func TestTwoMasksOfAColumnHaveDifferentNames(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for _, group := range []string{"group:analysts", "group:owners"} {
		n.submit("admin", salesMasks, url.Values{"column": {"data"}, "for": {group}})
	}
	const ofAnalysts = "mask on data with replace-with-null for group:analysts in namespace sales"
	const ofOwners = "mask on data with replace-with-null for group:owners in namespace sales"
	drop := n.linkTo(n.open("admin", salesMasks), "Drop "+ofOwners)
	wantWords(t, n.open("admin", drop), "Drop the "+ofOwners+"?")
	wantWords(t, n.submit("admin", drop, url.Values{}), "The mask was dropped.", "still applies")
	w := n.open("admin", salesMasks)
	wantText(t, w, http.StatusOK, "Edit "+ofAnalysts)
	wantNoText(t, w, ofOwners)
	wantText(t, n.open("admin", drop), http.StatusConflict, "was changed or dropped")
}

func TestOwnerDropsARecordedRename(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("own", "key:olga", "sales")
	n.grant("own", "key:ann", "sales", "eu")
	n.restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "ssn", FutureColumn: true})
	schema := func(column string) object {
		return object{"type": "struct", "fields": []object{{"id": 1, "name": column, "type": "string", "required": false}}}
	}
	const tables = "/v1/default/namespaces/sales%1Feu/tables"
	n.send(tables, object{"name": "staff", "schema": schema("ssn")})
	n.send(tables+"/staff", object{"requirements": []any{}, "updates": []object{
		{"action": "add-schema", "schema": schema("tax_id")}, {"action": "set-current-schema", "schema-id": -1},
	}})
	apitest.Ask{Method: http.MethodDelete, Path: tables + "/staff"}.Want(t, n.h, http.StatusNoContent)
	n.send(tables, object{"name": "staff", "schema": schema("tax_id")})

	const name = "recorded rename of ssn to tax_id in table sales.eu.staff"
	w := n.open("ann", "/ui/catalog/restrictions?in=sales&in=eu")
	wantWords(t, w, "ssn to tax_id")
	wantNoText(t, w, "Drop "+name) // ann does not own the mask
	w = n.open("olga", salesMasks)
	wantWords(t, w, "ssn to tax_id | table sales.eu.staff", "mask on namespace sales", "covered: sales.eu.staff")
	drop := n.linkTo(w, "Drop "+name)
	wantWords(t, n.open("olga", drop), "Drop the "+name+"?", "stop covering tax_id")
	wantWords(t, n.submit("ann", drop, url.Values{}), "ManageGrants", name)
	wantWords(t, n.submit("olga", drop, url.Values{}), "The recorded rename was dropped.")
	wantNoText(t, n.open("olga", salesMasks), "tax_id", "Recorded renames")
}
