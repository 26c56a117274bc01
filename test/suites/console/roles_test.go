package console_test

import (
	"net/http"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestConsoleForEachRole opens the everyday pages as an admin, an owner and a reader.
func TestConsoleForEachRole(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1})
	all := c.Client()
	addDescribedTable(t, all)
	b := newBrowser(t, long.Size(false, true))
	b.open(c.Nodes[0].URL + "/ui/")
	for _, role := range []struct{ name, key, firstPage, owners string }{
		{"admin", cluster.Key, "1 of 1 node healthy", "shop (group)"},
		{"owner", newKey(t, all, "olga", "shop"), "Namespaces (1)", "shop (group)"},
		{"reader", newKey(t, all, "ann", "analysts"), "Namespaces (3)", "shop@example.com (property)"},
	} {
		b.signIn(role.key)
		b.read(role.firstPage)
		b.look(role.name + "-home")
		b.follow("sales")
		b.follow("orders")
		for _, text := range []string{"One row for each order", "Data updated", role.owners, "Including tax", `FROM floeberg."sales"."orders"`} {
			b.read(text)
		}
		b.look(role.name + "-table")
		if *readmePicture != "" && role.name == "admin" {
			b.do("resize the page", chromedp.EmulateViewport(1280, 900, chromedp.EmulateScale(1.5)), chromedp.MouseEvent(input.MouseMoved, 0, 0))
			b.savePicture(*readmePicture)
		}
		b.choose("spark", "FROM floeberg.sales.orders")
		b.follow("Details")
		b.read("Metadata file")
		b.follow("Connect")
		b.choose("trino", "connector.name=iceberg")
		for _, page := range [][2]string{{"Changes", "sales.orders"}, {"Storage", "sales.orders"}, {"Dropped tables", "can restore"}} {
			b.follow(page[0])
			b.read(page[1])
			if current := b.textOf(`[aria-label="Pages"] [aria-current]`); current != page[0] {
				t.Errorf("the navigation marks %s, want %s", current, page[0])
			}
		}
		b.look(role.name + "-dropped")
		if role.name != "reader" {
			b.registerAndUndo(all, role.name)
		}
		b.follow("Sign out")
	}
	b.checkErrors()
}

// choose selects an engine, and checks that the page shows no other.
func (b *browser) choose(engine, text string) {
	b.t.Helper()
	b.click(`[href="#` + engine + `"]`)
	b.read(text)
	b.await("one engine", `if ([...document.querySelectorAll(".alternatives > section")].filter((e) => e.checkVisibility()).length !== 1) throw shown()`, nil)
}

// registerAndUndo registers a table in "sales", undoes a commit, and drops the table.
func (b *browser) registerAndUndo(all *client.Client, name string) {
	b.t.Helper()
	table := must.TableOf(b.t, must.Do(b.t, all, http.StatusOK, client.CreateTableRequest(all, "sales", name)))
	must.Do(b.t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: all.TablePath("sales", name) + "/unregister"})
	b.follow("sales")
	b.follow("Register table")
	b.fill("#name", name)
	b.fill("#location", table.Metadata.Location)
	b.follow("Register table")
	b.read("not the table's directory")
	b.look(name + "-register")
	b.fill("#location", table.MetadataLocation)
	b.follow("Register table")
	b.read("The table was registered.")
	must.Do(b.t, all, http.StatusOK, client.CommitRequest(all, "sales", name, nil, []client.Object{client.SetProperty("mood", "bad")}))
	b.follow("History")
	b.followElement(`[aria-label^="Undo from here: commit"]`)
	b.read("Undo the changes to “" + name + "” since 2")
	b.read("before the commit operation on sales." + name)
	b.follow("Undo")
	b.read("Undone")
	must.Do(b.t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath("sales", name)})
}

// addDescribedTable creates sales.orders. The group shop owns its namespace, and analysts read the warehouse.
func addDescribedTable(t *testing.T, all *client.Client) {
	t.Helper()
	for _, name := range []string{"finance", "logistics", "sales"} {
		must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, name))
	}
	r := client.CreateTableRequest(all, "sales", "orders")
	body := r.Body.(client.Object)
	body["properties"] = client.Object{"comment": "One row for each order in the web shop, loaded every five minutes.", "owner": "shop@example.com"}
	body["partition-spec"] = client.Object{"spec-id": 0, "fields": []client.Object{{"name": "day", "transform": "day", "source-id": 2}}}
	body["schema"] = client.Object{"type": "struct", "fields": []client.Object{
		{"id": 1, "name": "id", "type": "long", "required": true, "doc": "Order number"},
		{"id": 2, "name": "ordered_at", "type": "timestamptz", "required": true, "doc": "Time of the checkout"},
		{"id": 3, "name": "email", "type": "string", "required": false, "doc": "Customer's address"},
		{"id": 4, "name": "total", "type": "decimal(12, 2)", "required": false, "doc": "Including tax, in EUR"},
	}}
	requirements, updates := must.TableOf(t, must.Do(t, all, http.StatusOK, r)).Append("main", client.NewSnapshotID())
	updates[0]["snapshot"].(client.Object)["summary"] = client.Object{"operation": "append", "total-records": "48211904", "total-files-size": "5790000000", "total-data-files": "46"}
	must.Do(t, all, http.StatusOK, client.CommitRequest(all, "sales", "orders", requirements, updates))
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodPatch, Path: "/management/v1/labels?namespace=sales&table=orders", Body: client.Object{
		"labels": client.Object{"tier": "gold"}, "fields": []client.Object{{"field_id": 3, "labels": client.Object{"pii": ""}}},
	}})
	for _, g := range []management.ChangeGrant{{Level: "own", Holder: "group:shop", Path: []string{"sales"}}, {Level: "read", Holder: "group:analysts"}} {
		must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses/default/grants", Body: g})
	}
}
