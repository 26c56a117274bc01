package ui_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const (
	changesInEU = "/ui/catalog/changes?in=sales&in=eu"
	droppedInEU = "/ui/catalog/dropped?in=sales&in=eu"
	reclaimInEU = "/ui/catalog/usage/reclaim?in=sales&in=eu"
	undoInEU    = "/ui/catalog/undo?in=sales&in=eu&to="
)

// postForResult posts a form as an admin, and returns the address of the page with its result.
func (n *node) postForResult(path string, form url.Values) string {
	n.t.Helper()
	header := http.Header{"Cookie": {"floeberg_key=" + apitest.KeyOf("admin")}, "Content-Type": {"application/x-www-form-urlencoded"}}
	ask := apitest.Ask{Method: http.MethodPost, Path: path, Body: form.Encode(), As: apitest.NoKey, Header: header}
	w := ask.Of(n.h)
	if w.Code != http.StatusSeeOther {
		n.t.Fatalf("status %d in place of a redirect:\n%s", w.Code, w.Body)
	}
	return w.Header().Get("Location")
}

// confirmUndo presses the button of an undo's preview, and returns the address of the result.
func (n *node) confirmUndo(preview string) string {
	n.t.Helper()
	w := n.open("admin", preview)
	revision := regexp.MustCompile(`name="revision" value="(\d+)"`).FindStringSubmatch(w.Body.String())
	if revision == nil {
		n.t.Fatalf("no button in:\n%s", w.Body)
	}
	return n.postForResult(preview, filled(w, "revision", revision[1]))
}

// reclaimFirst reclaims the first table on the page, and returns the address of the result.
func (n *node) reclaimFirst() string {
	n.t.Helper()
	w := n.open("admin", reclaimInEU)
	id := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(w.Body.String())[1]
	return n.postForResult(reclaimInEU, filled(w, "id", id, "confirm", "delete"))
}

func (n *node) newestPointInTime() string {
	n.t.Helper()
	w := apitest.Ask{Method: http.MethodGet, Path: "/management/v1/history"}.Want(n.t, n.h, http.StatusOK)
	return fmt.Sprint("r", apitest.Decode[management.History](n.t, w).NewestRevision)
}

func TestUndoOfARecreatedTable(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.fillOrders()
	preview := undoInEU + n.newestPointInTime()
	n.dropInSales("orders")
	n.createInSales("orders")
	wantWords(t, n.open("admin", preview), "sales.eu.orders created since then | 0 | – |", "sales.eu.orders dropped since then | – | 15,554 |")

	result := n.confirmUndo(preview)
	for range 2 {
		wantWords(t, n.open("admin", result), "Undone", "Revert this undo")
	}
	revert := n.linkTo(n.open("admin", result), "Revert this undo")
	wantWords(t, n.open("admin", revert), "created since then | 15,554 | – |", "dropped since then | – | 0 |")
}

func TestUndoThatDropsItsTableHasAResult(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	preview := "/ui/catalog/table/undo?in=sales&in=eu&in=fresh&to=" + n.newestPointInTime()
	n.createInSales("fresh")
	w := n.open("admin", n.confirmUndo(preview))
	wantWords(t, w, "Undone", "Revert this undo")
	wantNoText(t, w, `class="problem"`)
}

func TestUndoThatBecomesPartialNamesNoFlag(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	preview := undoInEU + n.newestPointInTime()
	n.dropInSales("orders")
	n.createInSales("fresh")
	form := filled(n.open("admin", preview), "revision", n.newestPointInTime()[1:])
	n.reclaimFirst()
	w := n.submit("admin", preview, form)
	wantWords(t, w, "Nothing was undone: some objects can no longer go back", "Undo in part")
	wantNoText(t, w, "--partial")
	wantWords(t, n.open("admin", n.confirmUndo(preview)), "Undone in part", "Not back: sales.eu.orders")
}

func TestUndoSinceATime(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	since := func(text string) *httptest.ResponseRecorder { return n.open("admin", undoInEU+url.QueryEscape(text)) }
	changes := apitest.Ask{Method: http.MethodGet, Path: "/management/v1/warehouses/default/changes"}.Want(t, n.h, http.StatusOK)
	last := apitest.Decode[management.ChangeList](t, changes).Changes[0].Time
	wantWords(t, since(last.UTC().Format(" 2006-01-02 15:04:05.000 UTC")), "Nothing to undo")
	for text, want := range map[string]string{"yesterday": "Invalid point in time", "2001-01-04 22:30:00 UTC": "history", "": "Enter an age"} {
		w := since(text)
		wantWords(t, w, want, "Undo all since")
		wantText(t, w, http.StatusOK, `value="`+text+`"`, `role="alert"`)
	}
}

func TestReclaimIsListedAndFinal(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.fillOrders()
	n.dropInSales("orders")
	const changes = changesInEU + "&in=orders"
	wantWords(t, n.open("admin", changes), "Undo from here")
	wantWords(t, n.open("admin", reclaimInEU), "at least 6 MB")

	result := n.reclaimFirst()
	for range 2 {
		wantWords(t, n.open("admin", result), "Purging 1 table")
	}
	w := n.open("admin", changes)
	wantWords(t, w, "began to reclaim the storage of the table sales.eu.orders")
	wantNoText(t, w, "Undo from here")
}

func TestNoUndoToAnExpiredSnapshot(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.fillOrders()
	for _, page := range []string{changesInEU + "&in=orders", ordersPage + "&tab=history"} {
		if offers := strings.Count(n.open("admin", page).Body.String(), "Undo from here: commit"); offers != 2 {
			t.Errorf("%s offers %d undos before the expiry", page, offers)
		}
	}
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []object{{"action": "remove-snapshots", "snapshot-ids": []int{1}}}})
	for _, page := range []string{changesInEU + "&in=orders", ordersPage + "&tab=history"} {
		if offers := strings.Count(n.open("admin", page).Body.String(), "Undo from here: commit"); offers != 1 {
			t.Errorf("%s offers %d undos after the expiry", page, offers)
		}
	}
}

func TestUndoOfADbtBuildNeedsOnlyThePreviousBuild(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for range 2 {
		n.createInSales("orders__dbt_tmp")
		n.renameInSales("orders", "orders__dbt_backup")
		n.renameInSales("orders__dbt_tmp", "orders")
		n.dropInSales("orders__dbt_backup")
	}
	offers := func() int { return strings.Count(n.open("admin", changesInEU).Body.String(), "Undo from here: build") }
	before := offers()
	n.reclaimFirst()
	if after := offers(); before != 2 || after != 1 {
		t.Errorf("%d builds can be undone before the reclaim of one backup, and %d after it", before, after)
	}
}

func TestRefusedRestoreNamesNoCommand(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.dropInSales("orders")
	form := func(page string) url.Values { return filled(n.open("admin", page)) }
	n.createInSales("orders")
	taken := n.submit("admin", droppedInEU, form(droppedInEU))
	wantWords(t, taken, "Nothing was restored: the name sales.eu.orders is taken")

	const droppedInPayroll = "/ui/catalog/dropped?in=payroll"
	apitest.Ask{Method: http.MethodDelete, Path: "/v1/default/namespaces/payroll/tables/salaries"}.Want(t, n.h, http.StatusNoContent)
	apitest.Ask{Method: http.MethodDelete, Path: "/v1/default/namespaces/payroll"}.Want(t, n.h, http.StatusNoContent)
	homeless := n.submit("admin", droppedInPayroll, form(droppedInPayroll))
	wantWords(t, homeless, "the namespace payroll does not exist")
	namespaces := n.linkTo(homeless, "Show the dropped namespaces")
	wantWords(t, n.submit("admin", namespaces, form(namespaces)), "It was restored.")

	first, second := form(droppedInPayroll), form(droppedInPayroll)
	wantWords(t, n.submit("admin", droppedInPayroll, first), "It was restored.")
	late := n.submit("admin", droppedInPayroll, second)
	wantWords(t, late, "payroll.salaries is no longer in this list")
	for _, w := range []*httptest.ResponseRecorder{taken, homeless, late} {
		wantNoText(t, w, "--as", "--dropped", "undrop")
	}
}

func TestWaitingPurgeShowsItsHold(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/warehouses/default/dropped"] = `{"dropped":[{"kind":"table","path":["a","t"],"purge":"held","hold":"it is read-only"}]}`
	w := get(t, a, "/ui/catalog/dropped?warehouse=default&kind=view")
	wantWords(t, w, "purge on hold", "it is read-only")
}

func TestRestoreCommandsRefreshWithTheBackups(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /management/v1/backups"] = `{"backups":[{"id":"s1","cluster_id":"c1"}],"damaged":[{"id":"s2","problem":"it is cut"}]}`
	a.responses["GET /management/v1/backups/operations"] = `{}`
	w := get(t, a, "/ui/backups?follow=yes")
	wantText(t, w, http.StatusOK, "s2 can't be restored: it is cut", `href="/ui/docs/backup#a-damaged-backup"`)
	_, live, _ := strings.Cut(w.Body.String(), `<div id="live">`)
	upToCommand, _, found := strings.Cut(live, "--cluster-id c1 s1<")
	if !found || strings.Count(upToCommand, "</div>") >= strings.Count(upToCommand, "<div") {
		t.Errorf("the command is not in the part that refreshes:\n%s", w.Body)
	}

	a.refusals = map[string]string{"POST /management/v1/backups": "BackupKeyException"}
	wantWords(t, post(t, a, "/ui/backups", url.Values{}), "refused <b>", "Back up now")
}
