//go:build long_console

package console_test

import (
	"net/http"
	"testing"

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
		{"owner", newKey(t, all, "olga", "shop"), "One row for each order", "shop (group)"},
		{"reader", newKey(t, all, "ann", "analysts"), "48,211,904", "shop@example.com (property)"},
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
			b.do("resize the page", chromedp.EmulateViewport(1280, 900, chromedp.EmulateScale(1.5)), chromedp.MouseEvent(chromedp.MouseMoved, 0, 0))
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
	b.useMasks(all)
	b.checkErrors()
}

// useMasks edits a mask as an owner, and opens its table as a restricted reader.
func (b *browser) useMasks(all *client.Client) {
	b.t.Helper()
	owner, reader := newKey(b.t, all, "oscar", "shop"), newKey(b.t, all, "rita", "analysts")
	restrict := func(r management.ChangeRestriction) {
		r.Path, r.For = []string{"sales"}, []string{"group:analysts"}
		must.Do(b.t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses/default/restrictions", Body: r})
	}
	must.Do(b.t, all, http.StatusOK, client.CreateTableRequest(all, "sales", "regions"))
	restrict(management.ChangeRestriction{Type: management.TypeMask, Column: "ordered_at"})
	b.signIn(owner)
	b.follow("sales")
	b.follow("Access")
	b.follow("Masks and row filters")
	b.read("can leak data")
	b.look("owner-masks")
	b.follow("Edit")
	b.fill("#column", "email")
	b.fill("#with", "show-last-4")
	b.follow("Save mask")
	b.follow("orders")
	b.await("the menu", `find(".dropdown summary").focus()`, nil)
	b.do("open the menu", chromedp.KeyEvent(" "))
	b.read("Edit properties")
	b.look("owner-menu")
	b.do("close the menu", chromedp.KeyEvent("\x1b"))
	b.await("the closed menu", `find(".dropdown:not([open]) :focus")`, nil)
	b.follow("Sign out")

	b.signIn(reader)
	b.follow("sales.orders")
	b.read("string mask: show-last-4")
	b.look("masked-table")
	b.await("the health in the first screen", `for (const part of [".stats", ".charts", ".beside dd:nth-of-type(2)", "td .warn"])
		if (find(part).getBoundingClientRect().bottom + scrollY > 800) throw part`, nil)
	restrict(management.ChangeRestriction{Type: management.TypeFilter, Column: "id", In: []string{"1"}})
	b.follow("Home")
	b.read("Recently opened")
	b.look("filtered-home")
	b.follow("sales.orders")
	b.read("id (row filter)")
	b.look("filtered-table")
}

// choose selects an engine on a page that shows examples for several engines. It checks that the page then contains the given text. It also
// checks that only one engine's section is visible.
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
	table := must.TableOf(t, must.Do(t, all, http.StatusOK, r))
	for _, totals := range [][2]string{{"31000000", "3700000000"}, {"48211904", "5790000000"}} {
		requirements, updates := table.Append("main", client.NewSnapshotID())
		updates[0]["snapshot"].(client.Object)["summary"] = client.Object{
			"operation": "append", "total-records": totals[0], "total-files-size": totals[1], "total-data-files": "46", "total-delete-files": "0",
		}
		table = must.TableOf(t, must.Do(t, all, http.StatusOK, client.CommitRequest(all, "sales", "orders", requirements, updates)))
	}
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodPatch, Path: "/management/v1/labels?namespace=sales&table=orders", Body: client.Object{
		"labels": client.Object{"tier": "gold"}, "fields": []client.Object{{"field_id": 3, "labels": client.Object{"pii": ""}}},
	}})
	for _, g := range []management.ChangeGrant{{Level: "own", Holder: "group:shop", Path: []string{"sales"}}, {Level: "read", Holder: "group:analysts"}} {
		must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses/default/grants", Body: g})
	}
}
