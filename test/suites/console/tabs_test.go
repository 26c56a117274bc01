//go:build engines

package console_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// addOrders creates the table "orders" with a label on a nested field and a second schema, and a view with two versions.
func addOrders(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	all := c.Client()
	post := func(path, body string) {
		t.Helper()
		must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: all.NamespacePath("fleet") + path, Body: json.RawMessage(body)})
	}
	schema := func(name string) string {
		return `{"type":"struct","fields":[{"id":1,"name":"` + name + `","required":false,
			"type":{"type":"struct","fields":[{"id":2,"name":"street","required":false,"type":"string"}]}}]}`
	}
	post("/tables", `{"name":"orders","schema":`+schema("address")+`}`)
	post("/tables/orders", `{"requirements":[],"updates":[{"action":"add-schema","schema":`+schema("shipping")+`},{"action":"set-current-schema","schema-id":-1}]}`)
	must.Do(t, all, http.StatusNoContent, client.Request{
		Method: http.MethodPatch, Path: "/management/v1/labels?warehouse=default&namespace=fleet&table=orders", Body: json.RawMessage(`{"fields":[{"field_id":2,"labels":{"pii":"address"}}]}`),
	})
	version := func(sql string) string {
		return `{"version-id":1,"schema-id":0,"timestamp-ms":1800000000000,"summary":{},"default-namespace":["fleet"],"representations":[{"type":"sql","dialect":"spark","sql":"` + sql + `"}]}`
	}
	post("/views", `{"name":"recent","properties":{},"schema":`+schema("shipping")+`,"view-version":`+version("SELECT 'first'")+`}`)
	post("/views/recent", `{"updates":[{"action":"add-view-version","view-version":`+version("SELECT 'second'")+`},{"action":"set-current-view-version","view-version-id":-1}]}`)
}

// useTabs exercises the tabs on the pages of a table and a view, first as an administrator and then as a reader.
func (b *browser) useTabs(c *cluster.Cluster) {
	b.t.Helper()
	addOrders(b.t, c)
	var reader struct{ Key string }
	created := must.Do(b.t, c.Client(), http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: client.Object{"name": "analyst", "groups": []string{"reader"}}})
	if err := json.Unmarshal(created.Body, &reader); err != nil {
		b.t.Fatal(err)
	}
	orders := c.Nodes[0].URL + "/ui/catalog/table?in=fleet&in=orders"
	b.open(orders)
	b.follow("Columns")
	b.fill("#filter", "pii")
	b.follow("Filter")
	b.read("shipping.street")
	b.read("pii: address")
	b.look("columns")
	b.followElement(`[aria-label="Add a label to shipping.street"]`)
	b.fill("#name", "owner")
	b.follow("Set label")
	b.open(orders + "&tab=columns&filter=owner")
	b.read("shipping.street")
	b.follow("History")
	b.follow("Schemas")
	b.read("renamed\taddress\tshipping")
	b.look("schemas")
	b.follow("Access")
	if level := b.textOf(`//tr[contains(th, "analyst")]/td[2]`); level != "read" {
		b.t.Errorf("the reader's level is shown as %q", level)
	}
	b.look("access")
	b.follow("History")
	b.follow("Audit records")
	for _, verb := range []string{"CreateTable", "CommitTable", "ChangeLabels"} {
		b.read(verb)
	}
	b.look("changes")

	b.open(c.Nodes[0].URL + "/ui/catalog/view?in=fleet&in=recent")
	b.read("SELECT 'second'")
	b.follow("History")
	b.read("SELECT 'first'")
	b.look("versions")

	b.follow("Sign out")
	b.signIn(reader.Key)
	b.open(orders + "&tab=access")
	b.read("may not write")
	b.follow("History")
	if tabs := b.textOf(".panel .tabs"); strings.Contains(tabs, "Audit") {
		b.t.Errorf("a reader has the tabs %q", tabs)
	}
}
