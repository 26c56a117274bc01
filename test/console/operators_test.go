package console_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
)

// TestConsoleForOperators uses the pages about warehouses, backups, keys and the audit log.
func TestConsoleForOperators(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := start(t, cluster.Options{Nodes: 1, Args: []string{
		"--snapshot-store", "file://" + filepath.Join(dir, "snapshots"), "--warehouse-locations", "file://" + dir,
	}})
	all := c.Client()
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "fleet"))
	must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, "fleet", "ships"))
	b := newBrowser(t)
	b.open(c.Nodes[0].URL + "/ui/warehouses")
	b.signIn(cluster.Key)

	b.follow("New warehouse")
	b.read("Path style")
	b.look("warehouse-new")
	b.fill("#name", "team")
	b.fill("#root", "file:///elsewhere")
	b.follow("Create warehouse")
	b.read("elsewhere")
	b.fill("#root", "file://"+filepath.Join(dir, "team"))
	b.follow("Create warehouse")
	b.read("Nodes that can't use its store\n\nNone")
	b.click("[name=read_only]")
	b.follow("Save")
	b.read("The warehouse was changed.")
	b.look("warehouse")
	b.follow("Warehouses")
	b.read("/ui/warehouses\n")
	b.read("yes")
	b.look("warehouses")

	b.follow("Keys")
	b.read("Last used")
	b.follow("New key")
	b.read("Create key")
	b.look("key-new")
	b.fill("#name", "etl")
	b.fill("#groups", "reader")
	b.follow("Create key")
	secret := b.textOf("#secret")
	b.look("key")
	reader := all.With(func(o *client.Options) { o.Token = secret })
	must.Do(t, reader, http.StatusOK, client.Request{Method: http.MethodGet, Path: "/v1/config"})
	b.follow("I have copied it")
	b.read("Last used")
	b.look("keys")
	b.expect("ERR_CACHE_MISS")
	b.back()
	b.read("ERR_CACHE_MISS")
	b.open(c.Nodes[0].URL + "/ui/keys")
	b.followElement(`//tr[th="etl"]//a[.="Revoke"]`)
	b.read("This is permanent")
	b.follow("Revoke")
	b.read("The key was revoked.")
	must.Do(t, reader, http.StatusUnauthorized, client.Request{Method: http.MethodGet, Path: "/v1/config"})

	b.follow("Backups")
	b.read("Test restore")
	b.follow("Back up now")
	b.read("follow=yes")
	b.read("kB\tno\t")
	b.follow("Backups")
	b.read("/ui/backups\n")
	b.followElement("[name=verify]")
	b.read("follow=yes")

	b.follow("Audit")
	b.read("ManageKeys")
	b.look("audit")
	b.fill("#resource", "fleet")
	b.follow("Filter")
	b.read("/ui/audit?resource=fleet\n")
	b.read("CreateTable")
	b.click("[name=follow]")
	b.follow("Filter")
	b.read("follow=yes")
	must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath("fleet", "ships")})
	b.read("DropTable")

	b.follow("Backups")
	b.read("no\tdone ")
	b.look("backups")
	b.checkErrors()
	if strings.Contains(c.Logs(1<<20), secret) {
		t.Error("a log has the key")
	}
}
