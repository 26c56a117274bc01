//go:build integration

package budgets_test

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestReadsDoNotGrow checks that a request reads no more records when other teams add data. The other teams add namespaces, tables, grants,
// masks and history. The test measures the requests of one team, which adds no data. It also measures an admin's requests for totals, such as
// usage.
func TestReadsDoNotGrow(t *testing.T) {
	const warehouse = "/management/v1/warehouses/default"
	n := startNode(t, nil)
	user := n.grantee(t)
	var history struct {
		Revision uint64 `json:"newest_revision"`
	}
	if err := must.Do(t, n.admin, http.StatusOK, client.Get("/management/v1/history")).Decode(&history); err != nil {
		t.Fatal(err)
	}
	must.Do(t, user, http.StatusOK, client.CreateTableRequest(user, namespace, "orders"))
	must.Do(t, n.admin, http.StatusOK, post(warehouse+"/grants", client.Object{"level": "own", "holder": "group:team00", "path": []string{namespace}}))
	requests := []client.Request{
		post("/v1/default/events", client.Object{}),
		client.Get(warehouse + "/changes"),
		client.Get(warehouse + "/changes?path=" + namespace),
		client.Get(warehouse + "/namespaces/" + namespace + "/tables/orders/history"),
		client.Get(fmt.Sprint(warehouse, "/undo?path=", namespace, "&to=r", history.Revision)),
		client.Get(warehouse + "/grants?path=" + namespace),
		client.Get(warehouse + "/access?path=" + namespace),
		client.Get(warehouse + "/restrictions?path=" + namespace),
		client.Get("/management/v1/search?q=orders"),
		client.Get("/management/v1/usage"),
		client.Get(warehouse + "/maintenance"),
	}
	callers := slices.Repeat([]*client.Client{user}, len(requests))
	for _, path := range []string{"/management/v1/usage", "/management/v1/maintenance", warehouse + "/forecast"} {
		requests, callers = append(requests, client.Get(path)), append(callers, n.admin)
	}
	before := make([]cost, len(requests))
	for round := range 2 {
		for i := range 20 {
			other := fmt.Sprint("other", round, "_", i)
			for _, r := range []client.Request{
				client.NamespaceRequest(n.admin, nil, other),
				client.CreateTableRequest(n.admin, other, "orders"),
				post(warehouse+"/grants", client.Object{"level": "own", "holder": "group:" + other, "path": []string{other}}),
				post(warehouse+"/restrictions", client.Object{"type": "mask", "column": "data", "path": []string{other}}),
			} {
				must.Do(t, n.admin, http.StatusOK, r)
			}
		}
		for i, r := range requests {
			got := n.measure(t, callers[i], operation{r.Path, func(int) client.Request { return r }})
			for _, column := range []int{gets, iterators, scanned} {
				if round > 0 && got[column] > before[i][column] {
					t.Errorf("%s: %s grew from %d to %d", r.Path, columns[column], before[i][column], got[column])
				}
			}
			before[i] = got
		}
	}
}

// TestGrantsOfATableDoNotGrow checks that the grants on other tables of a namespace add no reads to a table's listing. "floeberg apply"
// requests this listing for each table.
func TestGrantsOfATableDoNotGrow(t *testing.T) {
	const warehouse = "/management/v1/warehouses/default"
	n := startNode(t, nil)
	grant := func(table, holder string) {
		must.Do(t, n.admin, http.StatusOK, post(warehouse+"/grants", client.Object{"level": "read", "holder": holder, "path": []string{namespace, table}}))
	}
	must.Do(t, n.admin, http.StatusOK, client.CreateTableRequest(n.admin, namespace, "orders"))
	grant("orders", "group:analysts")
	const orders = "?kind=table&path=" + namespace + "%1Forders"
	paths := []string{"/grants" + orders, "/grants" + orders + "&holder=group:analysts", "/access" + orders}
	before := make([]cost, len(paths))
	for round := range 2 {
		for i := range 10 {
			other := fmt.Sprint("other", round, "_", i)
			must.Do(t, n.admin, http.StatusOK, client.CreateTableRequest(n.admin, namespace, other))
			grant(other, "group:analysts")
			grant(other, "group:"+other)
		}
		for i, path := range paths {
			got := n.measure(t, n.admin, operation{path, func(int) client.Request { return client.Get(warehouse + path) }})
			for _, column := range []int{gets, iterators, scanned} {
				if round > 0 && got[column] > before[i][column] {
					t.Errorf("%s: %s grew from %d to %d", path, columns[column], before[i][column], got[column])
				}
			}
			before[i] = got
		}
	}
}

// TestCoverageDoesNotTryEachKeyOnEachTable counts the authorization decisions for a namespace's mask. Each key may read only the last table.
func TestCoverageDoesNotTryEachKeyOnEachTable(t *testing.T) {
	const warehouse, tables, keys = "/management/v1/warehouses/default", 20, 10
	n := startNode(t, nil)
	for i := range tables {
		must.Do(t, n.admin, http.StatusOK, client.CreateTableRequest(n.admin, namespace, fmt.Sprintf("t%02d", i)))
	}
	last := []string{namespace, fmt.Sprint("t", tables-1)}
	must.Do(t, n.admin, http.StatusOK, post(warehouse+"/grants", client.Object{"level": "read", "holder": "group:jobs", "path": last}))
	for i := range keys {
		must.Do(t, n.admin, http.StatusOK, post("/management/v1/keys", client.Object{"name": fmt.Sprint("job", i), "groups": []string{"jobs"}, "force": true}))
	}
	mask := client.Object{"type": "mask", "column": "data", "path": []string{namespace}, "for": []string{"group:jobs"}}
	must.Do(t, n.admin, http.StatusOK, post(warehouse+"/restrictions", mask))
	decisions := func() int {
		_, rest, _ := strings.Cut(string(must.Do(t, n.admin, http.StatusOK, client.Get("/metrics")).Body), "floeberg_policy_evaluation_duration_seconds_count ")
		text, _, _ := strings.Cut(rest, "\n")
		count, err := strconv.Atoi(text)
		if err != nil {
			t.Fatal(err)
		}
		return count
	}
	var list struct {
		Restrictions []struct {
			Coverage struct{ Keys struct{ Count int } }
		}
	}
	before := decisions()
	if err := must.Do(t, n.admin, http.StatusOK, client.Get(warehouse+"/restrictions")).Decode(&list); err != nil {
		t.Fatal(err)
	}
	if made := decisions() - before; made > 2*(tables+keys) {
		t.Errorf("%d decisions for %d tables and %d keys", made, tables, keys)
	}
	if len(list.Restrictions) != 1 || list.Restrictions[0].Coverage.Keys.Count != keys {
		t.Errorf("got %+v, want one mask that restricts %d keys", list.Restrictions, keys)
	}
}
