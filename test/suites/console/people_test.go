//go:build long_console

package console_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestStorageChangesAndPeople visits the pages Storage, Changes and People as three users: a reader to whom a row filter applies, an owner and an
// admin.
func TestStorageChangesAndPeople(t *testing.T) {
	t.Parallel()
	c := start(t, cluster.Options{Nodes: 1})
	all := c.Client()
	reader, owner := newKey(t, all, "ann", "analysts"), newKey(t, all, "olga", "shop")
	addMeasuredTables(t, all)
	b := newBrowser(t, long.Size(false, true))
	b.open(c.Nodes[0].URL + "/ui/")

	b.signIn(reader)
	b.lookAtChangesAndStorage("reader", "added rows to sales.orders", "which a row filter or the source of a clone hides")
	if page := b.textOf("main"); strings.Contains(page, "MB") {
		t.Errorf("a row filter does not hide a size:\n%s", page)
	}
	b.follow("Sign out")

	b.signIn(owner)
	b.lookAtChangesAndStorage("owner", "added 1,200 rows to sales.orders", "+5 MB")
	b.follow("Reclaim")
	b.look("owner-reclaim")
	b.click("[name=id]")
	b.fill("#confirm", "delete")
	b.follow("Delete the files")
	b.read("Purging 1 table")
	b.follow("Continue")
	b.read("No dropped table to reclaim")
	b.follow("Sign out")

	b.signIn(cluster.Key)
	b.lookAtChangesAndStorage("admin", "dropped the table sales.draft", "+5 MB")
	b.follow("People")
	b.look("people")
	b.follow("ann")
	b.read("Only rows where id is 1")
	b.look("person")
	b.follow("Offboard")
	b.look("offboard")
	b.follow("Revoke access")
	b.read("the API key of ann")
	must.Do(t, all.With(func(o *client.Options) { o.Token = reader }), http.StatusUnauthorized, client.Get("/v1/config"))
	b.checkErrors()
}

func (b *browser) lookAtChangesAndStorage(role, change, storage string) {
	b.t.Helper()
	b.follow("Changes")
	b.read(change)
	b.look(role + "-changes")
	b.follow("Storage")
	b.read(storage)
	b.look(role + "-storage")
}

// addMeasuredTables creates tables and measures their storage usage. After the measurement, it adds a snapshot to sales.orders and drops
// sales.draft. The group "shop" owns both tables. The group "analysts" may read them, but a row filter applies.
func addMeasuredTables(t *testing.T, all *client.Client) {
	t.Helper()
	post := func(path string, body any) {
		if res := must.Send(t, all, client.Request{Method: http.MethodPost, Path: "/management/v1/warehouses/default" + path, Body: body}); res.Status >= http.StatusMultipleChoices {
			t.Fatal(res)
		}
	}
	for _, name := range []string{"finance", "sales"} {
		must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, name))
		must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, name, "orders"))
	}
	post("/grants", management.ChangeGrant{Level: "own", Holder: "group:shop", Path: []string{"sales"}})
	post("/grants", management.ChangeGrant{Level: "read", Holder: "group:analysts"})
	post("/restrictions", management.ChangeRestriction{Type: management.TypeFilter, Path: []string{"sales"}, Column: "id", In: []string{"1"}, For: []string{"group:analysts"}})
	must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, "sales", "draft"))
	// Measure the usage now, because the snapshot that is added below has no real files to measure.
	post("/measure", management.MeasureUsage{})
	await.True(t, "the measurement", func() bool {
		var u management.Usage
		return must.Send(t, all, client.Get("/management/v1/usage")).Decode(&u) == nil && !u.Measuring && u.Total.Tables == 3 && u.Total.Unmeasured == 0
	})
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath("sales", "draft")})
	requirements, updates := must.Load(t, all, "sales", "orders").Append("main", client.NewSnapshotID())
	updates[0]["snapshot"].(client.Object)["summary"] = client.Object{"operation": "append", "added-records": "1200", "total-records": "1200", "total-files-size": "5000000"}
	must.Do(t, all, http.StatusOK, client.CommitRequest(all, "sales", "orders", requirements, updates))
}
