//go:build engines || long_console

package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/dexserver"
)

// signInAtProvider signs in at an identity provider that is on a different site than the console. The browser must then return to the page that it
// first requested.
func (b *browser) signInAtProvider(n *cluster.Node, provider *dexserver.Server) {
	b.t.Helper()
	page := strings.Replace(n.URL, "127.0.0.1", "localhost", 1) + "/ui/catalog?in=fleet"
	b.open(page)
	b.follow("Sign in with " + provider.Address())
	b.read("Log in to Your Account")
	b.fill("#login", dexserver.Person)
	b.fill("#password", dexserver.Password)
	b.follow("Login")
	b.read(page)
	b.read("ships")
	b.follow("Sign out")
	b.read("API key")
}

// TestConsoleLongHistory opens a table with many snapshots. Under `make long`, the table's metadata is larger than the console's limit for a buffered
// response.
func TestConsoleLongHistory(t *testing.T) {
	t.Parallel()
	count := long.Size(5_000, 100_000)
	b := newBrowser(t, long.Size(false, true))
	c := start(t, cluster.Options{Nodes: 1})
	addTable(t, c)
	addHistory(t, c, count)
	b.open(c.Nodes[0].URL + "/ui/catalog?in=fleet")
	b.signIn(cluster.Key)
	b.read("Tables")
	b.follow("log")
	b.follow("Details")
	b.read("Format version")
	b.look("details")
	b.follow("History")
	b.follow("Snapshots")
	b.read(fmt.Sprintf("Many snapshots: %d,000", count/1000))
	b.read(fmt.Sprintf("%d current", count))
	b.await("the snapshots", `if (document.querySelector(".loading").checkVisibility()) throw shown()`, nil)
	b.look("long-history")
	b.await("the link to older snapshots", `find('[aria-label="More snapshots"]').focus()`, nil)
	b.leave("press Enter", chromedp.KeyEvent("\r"))
	b.read("snapshots=25")
	b.follow(fmt.Sprint(count - 49))
	b.read(fmt.Sprintf("snap-%d.avro", count-49))
	b.look("snapshot")
	b.useTabs(c)
	b.checkErrors()
}

// addHistory registers the table "log" with a year of snapshots, branches and tags. It has the
// schema of "ships".
func addHistory(t *testing.T, c *cluster.Cluster, count int) {
	t.Helper()
	all := c.Client()
	var doc struct {
		Metadata client.Object `json:"metadata"`
	}
	ships := must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodGet, Path: all.TablePath("fleet", "ships")})
	if err := json.Unmarshal(ships.Body, &doc); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(c.WarehouseDir(), "fleet", "log")
	begin := time.Now().Add(-365 * 24 * time.Hour).UnixMilli()
	at := func(id int) int64 { return begin + int64(id)*(30_000_000_000/int64(count)) }
	snapshots, log := make([]client.Object, count), make([]client.Object, count)
	for i := range snapshots {
		id := i + 1
		s := client.Object{
			"snapshot-id": id, "parent-snapshot-id": i, "sequence-number": id, "timestamp-ms": at(id), "schema-id": 0,
			"manifest-list": fmt.Sprintf("file://%s/metadata/snap-%d.avro", dir, id),
			"summary": client.Object{
				"operation": "append", "added-data-files": "1", "added-records": "1000", "total-records": fmt.Sprint(id * 1000),
				"total-data-files": fmt.Sprint(id%2500 + 100), "total-files-size": fmt.Sprint(id * 35731), "total-delete-files": fmt.Sprint(id / 20),
			},
		}
		switch id {
		case 1:
			delete(s, "parent-snapshot-id")
		case count - 1, count - 3: // the branches "audit" and "dev"
			s["parent-snapshot-id"] = id - 3
		case count, count - 2:
			s["parent-snapshot-id"] = id - 2
		}
		snapshots[i], log[i] = s, client.Object{"snapshot-id": id, "timestamp-ms": at(id)}
	}
	ref := func(kind string, id int) client.Object { return client.Object{"type": kind, "snapshot-id": id} }
	for name, value := range (client.Object{
		"table-uuid": uuid.NewString(), "location": "file://" + dir, "last-sequence-number": count, "last-updated-ms": at(count),
		"snapshots": snapshots, "current-snapshot-id": count, "snapshot-log": log, "metadata-log": []client.Object{},
		"refs": client.Object{"main": ref("branch", count), "audit": ref("branch", count-1), "dev": ref("branch", count-3), "end-of-2025": ref("tag", count*4/10), "a year with a long name": ref("tag", count*8/10)},
	}) {
		doc.Metadata[name] = value
	}
	raw, err := json.Marshal(doc.Metadata)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "metadata", "00001.metadata.json")
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	// Don't use must.Do: its timeout is shorter than the time that the node allows for this request.
	res, err := all.Do(t.Context(), client.Request{Method: http.MethodPost, Path: all.NamespacePath("fleet") + "/register", Body: client.Object{"name": "log", "metadata-location": "file://" + file}})
	if err != nil || res.Status != http.StatusOK {
		t.Fatalf("registering the table: %v (error: %v)", res, err)
	}
}
