package ui_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	rest "github.com/floeberg/floeberg/test/helpers/client"
)

// restrict creates a mask or filter on the namespace sales, for the key ann.
func (n *node) restrict(r management.ChangeRestriction) {
	n.t.Helper()
	r.Path, r.For = []string{"sales"}, []string{"key:ann"}
	n.send("/management/v1/warehouses/default/restrictions", r)
}

// fillOrders adds a comment and two snapshots. The table then has 15,554 rows in 4 files with 6 MB.
func (n *node) fillOrders() {
	n.t.Helper()
	for id := 1; id <= 2; id++ {
		s := snapshot(id, id-1, summaryOf(fmt.Sprintf("operation=append added-records=7777 total-records=%d total-data-files=%d total-files-size=%d", id*7777, id*2, id*3e6)))
		s["timestamp-ms"], s["sequence-number"], s["manifest-list"] = time.Now().UnixMilli(), id, n.manifestList(id)
		n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{
			{"action": "add-snapshot", "snapshot": s}, {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id},
			{"action": "set-properties", "updates": object{"comment": "All <orders>"}},
		}})
	}
}

// manifestList writes an empty manifest list for a snapshot of the orders, and returns its location.
func (n *node) manifestList(id int) string {
	return rest.WriteManifestList(fmt.Sprintf("%s/metadata/snap-%d.avro", n.detail("location"), id))
}

func TestOverviewUnderMasksAndFilters(t *testing.T) {
	t.Parallel()
	n := newNode(t, func(o *serve.Options) { o.SharedTrino = true })
	n.GiveKey("bob", "analysts")
	n.grant("read", "group:analysts", "sales")
	n.grant("own", "key:olga", "sales")
	wantWords(t, n.open("ann", ordersPage), "Health: no data yet", "Last maintenance: never Next maintenance: unscheduled")
	n.fillOrders()
	n.restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "DATA", With: "show-last-4"})
	for _, user := range []string{"admin", "olga", "ann"} {
		wantText(t, n.open(user, ordersPage), http.StatusOK, "Not checked", "Rows: last 15.6k", "Size: last 6 MB", "1.5 MB")
		for _, tab := range []string{"", "&tab=columns"} {
			wantWords(t, n.open(user, ordersPage+tab), "data | string mask: show-last-4 |")
		}
	}
	wantNoText(t, n.open("bob", ordersPage), "show-last-4", "Restricted")
	wantNoText(t, n.open("ann", ordersPage+"&measure=yes"), "files by size", "DuckDB")

	n.restrict(management.ChangeRestriction{Type: management.TypeFilter, Column: "id", In: []string{"1"}})
	wantWords(t, n.open("ann", ordersPage), "Health: hidden", "id (row filter)", "Trino", "SELECT * FROM")
	for _, page := range []string{ordersPage, "/ui/"} {
		wantNoText(t, n.open("ann", page), "15,554", "15.6k", " MB", "<figure")
	}
	for user, sees := range map[string]bool{"ann": false, "bob": true} {
		ask := apitest.Ask{Method: http.MethodGet, Path: "/management/v1/warehouses/default/namespaces/sales%1Feu/tables/orders/properties?status=true", As: user}
		if body := ask.Want(t, n.h, http.StatusOK).Body.String(); strings.Contains(body, "total-") != sees {
			t.Errorf("%s gets %s", user, body)
		}
	}
}

func TestMaintenanceOfATable(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.fillOrders()
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{{"action": "set-properties", "updates": object{"floeberg.maintenance": "compact"}}}})
	wantWords(t, n.open("admin", ordersPage), "Next maintenance: when changes need it")
	n.submit("admin", n.linkTo(n.open("admin", ordersPage), "Maintain"), map[string][]string{})
	wantWords(t, n.open("admin", ordersPage), "Next maintenance: running")

	a := tableWithSchemas("", "")
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables/b/properties"] = `{"status":{"maintenance":"enabled","incomplete":true,
		"last_run_at":"2020-01-02T03:04:05Z","next_run_at":"2999-01-02T03:04:05Z"}}`
	wantText(t, get(t, a, tablePage), http.StatusOK, "Maintenance incomplete", "2020-01-02 03:04:05 UTC", `2999-01-02 03:04:05 UTC">in `)
}

func TestFileSizesAreMeasuredOnRequest(t *testing.T) {
	t.Parallel()
	const post, page = "POST /v1/default/namespaces/a/tables/b", tablePage + "&measure=yes"
	plan := func(pending string, size int) string {
		return fmt.Sprintf(`{"plan-tasks":[%s],"file-scan-tasks":[{"data-file":{"file-size-in-bytes":%d}}]}`, pending, size)
	}
	a := newAPI()
	a.responses[tableAPI] = tableResponse(t, []object{snapshot(1, 0, nil)}, 1, nil)
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables/b/snapshots"] = `{}`
	wantWords(t, get(t, a, tablePage), "Health: unknown", "No trend yet", "Show files by size")
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables/b/properties"] = `{"status":{"check_failed":true}}`
	wantWords(t, get(t, a, tablePage), "Health: Last check failed", "floeberg table verify")
	for _, r := range a.asked {
		if r.Method == http.MethodPost {
			t.Errorf("the overview requests %s", r.URL)
		}
	}
	wantWords(t, get(t, a, page), "The files can't be shown")
	a.responses[post+"/plan"] = `{}`
	wantWords(t, get(t, a, page), "no data files")
	a.responses[post+"/plan"], a.responses[post+"/tasks"] = plan(`"a","b"`, 99_999), plan("", 512e6)
	wantWords(t, get(t, a, page), "under 100 kB: 1 100 kB to 1 MB: 0", "128 to 512 MB: 0 512 MB or more: 2")
	wantNoText(t, get(t, a, page), "Only the first")
	a.responses[post+"/tasks"] = plan(`"endless"`, 1)
	wantWords(t, get(t, a, page), "Only the first 20 files")
}

func TestRestrictedReaderIsNotSentToAMissingTrino(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "group:analysts", "sales")
	n.restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "data"})
	page := n.open("ann", ordersPage)
	wantWords(t, page, "ask an owner to exempt you")
	wantNoText(t, page, "Trino", "SELECT * FROM")
}
