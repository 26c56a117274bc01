package ui_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// detail returns a value that the tab Details of the table orders offers to copy.
func (n *node) detail(name string) string {
	n.t.Helper()
	found := regexp.MustCompile(`<code>([^<]*)</code>\s*<button[^>]*"Copy ` + name + `"`).FindStringSubmatch(n.open("admin", ordersPage+"&tab=details").Body.String())
	if found == nil {
		n.t.Fatalf("the page has no %s", name)
	}
	return html.UnescapeString(found[1])
}

func TestRegisterWarnsOfAnOldMetadataFile(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.grant("read", "key:ann", "sales")
	old := n.detail("metadata file")
	n.send(ordersAPI, object{"requirements": []any{}, "updates": []client.Object{client.SetProperty("comment", "later")}})
	newest := n.detail("metadata file")
	apitest.Ask{Method: http.MethodPost, Path: ordersAPI + "/unregister"}.Want(t, n.h, http.StatusOK)

	page := n.linkTo(n.open("admin", "/ui/catalog?in=sales&in=eu"), "Register table")
	wantWords(t, n.submit("admin", page, url.Values{"name": {"orders"}}), "Enter a table name and the location")
	wantWords(t, n.submit("admin", page, url.Values{"name": {"neighbour"}, "location": {newest}}), "already exists")
	wantWords(t, n.submit("ann", page, url.Values{"name": {"orders"}, "location": {newest}}), "RegisterTable")
	asked := n.submit("admin", page, url.Values{"name": {"orders"}, "location": {old}})
	wantWords(t, asked, "Nothing was registered yet", "newer metadata file: "+newest)
	wantText(t, n.open("admin", ordersPage), http.StatusNotFound)
	wantWords(t, n.submit("admin", page, filled(asked, "name", "orders", "location", old)), "The table was registered.")
}
