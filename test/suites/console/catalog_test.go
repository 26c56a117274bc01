//go:build long_console

package console_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

var manyTables = flag.Int("tables", 0, "tables in the large catalog (default 300, and 10,000 in make long)")

// reversed is a comment with a Unicode right-to-left override, which would reverse the text after it.
const reversed = "invoice\u202egpj.exe"

// TestConsoleWithManyTables works in a large catalog as an admin, a reader and an auditor.
func TestConsoleWithManyTables(t *testing.T) {
	t.Parallel()
	b := newBrowser(t, long.Size(false, true))
	c := start(t, cluster.Options{Nodes: 1, Args: []string{"--backup-store", "file://" + filepath.Join(t.TempDir(), "backups")}})
	all, home := c.Client(), c.Nodes[0].URL+"/ui/"
	b.open(home)
	b.signIn(cluster.Key)
	b.follow("Catalog")
	b.look("catalog-empty")
	b.follow("Connect an engine")
	b.do("allow the clipboard", send(cdpbrowser.SetPermission, cdpbrowser.SetPermissionParams{
		Permission: &cdpbrowser.PermissionDescriptor{Name: "clipboard-read"}, Setting: cdpbrowser.PermissionSettingGranted,
	}))
	b.choose("spark", "spark.sql.catalog")
	b.click(`[aria-label="Copy the settings for Spark"]`)
	b.await("the copied example", `const settings = find('[aria-label="the settings for Spark"]').textContent;
		return navigator.clipboard.readText().then((text) => { if (!text.endsWith(settings)) throw text })`, nil)

	b.follow("Catalog")
	b.follow("New namespace")
	b.fill("#name", "a*b")
	b.follow("Create namespace")
	b.read("are not allowed")
	b.look("namespace-new")
	b.fill("#name", "bulk")
	b.fill("#comment", hostile+reversed)
	b.follow("Create namespace")
	b.read(hostile + `invoice\u202Egpj.exe`)
	tables := cmp.Or(*manyTables, long.Size(300, 10_000))
	addLargeCatalog(t, all, tables)
	filled := time.Now().UTC().Format(time.RFC3339Nano)
	const rita = "rita_from_revenue_operations"
	reader, auditor := newKey(t, all, rita, "reader"), newKey(t, all, "otto", "auditor")

	b.open(home)
	b.crawl("admin")
	b.searchBeyondNames(all)
	b.open(home)
	b.findAndChangeTable(all, tables)
	b.changeViewAndNamespace(all)

	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "bulk", "customer_engagement_reporting"))
	b.follow("Sign out")
	b.signIn(reader)
	b.wantFrame(rita+"\nreader", "Home\nCatalog\nChanges\nStorage\nDropped tables\nConnect\nWarehouses")
	b.follow("bulk")
	b.follow("More")
	b.read("t00050")
	b.look("reader")
	b.await("a page without changes", `if (document.querySelector(".title a")) throw shown()`, nil)
	b.crawl("reader")

	b.follow("Sign out")
	b.signIn(auditor)
	b.wantFrame("otto\nauditor", "Audit\nPeople\nKeys")
	b.click("[name=changes]")
	b.follow("Filter")
	b.read("DropNamespace")
	b.crawl("auditor")
	b.followElement(".user")
	b.read("ReadAudit")
	b.look("account")

	wantNoDenials(t, all, filled)
	b.checkErrors()
}

// wantNoDenials checks that the audit log has no denial since a time.
func wantNoDenials(t *testing.T, all *client.Client, since string) {
	t.Helper()
	var found management.AuditList
	err := must.Do(t, all, http.StatusOK, client.Get("/management/v1/audit?decision=deny&since="+since)).Decode(&found)
	if err != nil || len(found.Records) > 0 || len(found.Missing) > 0 || found.NextPageToken != "" {
		t.Errorf("the search for denials returns %+v (error: %v), want a complete result without records", found, err)
	}
}

// findAndChangeTable searches by the keyboard, then labels, renames and drops the table.
func (b *browser) findAndChangeTable(all *client.Client, tables int) {
	b.t.Helper()
	last := fmt.Sprintf("t%05d", tables-1)
	b.leave("search", chromedp.KeyEvent("/"+last+"\r"))
	b.follow(last)
	b.followAction("Edit labels")
	b.read("Policies can depend on labels")
	b.fill("#name", "team")
	b.fill("#value", hostile)
	b.follow("Set label")
	b.fill("#name", "pii")
	b.fill("#column", "id")
	b.follow("Set label")
	b.read("pii\t\tid")
	b.look("labels")
	b.followElement(`[aria-label="Remove pii id"]`)
	b.follow("Back to the table")
	b.followAction("Edit properties")
	b.fill("#name", "write.parquet.compression-level")
	b.fill("#value", "3")
	b.follow("Set property")
	b.followElement(`[aria-label="Edit write.parquet.compression-level"]`)
	b.fill("#value", "9")
	b.follow("Set property")
	b.read("compression-level\t9")
	b.look("properties")
	b.follow("Back to the table")
	b.followAction("Rename")
	b.read("use the old name fail")
	b.look("rename")
	b.fill("#namespace", "sales")
	b.fill("#name", "returns")
	b.follow("Rename table")
	b.read("The name was changed.")
	b.read(hostile)
	b.follow("sales")
	b.read("returns\n\t0\t–\t")
	b.read("\tteam: ")
	b.textOf(`//tr[contains(th, "returns")]//time`)
	b.read("orders\nCafé " + hostile)
	b.read("\t48,211,904\t5.79 GB")
	b.follow("Size")
	b.fill("#filter", "gold")
	b.follow("Filter")
	b.await("the largest table first", `if (!find("tbody").innerText.trim().startsWith("order_items")) throw shown()`, nil)
	b.look("tables-sorted")
	b.follow("sales")
	b.follow("returns")
	b.followAction("Drop")
	b.read("not even a backup")
	b.look("drop")
	must.Do(b.t, all, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: all.TablePath("sales", "returns")})
	must.Do(b.t, all, http.StatusOK, client.CreateTableRequest(all, "sales", "returns"))
	b.fill("#confirm", "returns")
	b.follow("Drop table")
	b.read("Nothing was changed")
	b.follow("Open the new table")
	b.followAction("Drop")
	b.fill("#confirm", "returns")
	b.follow("Drop table")
	b.read("The table was dropped. Its files stay, unless purge on drop applies to it.")
	must.Do(b.t, all, http.StatusNotFound, client.Get(all.TablePath("sales", "returns")))
	b.look("tables")
	b.undropAndUndo(all)
}

// searchBeyondNames finds a table in three searches: by its UUID, by its location, and by a word in its comment. The comment says "Café", and
// the search omits the accent.
func (b *browser) searchBeyondNames(all *client.Client) {
	b.t.Helper()
	table := must.TableOf(b.t, must.Do(b.t, all, http.StatusOK, client.Get(all.TablePath("sales", "customers")))).Metadata
	for _, words := range []string{table.UUID, table.Location, "CAFE customers"} {
		b.fill("#q", words)
		b.follow("Search")
		b.read("customers\n\ttable\tdefault / sales")
	}
}

// changeViewAndNamespace edits and renames a view, and then edits and drops a namespace. The browser must be on the page of
// the namespace "sales".
func (b *browser) changeViewAndNamespace(all *client.Client) {
	b.t.Helper()
	b.follow("Views (1)")
	b.follow("revenue")
	b.followAction("Edit labels")
	b.fill("#name", "old")
	b.follow("Set label")
	b.follow("Back to the view")
	b.followAction("Rename")
	b.fill("#namespace", "sales.archive")
	b.follow("Rename view")
	b.follow("archive")
	b.read("\told")
	b.follow("Edit properties")
	b.fill("#name", "owner")
	b.fill("#value", reversed)
	b.follow("Set property")
	b.read(`invoice\u202Egpj.exe`)
	b.follow("Back to the namespace")
	b.follow("Drop")
	b.follow("Drop namespace")
	b.read("is not empty")
	b.follow("Cancel")
	b.follow("revenue")
	b.followAction("Drop")
	b.fill("#confirm", "revenue")
	b.follow("Drop view")
	b.follow("Drop")
	b.follow("Drop namespace")
	b.read("The namespace was dropped.")
	must.Do(b.t, all, http.StatusNotFound, client.Get(all.NamespacePath("sales", "archive")))
}

// followAction chooses an entry in the menu of a table or view.
func (b *browser) followAction(text string) {
	b.t.Helper()
	b.click(".dropdown summary")
	b.follow(text)
}

func (b *browser) wantFrame(user, pages string) {
	b.t.Helper()
	if gotUser, gotPages := b.textOf(".user"), b.textOf(`[aria-label="Pages"]`); gotUser != user || gotPages != pages {
		b.t.Errorf("the user is %q and has the pages %q, want %q and %q", gotUser, gotPages, user, pages)
	}
}

// fetchPage is a script that fetches a URL, and returns the page's problems and its links to this node. Similar links have the same value in the
// field "form", which joins the link's path, its tab and the names of its parameters.
const fetchPage = `return (async (address) => {
	const answer = await fetch(address), faults = [];
	const page = new DOMParser().parseFromString(await answer.text(), "text/html");
	if (answer.status !== 200 || page.querySelector("main > .problem[role=alert]:not([hidden])")) faults.push("fails: " + page.querySelector("main")?.textContent);
	if (page.querySelector("script:not([src])")) faults.push("has a user's script");
	page.querySelectorAll("textarea").forEach((field) => field.remove()); // A form must send its text back unchanged.
	if (page.documentElement.textContent.includes("\u202e")) faults.push("turns text around");
	const links = [...page.querySelectorAll("a[href]")].map((a) => new URL(a.getAttribute("href"), address)).filter((to) => to.origin === location.origin);
	return {faults, links: links.map((to) => ({
		address: to.origin + to.pathname + to.search,
		form: [to.pathname, to.searchParams.get("tab"), ...[...to.searchParams.keys()].sort()].join(" "),
	}))};
})(%q)`

// crawl checks that the links that the user can reach lead to working pages. It follows at most three links with the
// same path, tab and parameter names.
func (b *browser) crawl(user string) {
	b.t.Helper()
	var first string
	b.await("the address of the page", `return location.href`, &first)
	queue, known, forms := []string{first}, map[string]bool{first: true}, map[string]int{}
	for ; len(queue) > 0; queue = queue[1:] {
		var page struct {
			Faults []string
			Links  []struct{ Address, Form string }
		}
		b.await(queue[0], fmt.Sprintf(fetchPage, queue[0]), &page)
		for _, fault := range page.Faults {
			b.t.Errorf("for %s, %s %s", user, queue[0], fault)
		}
		for _, link := range page.Links {
			inManual := strings.Contains(link.Address, "/ui/docs/") // it is the same for all users
			if !known[link.Address] && !inManual && forms[link.Form] < 3 {
				known[link.Address] = true
				forms[link.Form]++
				queue = append(queue, link.Address)
			}
		}
	}
	b.t.Logf("%s reaches %d forms of pages", user, len(forms))
	if len(forms) < 4 {
		b.t.Errorf("%s reaches too few forms of pages: %v", user, forms)
	}
}

func newKey(t *testing.T, all *client.Client, name, group string) string {
	t.Helper()
	var made management.NewKey
	r := client.Request{Method: http.MethodPost, Path: "/management/v1/keys", Body: management.CreateKey{Name: name, Groups: []string{group}}}
	if err := must.Send(t, all, r).Decode(&made); err != nil || made.Key == "" {
		t.Fatalf("no key for %s: %v", name, err)
	}
	return made.Key
}

// addLargeCatalog fills the namespace "bulk" with tables and namespaces, and adds a few tables with data.
func addLargeCatalog(t *testing.T, all *client.Client, tables int) {
	t.Helper()
	for _, name := range []string{"finance", "logistics", "marketing", "sales", "sales.archive", "sales.emea", "sales.americas"} {
		must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, strings.Split(name, ".")...))
	}
	for name, want := range map[string]struct {
		rows   int
		labels client.Object
	}{
		"campaigns":   {3_118, client.Object{"owner": "marketing"}},
		"customers":   {1_204_377, client.Object{"owner": "crm", "pii": "", "tier": "gold"}},
		"invoices":    {46_870_015, client.Object{"owner": "finance", "retention": "10y"}},
		"order_items": {193_550_218, client.Object{"owner": "shop", "tier": "gold"}},
		"orders":      {48_211_904, client.Object{"owner": "shop", "tier": "gold"}},
		"page_views":  {9_302_655_410, client.Object{"owner": "web", "tier": "raw"}},
		"payments":    {47_995_631, client.Object{"owner": "finance", "pii": ""}},
		"products":    {86_420, client.Object{"owner": "shop"}},
		"shipments":   {44_102_786, client.Object{"owner": "logistics"}},
	} {
		r := client.CreateTableRequest(all, "sales", name)
		r.Body.(client.Object)["properties"] = client.Object{"comment": "Café " + hostile + reversed}
		table := must.TableOf(t, must.Do(t, all, http.StatusOK, r))
		requirements, updates := table.Append("main", client.NewSnapshotID())
		summary := updates[0]["snapshot"].(client.Object)["summary"].(client.Object)
		summary["total-records"], summary["total-files-size"] = fmt.Sprint(want.rows), fmt.Sprint(want.rows*120)
		must.Do(t, all, http.StatusOK, client.CommitRequest(all, "sales", name, requirements, updates))
		must.Do(t, all, http.StatusNoContent, client.Request{Method: http.MethodPatch, Path: "/management/v1/labels?namespace=sales&table=" + name, Body: client.Object{"labels": want.labels}})
	}
	must.Do(t, all, http.StatusOK, client.Request{Method: http.MethodPost, Path: all.NamespacePath("sales") + "/views", Body: client.Object{
		"name": "revenue", "schema": client.Schema(), "view-version": client.Object{
			"version-id": 1, "timestamp-ms": time.Now().UnixMilli(), "schema-id": 0, "summary": client.Object{}, "default-namespace": []string{"sales"},
			"representations": []client.Object{{"type": "sql", "dialect": "spark", "sql": "SELECT * FROM orders -- " + hostile + reversed}},
		},
	}})
	var creators errgroup.Group
	creators.SetLimit(32)
	create := func(r client.Request) {
		creators.Go(func() error {
			res, err := all.Do(t.Context(), r)
			if err == nil && res.Status != http.StatusOK {
				return errors.New(res.String())
			}
			return err
		})
	}
	for i := range 200 {
		create(client.NamespaceRequest(all, nil, "bulk", fmt.Sprintf("team%03d", i)))
	}
	for i := range tables {
		create(client.CreateTableRequest(all, "bulk", fmt.Sprintf("t%05d", i)))
	}
	if err := creators.Wait(); err != nil {
		t.Fatal(err)
	}
}
