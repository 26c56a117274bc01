//go:build engines

package console_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/dexserver"
)

// hostile is a property that would run a script if a page did not escape it.
const hostile = `"><script>alert(1)</script>`

// TestConsole uses the web console in a real browser, while the leader is killed.
func TestConsole(t *testing.T) {
	t.Parallel()
	b := newBrowser(t, true)
	provider := dexserver.Start(t)
	c := start(t, cluster.Options{Args: []string{
		"--oidc-issuer", provider.Issuer, "--oidc-client-id", dexserver.Console, "--oidc-client-secret", dexserver.ConsoleSecret, "--oidc-groups-map", dexserver.Group + "=reader",
		// Raise the heartbeat timeout, because a leadership transfer is refused if the successor does not respond within it.
		"--raft-heartbeat-timeout", "2s",
	}})
	addTable(t, c)
	addHistory(t, c, 10_000)
	first := c.Nodes[0]

	b.signInAtProvider(first, provider)
	b.open(first.URL)
	b.read("API key")
	b.look("sign-in")
	b.expect("401 (Unauthorized) " + first.URL + "/ui/sign-in")
	b.signIn("fb_wrong")
	b.read("This key is not valid")
	b.signIn(cluster.Key)
	b.read("tolerates the loss of one node")
	b.do("go to the content by the keyboard", chromedp.KeyEvent("\t\r"))
	b.await("the focus on the content", `find("main:focus")`, nil)
	b.follow("Cluster")
	b.look("cluster")

	b.follow("Catalog")
	b.follow("fleet")
	b.read("Tables")
	b.look("namespace")
	b.follow("north & 'south' + 100%")
	b.read("Properties")
	b.follow("fleet")
	b.follow("ships")
	b.read("bucket(16, id)")
	b.read(hostile)
	b.look("table")
	b.follow("History")
	b.follow("Audit records")
	b.read("CommitTable")
	b.follow("fleet")
	b.follow("log")
	b.read("Many small files")
	b.look("history")
	b.follow("Maintain now")
	b.look("maintain")
	b.follow("Catalog")
	b.fill("#q", "SHIP alert(1)")
	b.follow("Search")
	b.read("comment: " + hostile)
	b.look("search")
	b.follow("ships")
	b.read("bucket(16, id)")
	b.follow("Connect")
	b.read(first.URL)
	b.look("connect")

	b.follow("Tasks")
	b.read("No tasks")
	b.look("tasks")

	other := b.transferLeadership(c)

	// A page served by the killed leader fails over to another node, and stays signed in.
	b.followElement("#node-" + other.ID)
	b.read("Served by\n" + other.ID)
	b.expect(strings.TrimPrefix(other.URL, "http://"))
	awaitNotice := b.watch("This node has not responded since")
	if err := other.Kill9(); err != nil {
		t.Fatal(err)
	}
	awaitNotice()
	b.read("unreachable")
	b.read("the loss of one more node stops all changes")
	b.look("degraded")

	b.follow("Sign out")
	b.read("API key")

	// Operators must be able to sign in without a leader too.
	for _, n := range c.Nodes {
		if n != first && n != other {
			if err := n.Kill9(); err != nil {
				t.Fatal(err)
			}
		}
	}
	b.open(strings.Replace(first.URL, "127.0.0.1", alias, 1) + "/ui/")
	b.signIn(cluster.Key)
	b.read("No leader: the cluster accepts no changes")
	b.read("Not measured yet: 2 tables")
	b.read("fleet.ships")
	b.look("no-quorum")
	b.checkErrors()
}

// transferLeadership transfers the leadership to a node other than the first, and returns that node. A busy machine causes elections at any time, so
// no step depends on which node leads.
func (b *browser) transferLeadership(c *cluster.Cluster) *cluster.Node {
	b.t.Helper()
	status := func(i int) (s management.ClusterStatus) {
		if err := must.Do(b.t, c.At(i), http.StatusOK, client.Get("/management/v1/cluster")).Decode(&s); err != nil {
			b.t.Fatal(err)
		}
		return s
	}
	before := status(0).Term
	b.follow("Cluster")
	b.followElement(`[id^="transfer-"]:not(#transfer-` + c.Nodes[0].ID + ")")
	request := b.textOf("h1")
	i := slices.IndexFunc(c.Nodes, func(n *cluster.Node) bool { return request == "Make "+n.ID+" the leader?" })
	if i < 1 {
		b.t.Fatalf("the page asks %q", request)
	}
	b.look("transfer")
	b.follow("Make leader")
	b.read("Leadership was transferred")
	await.True(b.t, c.Nodes[i].ID+" to have led since the click", func() bool {
		return slices.ContainsFunc(status(i).Leaders, func(l management.Leadership) bool {
			return l.Term > before && l.Leader != nil && *l.Leader == c.Nodes[i].ID
		})
	})
	return c.Nodes[i]
}

// addTable creates a table with a snapshot, and with names that must be escaped.
func addTable(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	all := c.Client()
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, map[string]string{"owner": hostile}, "fleet"))
	must.Do(t, all, http.StatusOK, client.NamespaceRequest(all, nil, "fleet", "north & 'south' + 100%"))
	r := client.CreateTableRequest(all, "fleet", "ships")
	body := r.Body.(client.Object)
	body["partition-spec"] = client.Object{"spec-id": 0, "fields": []client.Object{{"name": "b", "transform": "bucket[16]", "source-id": 1}}}
	body["properties"] = client.Object{"comment": hostile}
	table, err := must.Do(t, all, http.StatusOK, r).Table()
	if err != nil {
		t.Fatal(err)
	}
	requirements, updates := table.Append("main", client.NewSnapshotID())
	must.Do(t, all, http.StatusOK, client.CommitRequest(all, "fleet", "ships", requirements, updates))
}
