package ui_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
)

var rowHeads = regexp.MustCompile(`(?s)<th scope="row"[^>]*>(.*?)</th>`)

// wantRows checks that a list has count rows. It also joins the first word of each row with spaces, and checks that the result begins with the
// given text.
func wantRows(t *testing.T, w *httptest.ResponseRecorder, count int, first string) {
	t.Helper()
	var names []string
	for _, head := range rowHeads.FindAllStringSubmatch(w.Body.String(), -1) {
		names = append(names, strings.Fields(tags.ReplaceAllString(head[1], " "))[0])
	}
	if len(names) != count || !strings.HasPrefix(strings.Join(names, " "), first) {
		t.Errorf("the rows are %v, want %d that begin with %s", names, count, first)
	}
}

func TestListsAreSortedAndFilteredBeyondOnePage(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for i := range 110 {
		n.send("/v1/default/namespaces", client.Object{"namespace": []string{"payroll", fmt.Sprintf("n%03d", i)}})
	}
	const list = "/ui/catalog?in=payroll&tab=namespace"
	up := n.open("admin", n.linkTo(n.open("admin", list), "Sort by Namespace"))
	down := n.open("admin", n.linkTo(up, "Sort by Namespace"))
	wantRows(t, down, 50, "n109 n108")
	wantText(t, down, http.StatusOK, `aria-sort="descending"`)
	second := n.open("admin", n.linkTo(down, "More namespaces"))
	wantRows(t, second, 50, "n059 n058")
	wantRows(t, n.open("admin", n.linkTo(second, "More namespaces")), 10, "n009")
	wantRows(t, n.open("admin", "/ui/catalog?"+filled(second, "filter", "N10").Encode()), 10, "n109")
	wantRows(t, n.open("admin", n.linkTo(n.open("admin", list+"&filter=n0"), "More namespaces")), 50, "n050")
	wantText(t, n.open("admin", list+"&filter=none"), http.StatusOK, "Nothing matches the filter", `value="none"`)

	wantRows(t, n.open("admin", "/ui/keys?filter=analysts"), 1, "ann")
	wantRows(t, n.open("admin", "/ui/warehouses?filter=none"), 0, "")
}

func TestTablesAreSortedByTheirCounts(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /v1/default/namespaces/a"] = `{}`
	a.responses["GET /management/v1/warehouses/default/namespaces/a/views"] = `{}`
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables"] = `{"entries":[
		{"name":"hidden","restricted":true,"filtered":true},{"name":"empty","comment":"For Refunds"},
		{"name":"nine","counts":{"total-records":"9","total-files-size":"500"}},{"name":"ten","labels":{"tier":"gold"},"counts":{"total-records":"10","total-files-size":"60"}}]}`
	for query, want := range map[string]string{
		"sort=Rows": "ten nine empty hidden", "sort=-Size": "hidden empty ten nine", "filter=gold": "ten", "filter=refund": "empty",
	} {
		wantRows(t, get(t, a, "/ui/catalog?in=a&tab=table&"+query), len(strings.Fields(want)), want)
	}
}
