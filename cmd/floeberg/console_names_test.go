package main

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// consolePage returns a page of the node's console, which must have some texts. With a form, it sends that.
func (n *served) consolePage(t *testing.T, path string, form url.Values, texts ...string) string {
	t.Helper()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(t.Context(), method, n.url+path, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.AddCookie(&http.Cookie{Name: "floeberg_key", Value: testKey})
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	page := html.UnescapeString(string(raw))
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Fatalf("%s: no %q in\n%s", path, text, page)
		}
	}
	return page
}

// undoFirst follows the first undo on a page of the console, and confirms its preview.
func (n *served) undoFirst(t *testing.T, page string, texts ...string) {
	t.Helper()
	link := regexp.MustCompile(`href="([^"]*/undo\?[^"]*)"`).FindStringSubmatch(page)[1]
	form := url.Values{}
	for _, m := range regexp.MustCompile(`name="(to|partial|revision)" value="(\w+)"`).FindAllStringSubmatch(n.consolePage(t, link, nil), -1) {
		form.Set(m[1], m[2])
	}
	n.consolePage(t, link, form, texts...)
}

func TestConsoleFollowsNames(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	const table, changes = "/ui/catalog/table?in=a&in=t", "/ui/catalog/changes?in=a"
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.write(t, "t", 1, `"operation":"append","total-records":"54321"`)
	n.swap(t, "t")
	n.undoFirst(t, n.consolePage(t, table+"&tab=history", nil, "Other tables have had this name", "dropped ", "54,321", "Undo from here"), "<bdi>Undone</bdi>")
	n.consolePage(t, table, nil, "54,321")

	n.says(t, exitDone, "table drop a.t --yes")
	n.consolePage(t, table, nil, "does not exist", "It can come back until")
	n.undoFirst(t, n.consolePage(t, changes, nil, "drop-table"), "<bdi>Undone</bdi>")

	good := n.newestPointInTime(t)
	n.says(t, exitDone, "table drop a.t__tmp --purge --now --yes")
	n.says(t, exitDone, "table rename a.t a.u")
	n.consolePage(t, table, nil, "renamed it to a.u")
	n.undoFirst(t, `href="/ui/catalog/undo?in=a&to=`+good+`"`, "Undone in part", "Not back: a.t__tmp")
	n.consolePage(t, table, nil, "54,321")

	for i := range 210 {
		n.post(t, "/v1/default/namespaces", fmt.Sprintf(`{"namespace":["burst%d"]}`, i))
	}
	n.consolePage(t, "/ui/catalog/changes", nil, "create-namespace", "burst209", "burst185")
}
