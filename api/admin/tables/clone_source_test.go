package tables_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const sourceTables = "/v1/default/namespaces/sales/tables"

// schemaWith returns a schema with the given columns, whose ids start at 1.
func schemaWith(columns ...string) client.Object {
	var fields []client.Object
	for i, name := range columns {
		fields = append(fields, client.Object{"id": i + 1, "name": name, "type": "long", "required": false})
	}
	return client.Object{"type": "struct", "fields": fields}
}

func (m *cloned) alterSource(columns ...string) {
	m.T.Helper()
	updates := []client.Object{{"action": "add-schema", "schema": schemaWith(columns...)}, {"action": "set-current-schema", "schema-id": -1}}
	m.Want(200, "", "POST", sourceTables+"/orders", client.Object{"requirements": []any{}, "updates": updates})
}

func (m *cloned) labelSource(change client.Object) {
	m.T.Helper()
	m.Want(204, "", "PATCH", "/management/v1/labels?namespace=sales&table=orders", change)
}

// purgeSource drops a table of the source's namespace, and ends the time in which it can be undropped.
func (m *cloned) purgeSource(name string) {
	m.T.Helper()
	m.Want(204, "", "DELETE", sourceTables+"/"+name, nil)
	m.Want(204, "", "POST", ownsDefault+"/purge", client.Object{"path": []string{"sales", name}, "force": true})
}

// swapSource replaces the source by a new table with the given column, as a job with a staging table does.
func (m *cloned) swapSource(staging, backup, column string) {
	m.T.Helper()
	m.Want(200, "", "POST", sourceTables, client.Object{"name": staging, "schema": schemaWith(column)})
	m.rename("", "default", "orders", backup)
	m.rename("", "default", staging, "orders")
	m.purgeSource(backup)
}

var sourceEnds = map[string]func(*cloned){
	"dropped":        func(m *cloned) { m.Want(204, "", "DELETE", sourceTables+"/orders", nil) },
	"purged":         func(m *cloned) { m.purgeSource("orders") },
	"rebuilt by dbt": func(m *cloned) { m.swapSource("orders__dbt_tmp", "orders__dbt_backup", "other") },
}

func TestRestrictionOutlivesTheSource(t *testing.T) {
	t.Parallel()
	const forAnn = `(principal in Floeberg::Group::"analysts", action in Floeberg::Action::"Read", resource)`
	addRule := func(m *cloned, rule client.Object) {
		rule["path"], rule["for"] = []string{"sales", "orders"}, []string{"key:ann"}
		m.Want(200, "", "POST", ownsDefault+"/restrictions", rule)
	}
	maskByLabel := func(m *cloned) {
		m.PutPolicies("default", `@column_mask("{\"labels\":{\"pii\":\"replace-with-null\"}}") permit `+forAnn+";")
		m.Want(200, "ann", "GET", clonePath, nil)
		m.labelSource(client.Object{"fields": []client.Object{{"field_id": 1, "labels": client.Object{"pii": "yes"}}}})
	}
	for restriction, restrict := range map[string]func(*cloned){
		"mask":                     func(m *cloned) { m.restrict("mask", "orders", "key:ann") },
		"mask on a renamed column": func(m *cloned) { m.alterSource("y"); addRule(m, client.Object{"type": "mask", "column": "y"}) },
		"filter on a new column": func(m *cloned) {
			m.alterSource("x", "y")
			addRule(m, client.Object{"type": "filter", "column": "y", "in": []string{"1"}})
		},
		"label on a column":         maskByLabel,
		"label on a renamed column": func(m *cloned) { m.alterSource("y"); maskByLabel(m) },
		"label on the table": func(m *cloned) {
			m.PutPolicies("default", "forbid "+forAnn+` when { resource has labels && resource.labels.contains("pii") };`)
			m.Want(200, "ann", "GET", clonePath, nil)
			m.labelSource(client.Object{"labels": client.Object{"pii": "yes"}})
		},
	} {
		for name, end := range sourceEnds {
			t.Run(restriction+"/"+name, func(t *testing.T) {
				t.Parallel()
				m := newCloned(t)
				restrict(m)
				m.Want(403, "ann", "GET", clonePath, nil)
				end(m)
				m.Want(403, "ann", "GET", clonePath, nil)
				m.Want(200, "", "GET", clonePath, nil)
			})
		}
	}
}

func TestMaskOnTheSuccessorClosesAClone(t *testing.T) {
	t.Parallel()
	for staging, backup := range map[string]string{"orders__dbt_tmp": "orders__dbt_backup", "orders_new": "orders_old"} {
		t.Run(backup, func(t *testing.T) {
			t.Parallel()
			m := newCloned(t)
			m.swapSource(staging, backup, "x")
			m.Want(200, "ann", "GET", clonePath, nil)
			m.restrict("mask", "orders", "key:ann")
			m.Want(403, "ann", "GET", clonePath, nil)
		})
	}
}

func TestRemovedLabelClosesAClone(t *testing.T) {
	t.Parallel()
	for name, end := range sourceEnds {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCloned(t)
			m.revoke()
			m.PutPolicies("default", `permit (principal, action in Floeberg::Action::"Read", resource)
				when { resource has labels && resource.labels.contains("share") };`)
			m.labelSource(client.Object{"labels": client.Object{"share": "yes"}})
			end(m)
			m.Want(200, "ann", "GET", clonePath, nil)
			m.labelSource(client.Object{"labels": client.Object{"share": nil}})
			m.Want(403, "ann", "GET", clonePath, nil)
		})
	}
}

func TestExplanationAndAccessListMentionTheSource(t *testing.T) {
	t.Parallel()
	m := newCloned(t)
	m.restrict("mask", "orders", "key:ann")
	for warehouse, isClone := range map[string]bool{"other": true, "default": false} {
		explanation := m.Want(200, "", "POST", "/management/v1/policies/explain", client.Object{
			"principal": client.Object{"id": "ann"}, "action": "LoadTable",
			"resource": client.Object{"type": "Table", "warehouse": warehouse, "namespace": []string{"sales"}, "name": "orders"},
		})
		list := m.Want(200, "", "GET", admintest.WarehousesPath+"/"+warehouse+"/access?kind=table&path=sales%1Forders", nil)
		for _, body := range []string{explanation, list} {
			if strings.Contains(body, "is a clone") != isClone {
				t.Errorf("in warehouse %s: %s", warehouse, body)
			}
		}
	}
}

func TestNoRouteShowsACloneAfterEitherTableHasLeft(t *testing.T) {
	t.Parallel()
	const tables = "/v1/other/namespaces/sales/tables"
	for name, change := range map[string]func(*cloned){
		"source purged": sourceEnds["purged"], "source rebuilt": sourceEnds["rebuilt by dbt"],
		"clone purged": func(m *cloned) { m.Want(204, "ann", "DELETE", clonePath+"?purgeRequested=true", nil) },
		"clone undropped": func(m *cloned) {
			m.Want(204, "ann", "DELETE", clonePath, nil)
			m.Want(204, "ann", "POST", ownsOther+"/undrop", client.Object{"path": []string{"sales", "orders"}, "kind": "table"})
		},
		"clone rebuilt": func(m *cloned) {
			m.Want(200, "ann", "POST", tables, client.Object{"name": "orders__dbt_tmp", "schema": schemaWith("x")})
			m.rename("ann", "other", "orders", "orders__dbt_backup")
			m.rename("ann", "other", "orders__dbt_tmp", "orders")
			m.Want(204, "ann", "DELETE", tables+"/orders__dbt_backup", nil)
			m.Has(m.Want(403, "ann", "GET", fmt.Sprintf("%s/credentials?table-id=%x", clonePath, m.clone.ID), nil), "is a clone")
			// The credentials of the new table would count as hidden values.
			m.PutPolicies("other", `forbid (principal, action == Floeberg::Action::"LoadTable", resource) when { context.access == "read" };`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newCloned(t)
			then := m.now()
			m.restrict("mask", "orders", "key:ann")
			change(m)
			if leaks := m.shown("ann", then, nil); len(leaks) > 0 {
				t.Errorf("hidden values in %q", leaks)
			}
			if len(m.shown("admin", then, nil)) == 0 {
				t.Error("a reader of the source finds no value")
			}
		})
	}
}
