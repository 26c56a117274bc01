package rule_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/rule"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/healthtest"
)

// newViewsBeforeUpgrade returns a cluster with a member of release 0.5. The definer views hr.leaks and hr.files read sales.t.
func newViewsBeforeUpgrade(t *testing.T) fixture {
	t.Helper()
	s := apitest.NewSiteAt(t, command.ClaimsVersion-1)
	m := fixture{admintest.Fixture{Site: s, Node: admintest.Node(s, "n1")}}
	for _, namespace := range []string{"sales", "hr"} {
		m.Want(200, "", "POST", "/v1/default/namespaces", client.Object{"namespace": []string{namespace}})
		m.CreateTable(namespace + ".t")
	}
	for name, from := range map[string]string{"leaks": `"lake"."sales"."t"`, "files": `sales."t$files"`, "invoker": "sales.t", "harmless": "t"} {
		properties := client.Object{"trino.run-as-owner": "dbt"}
		if name == "invoker" {
			clear(properties)
		}
		m.Want(200, "", "POST", admintest.NamespaceAt("hr")+"/views",
			client.Object{"name": name, "properties": properties, "schema": client.Schema(), "view-version": client.Object{
				"version-id": 1, "timestamp-ms": 1, "schema-id": 0, "summary": client.Object{}, "default-namespace": []string{"hr"},
				"representations": []client.Object{{"type": "sql", "dialect": "trino", "sql": "SELECT * FROM " + from}},
			}})
	}
	return m
}

// wantOpenViews fails the test unless OpenViews reports exactly one warning, which contains all parts. If parts is empty, it expects no warning.
func (m fixture) wantOpenViews(parts ...string) {
	m.T.Helper()
	finder := &rule.OpenViews{Ledger: m.Ledger(), TableSchemaHistory: func(ctx context.Context, on authz.Resource) (*types.SchemaHistory, error) {
		t, err := m.Catalog().LoadTable(ctx, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, catalog.LoadOptions{})
		if err != nil {
			return nil, err
		}
		return iceberg.ReadSchemaHistory(t.Metadata...)
	}}
	got := healthtest.Lines(m.T, finder.Problems)
	if len(got) != min(len(parts), 1) {
		m.T.Fatalf("warnings %q, want %q", got, parts)
	}
	m.Has(strings.Join(got, ""), parts...)
}

func (m fixture) definerViewProblem(kind, namespace, name string) string {
	m.T.Helper()
	return apitest.Decode[management.PolicyExplanation](m.T, admintest.JSONRequest(m.T, "", "POST", "/management/v1/policies/explain", client.Object{
		"principal": client.Object{"id": "trino:dbt", "groups": []string{"writer"}}, "action": "Load" + kind,
		"resource": client.Object{"type": kind, "warehouse": "default", "namespace": []string{namespace}, "name": name},
	}).Want(m.T, m.Node, 200)).DefinerViewProblem
}

func TestOlderRestrictionIsClosedToDefinerViewsInPlace(t *testing.T) {
	t.Parallel()
	m := newViewsBeforeUpgrade(t)
	m.restrict("", management.ChangeRestriction{Type: "mask", Path: []string{"hr"}, Column: "absent"})
	made := m.restrict("", management.ChangeRestriction{Type: "filter", Path: []string{"sales"}, Column: "data", In: []string{"x"}, For: []string{"group:others"}})
	m.Has(strings.Join(made.Warnings, "\n"), "repeat this command when all nodes run release 0.6")
	m.wantOpenViews(": hr.files, hr.leaks.", "once the upgrade is final")
	m.Log.RaiseVersion(t)
	m.wantOpenViews("such views with floeberg filter create sales --warehouse default --id " + made.Restriction.ID)
	if problem := m.definerViewProblem("Table", "sales", "t"); !made.Restriction.AllowDefinerViews || problem != "" {
		t.Errorf("the older filter is closed: %+v, %s", made, problem)
	}

	again := management.ChangeRestriction{Type: "filter", Path: []string{"sales"}, ID: made.Restriction.ID}
	for _, step := range []struct{ allow, updated bool }{{true, true}, {true, false}, {false, true}, {false, false}} {
		again.AllowDefinerViews = step.allow
		got, stored := m.restrict("", again), m.restrictions("", "type=filter")
		if got.Updated != step.updated || got.Unchanged == step.updated || len(stored) != 1 || stored[0].AllowDefinerViews != step.allow || fmt.Sprint(stored[0].In) != "[x]" {
			t.Errorf("%+v: got %+v, stored %+v", step, got, stored)
		}
		m.wantOpenViews()
	}
	m.Has(m.definerViewProblem("Table", "sales", "t"), "filter of column data on namespace sales", "SECURITY INVOKER")
	m.restrict("", management.ChangeRestriction{Type: "mask", Path: []string{"hr"}, Column: "absent"})
	if problem := m.definerViewProblem("Table", "hr", "t"); problem != "" {
		t.Errorf("a mask of a missing column applies: %s", problem)
	}

	again.Type = "mask"
	m.Want(404, "", "POST", restrictionsPath, again)
	again.Column = "data"
	m.Want(400, "", "POST", restrictionsPath, again)
}

func TestStatusNamesViewsThatPassAPolicy(t *testing.T) {
	t.Parallel()
	m := newViewsBeforeUpgrade(t)
	m.Log.RaiseVersion(t)
	m.wantOpenViews()
	m.PutPolicies("default", `@id("pii") @column_mask("{\"data\":\"replace-with-null\"}")
		permit (principal in Floeberg::Group::"analysts", action == Floeberg::Action::"LoadTable", resource in Floeberg::Namespace::"default/sales");`)
	m.wantOpenViews("view-bypasses-restriction: ", "policy warehouse/default/pii", ": hr.files, hr.leaks.", "floeberg mask create")
	m.restrict("", management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "data", For: []string{"group:analysts"}})
	m.wantOpenViews()
}

func TestExplanationNamesInvokerViews(t *testing.T) {
	t.Parallel()
	m := newViewsBeforeUpgrade(t)
	m.Has(m.definerViewProblem("View", "hr", "invoker"), "the same SECURITY")
	m.Want(204, "", "DELETE", admintest.NamespaceAt("hr")+"/views/invoker", nil)
	m.CreateTable("hr.invoker")
	m.Has(m.definerViewProblem("Table", "hr", "invoker"), "ends an hour after")
	if problem := m.definerViewProblem("View", "hr", "harmless"); problem != "" {
		t.Errorf("a definer view has a problem: %s", problem)
	}
}
