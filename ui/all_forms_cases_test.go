package ui_test

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// formCase describes how a user fills in one of the console's forms.
type formCase struct {
	// templates names the components that have the form, separated by spaces.
	templates string
	// page is the address of the page. If prepare is set, it creates the objects for the form, and may return another address.
	page    string
	prepare func(s *formSite) string
	// as is the user. Default admin.
	as, button string
	// input has alternating names and values.
	input []string
	// mistake is input that the console refuses. Without it, the test makes the API refuse the change.
	mistake []string
	// review is the button of a first form that leads to this one. That form gets the input.
	review string
	// changes is the number of changes in the log, if it is not 1.
	changes int
	// secret is true if the result has a secret, and so no redirect.
	secret bool
	// After the change, the API's response for the path "proof" contains the text "has", or lacks the text "lacks".
	proof, has, lacks string
}

const (
	inDefault    = "/management/v1/warehouses/default"
	euAPI        = "/v1/default/namespaces/sales%1Feu"
	ordersQuery  = "?warehouse=default&in=sales&in=eu&in=orders"
	ordersLabels = "/management/v1/labels?namespace=sales%1Feu&table=orders"
	allTasks     = "/management/v1/tasks"
)

func dropOrders(s *formSite) string {
	apitest.Ask{Method: http.MethodDelete, Path: ordersAPI}.Want(s.t, s.h, http.StatusNoContent)
	return ""
}

func setOwner(s *formSite) string {
	s.send(ordersAPI, object{"requirements": []any{}, "updates": []object{{"action": "set-properties", "updates": object{"owner": "first"}}}})
	return ""
}

func maskID(s *formSite) string {
	s.send(inDefault+"/restrictions", management.ChangeRestriction{Type: management.TypeMask, Path: []string{"sales"}, Column: "id", For: []string{"key:ann"}})
	return ""
}

// linkOn returns the first link on a page whose address contains a text.
func (s *formSite) linkOn(page, text string) string {
	s.t.Helper()
	for _, link := range links.FindAllStringSubmatch(s.open("admin", page).Body.String(), -1) {
		if strings.Contains(link[1], text) {
			return strings.ReplaceAll(link[1], "&amp;", "&")
		}
	}
	s.t.Fatalf("%s has no link to %s", page, text)
	return ""
}

var formCases = map[string]formCase{
	"new namespace": {
		templates: "newNamespaceForm", page: "/ui/catalog/new?warehouse=default", button: "Create", input: []string{"name", "fresh", "comment", "Why"},
		mistake: []string{"name", "a*b"}, proof: "/v1/default/namespaces", has: "fresh",
	},
	"rename": {
		templates: "renameForm", page: "/ui/catalog/table/rename" + ordersQuery, button: "Rename", input: []string{"name", "sold"},
		mistake: []string{"name", "neighbour"}, proof: euAPI + "/tables", has: "sold",
	},
	"drop": {
		templates: "dropForm", page: "/ui/catalog/table/drop" + ordersQuery, button: "Drop", input: []string{"confirm", "orders", "purge", "yes"},
		proof: euAPI + "/tables", lacks: "orders",
	},
	"set label": {
		templates: "labelsForm", page: "/ui/catalog/table/labels" + ordersQuery, button: "Set", input: []string{"name", "tier", "value", "gold"},
		proof: ordersLabels, has: "gold",
	},
	"remove label": {
		templates: "labelsForm", page: "/ui/catalog/table/labels" + ordersQuery, button: "Remove", proof: ordersLabels, lacks: "gold",
		prepare: func(s *formSite) string {
			apitest.Ask{Method: http.MethodPatch, Path: ordersLabels, Body: `{"labels":{"tier":"gold"}}`}.Want(s.t, s.h, http.StatusNoContent)
			return ""
		},
	},
	"set property": {
		templates: "propertiesForm", page: "/ui/catalog/table/properties" + ordersQuery, prepare: setOwner, button: "Set",
		input: []string{"name", "owner", "value", "second"}, proof: ordersAPI, has: "second",
	},
	"remove property": {
		templates: "propertyRow", page: "/ui/catalog/table/properties" + ordersQuery, prepare: setOwner, button: "Remove owner",
		proof: ordersAPI, lacks: "first",
	},
	"description": {
		templates: "descriptionForm", page: "/ui/catalog/view/properties?warehouse=default&in=sales&in=eu&in=recent&description=yes", button: "Save",
		input: []string{"comment", "one\ntwo"}, proof: euAPI + "/views/recent", has: `"one\ntwo"`,
	},
	"register": {
		templates: "registerForm", page: "/ui/catalog/register?warehouse=default&in=payroll", button: "Register",
		input: []string{"name", "back", "location", "FILE"},
		proof: "/v1/default/namespaces/payroll/tables", has: "back",
		prepare: func(s *formSite) string {
			s.file = s.detail("metadata file")
			apitest.Ask{Method: http.MethodPost, Path: ordersAPI + "/unregister"}.Want(s.t, s.h, http.StatusOK)
			return ""
		},
	},
	"restore": {
		templates: "droppedRow", page: "/ui/catalog/dropped?warehouse=default", prepare: dropOrders, button: "Restore", proof: euAPI + "/tables", has: "orders",
	},
	"reclaim": {
		templates: "reclaimPage", page: "/ui/catalog/usage/reclaim?warehouse=default", button: "Delete", input: []string{"confirm", "delete", "id", "ID"},
		mistake: []string{"confirm", "maybe"}, proof: allTasks, has: "purge",
		prepare: func(s *formSite) string {
			dropOrders(s)
			w := apitest.Ask{Method: http.MethodGet, Path: inDefault + "/dropped"}.Want(s.t, s.h, http.StatusOK)
			s.id = apitest.Decode[management.DroppedList](s.t, w).Dropped[0].ID
			return ""
		},
	},
	"undo": {
		templates: "undoPage", button: "Undo", proof: ordersAPI, lacks: "first",
		prepare: func(s *formSite) string {
			setOwner(s)
			return s.linkOn(ordersPage+"&tab=history", "/undo")
		},
	},
	"maintain": {templates: "maintainPage", page: "/ui/catalog/table/maintain" + ordersQuery, button: "Maintain", proof: allTasks, has: "maintain"},
	"measure":  {templates: "usagePage", page: "/ui/catalog/usage?warehouse=default", button: "Measure", proof: allTasks, has: "measure"},
	"cancel task": {
		templates: "confirmPage", button: "Cancel task", proof: allTasks, has: "cancelled",
		prepare: func(s *formSite) string {
			apitest.Ask{Method: http.MethodDelete, Path: ordersAPI + "?purgeRequested=true"}.Want(s.t, s.h, http.StatusNoContent)
			return s.linkOn("/ui/tasks", "/cancel")
		},
	},
	"grant": {
		templates: "grantForm", page: salesAccess, button: "Grant", input: []string{"holder", "crew", "level", "write"},
		proof: inDefault + "/grants?path=sales", has: "crew",
	},
	"revoke grant": {
		templates: "revokePage", button: "Revoke", proof: inDefault + "/grants?path=sales", lacks: "analysts",
		prepare: func(s *formSite) string {
			s.grant("read", "group:analysts", "sales")
			return s.linkOn(salesAccess, "/revoke")
		},
	},
	"mask": {
		templates: "restrictionForm", page: "/ui/catalog/restrictions?warehouse=default&in=sales", button: "Create",
		input: []string{"column", "id", "for", "key:ann"},
		proof: inDefault + "/restrictions?path=sales", has: "id-ann",
	},
	"drop mask": {
		templates: "dropRestrictionPage", button: "Drop", proof: inDefault + "/restrictions?path=sales", lacks: "id-ann",
		prepare: func(s *formSite) string {
			maskID(s)
			return s.linkOn("/ui/catalog/restrictions?warehouse=default&in=sales", "/restrictions/drop")
		},
	},
	"drop recorded rename": {
		templates: "dropRestrictionPage", button: "Drop", proof: inDefault + "/restrictions/renames?path=sales", lacks: "tax_id",
		prepare: func(s *formSite) string {
			s.send(inDefault+"/restrictions", management.ChangeRestriction{
				Type: management.TypeMask, Path: []string{"sales"}, Column: "ssn", FutureColumn: true, For: []string{"key:ann"},
			})
			schema := func(column string) object {
				return object{"type": "struct", "fields": []object{{"id": 1, "name": column, "type": "string", "required": false}}}
			}
			s.send(euAPI+"/tables", object{"name": "staff", "schema": schema("ssn")})
			s.send(euAPI+"/tables/staff", object{"requirements": []any{}, "updates": []object{
				{"action": "add-schema", "schema": schema("tax_id")}, {"action": "set-current-schema", "schema-id": -1},
			}})
			apitest.Ask{Method: http.MethodDelete, Path: euAPI + "/tables/staff"}.Want(s.t, s.h, http.StatusNoContent)
			s.send(euAPI+"/tables", object{"name": "staff", "schema": schema("tax_id")})
			return s.linkOn("/ui/catalog/restrictions?warehouse=default&in=sales", "to=tax_id")
		},
	},
	"table maintenance": {
		templates: "tableSwitchForm", button: "Turn", proof: ordersAPI, has: "floeberg.maintenance",
		prepare: func(s *formSite) string { return s.linkOn(ordersPage, "/ui/warehouses/maintenance") },
	},
	"offboard": {
		templates: "offboardPage", button: "Revoke", changes: 2, proof: inDefault + "/grants?path=sales", lacks: "id-ann",
		prepare: func(s *formSite) string {
			s.grant("read", "key:ann", "sales")
			return s.linkOn("/ui/people/access?id=id-ann", "/offboard")
		},
	},
	"edit policies": {
		templates: "policyEditor policyReview", page: "/ui/policies/edit?warehouse=other", review: "Check", button: "Apply",
		input: []string{"text", "// mine\n" + permitCrew, "comment", "Why"}, proof: "/management/v1/policies?warehouse=other", has: "mine",
	},
	"delete policies": {
		templates: "policySetPage", page: "/ui/policies/set?warehouse=other", review: "Delete", button: "Delete",
		proof: "/management/v1/policies?warehouse=other", lacks: "crew",
		prepare: func(s *formSite) string {
			s.PutPolicies("other", permitCrew)
			return ""
		},
	},
	"new warehouse": {
		templates: "newWarehousePage", page: "/ui/warehouses/new", button: "Create", input: []string{"name", "team", "root", "ROOT/team", "purge_delay", "3d"},
		mistake: []string{"purge_delay", "3"}, proof: "/management/v1/warehouses", has: "team",
	},
	"warehouse settings": {
		templates: "warehousePage", page: "/ui/warehouses/settings?name=other&done=yes", button: "Save",
		input: []string{"read_only", "yes", "delegation", "none", "purge_delay", "14d"}, mistake: []string{"purge_delay", "14"},
		proof: "/management/v1/warehouses/other", has: `"read_only":true`,
	},
	"warehouse maintenance": {
		templates: "switchPage", page: "/ui/warehouses/maintenance?name=other", button: "Save", input: []string{"expire", "yes"},
		proof: "/management/v1/warehouses/other", has: `"maintenance":"expire"`,
	},
	"new key": {
		templates: "newKeyForm", page: "/ui/keys/new", button: "Create", input: []string{"name", "etl", "groups", "reader", "days", "2"},
		mistake: []string{"days", "0"}, secret: true, proof: "/management/v1/keys", has: "etl",
	},
	"key groups": {
		templates: "keyGroupsForm", page: "/ui/keys/groups?id=id-ann&had=analysts", button: "Change", input: []string{"groups", "crew"},
		proof: "/management/v1/keys", has: "crew",
	},
	"rotate key": {templates: "confirmPage", page: "/ui/keys/rotate?id=id-ann", button: "Rotate", secret: true, proof: "/management/v1/keys", has: `"rotated"`},
	"revoke key": {templates: "confirmPage", page: "/ui/keys/revoke?id=id-ann", button: "Revoke", proof: "/management/v1/keys", has: `"revoked"`},
	"token":      {templates: "connectPage", page: "/ui/connect", as: signedInPerson, button: "Create a token", secret: true},
	"login": {
		templates: "confirmLoginPage", as: signedInPerson, button: "Confirm",
		prepare: func(s *formSite) string {
			_, code, err := s.logins.Start(s.t.Context(), "192.0.2.1", "192.0.2.0")
			if err != nil {
				s.t.Fatal(err)
			}
			return fmt.Sprint(management.LoginPage, "?code=", code)
		},
	},
	"transfer":      {templates: "confirmPage", page: "/ui/cluster/transfer?id=n2", button: "Make leader"},
	"promote":       {templates: "confirmPage", page: "/ui/cluster/promote?id=n2", button: "Give a vote"},
	"remove node":   {templates: "confirmPage", page: "/ui/cluster/remove?id=n2", button: "Remove"},
	"back up":       {templates: "backupsPage", page: "/ui/backups", button: "Back up now"},
	"verify backup": {templates: "backupRow", page: "/ui/backups", button: "Verify"},
}

const permitCrew = `permit (principal in Floeberg::Group::"crew", action == Floeberg::Action::"LoadTable", resource);`
