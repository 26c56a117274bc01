package trino_test

import (
	"fmt"
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const (
	readForView  = "CreateViewWithSelectFromColumns"
	salesReaders = "ann eve ida root"
)

func salaryMask(views state.DefinerViews) *state.Rule {
	return &state.Rule{Column: "salary", Mask: "replace-with-null", For: []string{"group:interns"}, DefinerViews: views}
}

func TestDefinerViewsMayNotReadRestrictedTables(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.createView("sales.v", object{"trino.run-as-owner": "eve"})
	l.createTable("sales.plain", fieldsOf("name string"))
	filter := &state.Rule{Column: "region", Values: []string{"EU"}, For: []string{"group:interns"}, DefinerViews: state.DefinerViews_DEFINER_VIEWS_DENIED}
	for _, tc := range []struct {
		rules             []*state.Rule
		owners, ofChanges string
	}{
		{[]*state.Rule{salaryMask(state.DefinerViews_DEFINER_VIEWS_UNSPECIFIED)}, salesReaders, "root"},
		{[]*state.Rule{salaryMask(state.DefinerViews_DEFINER_VIEWS_ALLOWED)}, salesReaders, "root"},
		{[]*state.Rule{salaryMask(state.DefinerViews_DEFINER_VIEWS_DENIED)}, "", ""},
		{[]*state.Rule{salaryMask(state.DefinerViews_DEFINER_VIEWS_ALLOWED), filter}, "", ""},
	} {
		l.PutRules("sales", tc.rules...)
		for _, name := range []string{"items", "items$files", "v"} {
			l.only(tc.owners, readForView, on("lake/sales/"+name, "columns", []string{"id"}))
			l.only(salesReaders, "SelectFromColumns", on("lake/sales/"+name))
		}
		l.only(tc.ofChanges, "CreateViewWithExecuteFunction", function("lake/system", "table_changes"))
		l.only(everybody, "CreateViewWithExecuteFunction", function("lake/system", "bucket"))
		l.only(salesReaders, readForView, on("lake/sales/plain"))
		l.only(salesReaders, readForView, on("lake/sales/plain$files"))
		l.only("root", readForView, on("lake/hr/pay"))
	}
}

func TestDefinerViewIsDeniedAfterASwapToAnUnrestrictedTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.PutRules("sales", salaryMask(state.DefinerViews_DEFINER_VIEWS_DENIED))
	apitest.Ask{Method: "DELETE", Path: "/v1/default/namespaces/sales/tables/items", As: "trino"}.Want(t, l.handler, 204)
	l.createTable("sales.items", fieldsOf("name string"))
	l.only("", readForView, on("lake/sales/items"))
	r := l.audit.all[len(l.audit.all)-1]
	same(t, []string{r.Principal, r.Resource.Name, r.Reason, fmt.Sprint(r.Restrictions)},
		"trino:root", "items", "definer_view_reads_restricted_table", "[mask of column salary on namespace sales]")
}

func TestCatalogOfThePastIsDenied(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.query = "?catalogs=lake=default,past=default%402026-12-01T06%3A00Z&applies=rows,masks&other-catalogs=allow"
	l.only(salesReaders, "SelectFromColumns", on("lake/sales/items"))
	l.only("", "AccessCatalog", on("past"))
	same(t, []string{l.audit.all[len(l.audit.all)-1].Reason}, "warehouse_of_the_past")
}
