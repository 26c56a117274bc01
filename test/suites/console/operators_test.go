//go:build long_console

package console_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/page"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestConsoleForOperators uses the pages about warehouses, backups, keys and the audit log.
func TestConsoleForOperators(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := start(t, cluster.Options{PurgeAtOnce: true, Nodes: 1, Args: []string{
		"--backup-store", "file://" + filepath.Join(dir, "snapshots"), "--warehouse-locations", "file://" + dir,
	}})
	all := c.Client()
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "fleet"))
	must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, "fleet", "ships"))
	b := newBrowser(t, long.Size(false, true))
	b.open(c.Nodes[0].URL + "/ui/tasks/maintenance")
	b.signIn(cluster.Key)
	b.read("No table is scheduled")
	b.look("maintenance-idle")
	b.follow("Warehouses")

	b.follow("New warehouse")
	b.read("S3 connection")
	b.look("warehouse-new")
	b.fill("#name", "team")
	b.fill("#root", "file:///elsewhere")
	b.follow("Create warehouse")
	b.read("elsewhere")
	b.read("Path style")
	b.fill("#root", "file://"+filepath.Join(dir, "team"))
	b.follow("Create warehouse")
	b.read("Clients get\nno credentials")
	b.read("Next steps")
	b.click("[name=read_only]")
	b.follow("Save")
	b.read("The warehouse was changed.")
	b.look("warehouse")
	b.follow("Warehouses")
	b.read("/ui/warehouses\n")
	b.read("yes")
	b.look("warehouses")
	b.measureAndSwitchMaintenance()

	b.follow("Keys")
	b.read("Last used")
	b.follow("New key")
	b.read("Create key")
	b.look("key-new")
	b.fill("#name", "etl")
	b.fill("#groups", "reader")
	b.follow("Create key")
	secret := b.textOf("#secret pre")
	b.look("key")
	b.click("#secret .copy")
	b.leave("reload", send(page.Reload, page.ReloadParams{}))
	b.read("No second key etl was created")
	b.look("key-again")
	reader := all.With(func(o *client.Options) { o.Token = secret })
	must.Do(t, reader, http.StatusOK, client.Request{Method: http.MethodGet, Path: "/v1/config"})
	b.follow("Show the keys")
	b.expect("ERR_CACHE_MISS")
	b.back()
	b.read("ERR_CACHE_MISS")
	b.open(c.Nodes[0].URL + "/ui/keys")
	b.read("Last used")
	if n := strings.Count(b.textOf("tbody"), "etl\n"); n != 1 {
		t.Errorf("%d keys have the name etl", n)
	}
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: client.Object{
		"name": strings.Repeat("nightly_", 8), "groups": []string{"reader", strings.Repeat("analysts", 6)}, "tenant": "north", "expires_in_seconds": 9000,
	}})
	must.Do(t, reader, http.StatusForbidden, client.Request{Method: http.MethodDelete, Path: all.TablePath("fleet", "ships")})
	b.follow("Keys")
	b.look("keys")
	b.followElement(`//tr[th/bdi="etl"]//a[.="Revoke"]`)
	b.read("This is permanent")
	b.look("key-revoke")
	b.follow("Revoke")
	b.read("The key was revoked.")
	must.Do(t, reader, http.StatusUnauthorized, client.Request{Method: http.MethodGet, Path: "/v1/config"})

	b.follow("Backups")
	b.follow("Back up now")
	b.read("follow=yes")
	b.read("kB\tno\t")
	b.follow("Backups")
	b.read("/ui/backups\n")
	b.followElement("[name=verify]")
	b.read("follow=yes")

	b.follow("Audit")
	b.read("RevokeKey\tkey etl (key-")
	for verb, requests := range map[string]int{"CreateWarehouse": 2, "CreateTable": 1, "CreateKey": 3, "RevokeKey": 1} {
		if n := strings.Count(b.textOf("tbody"), "\t"+verb+"\t"); n != requests {
			t.Errorf("%d requests of %s have %d rows", requests, verb, n)
		}
	}
	b.look("audit")
	b.fill("#principal", "etl")
	b.fill("#since", "2d")
	b.click("[name=changes]")
	b.follow("Filter")
	b.read("DropTable\ttable fleet.ships\tdeny")
	b.look("audit-denied")
	b.follow("Audit")
	b.fill("#resource", "fleet")
	b.follow("Filter")
	b.read("/ui/audit?resource=fleet\n")
	b.read("CreateTable")
	b.click("[name=follow]")
	b.follow("Filter")
	b.read("follow=yes")
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath("fleet", "ships") + "?purgeRequested=true"})
	b.read("table fleet.ships\t204")
	b.follow("Tasks")
	b.read("fleet.ships")
	b.look("task")

	b.follow("Backups")
	b.read("no\tdone ")
	b.look("backups")
	b.checkErrors()
	if strings.Contains(c.Logs(1<<20), secret) {
		t.Error("a log has the key")
	}
}

// measureAndSwitchMaintenance measures a warehouse's storage usage, and changes its maintenance setting. The browser must be
// on the list of warehouses.
func (b *browser) measureAndSwitchMaintenance() {
	b.follow("Storage of all warehouses")
	b.read("No figure for 1 of 1 tables")
	b.followElement(`main th a[href$="usage?warehouse=default"]`)
	b.follow("Measure now")
	b.read("just now")
	b.followElement(`[aria-label="Sort by Held"]`)
	b.read("fleet.ships")
	b.look("usage")
	b.follow("Maintenance")
	b.click("[name=expire]")
	b.follow("Dry run")
	b.read("snapshots expire from")
	b.look("maintenance-switch")
	b.follow("Save")
	b.read("Maintenance\nexpire")
	b.follow("Overview")
	b.read("fleet.ships")
	b.look("overview")
	b.followElement(`[aria-label="Warehouses"] [href$="team"]`)
	b.read("No recent changes")
	b.follow("Tasks")
	b.followElement(`[href="/ui/tasks/maintenance"]`)
	b.look("maintenance")
}
