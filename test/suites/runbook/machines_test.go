//go:build faults

package runbook_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// nodeUser is the UID with which the nodes run. It takes the place of the user "floeberg" that the deb and rpm packages create.
const nodeUser = 4321

// machines are the nodes of the manual, as processes on this machine: node1 to node3, and node4 to node6 at a second site.
type machines struct {
	*cluster.Cluster
	t *testing.T
	// dir has the binary, and the settings, data and logs of all nodes.
	dir string
	// called holds the nodes that the administrator's FLOEBERG_ADDR lists.
	called []*cluster.Node
	// words lists replacements for the manual's text, as pairs of old and new strings.
	words []string
	// again makes the operator paste each block twice.
	again bool

	namespace, table string
	// last is the table from the response to the most recent commit. This commit must survive the emergency.
	last *client.Table
}

// prepare installs nodes without starting them.
func prepare(t *testing.T, nodes int) *machines {
	t.Helper()
	if os.Getuid() != 0 {
		t.Fatal("the nodes run as another user, which needs root")
	}
	// Use a directory that the nodes' user can enter. That user has no access to t.TempDir, and may have none to the checkout.
	dir, err := os.MkdirTemp("", "floeberg-runbook-")
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	check(t, os.Chmod(dir, 0o755))
	m := &machines{t: t, dir: dir}
	binary, err := cluster.Binary()
	check(t, err)
	m.run("install", binary, m.path("floeberg"))
	m.Cluster, err = cluster.Prepare(cluster.Options{Nodes: nodes, Dir: dir, Binary: m.path("floeberg")})
	check(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(m.Logs(30))
		}
		check(t, m.Close())
	})
	m.called = m.Nodes
	m.createFolder(m.WarehouseDir())
	for i, n := range m.Nodes {
		n.ID, n.User = fmt.Sprint("node", i+1), &syscall.Credential{Uid: nodeUser, Gid: nodeUser}
		n.SetArgs("--config", m.settingsOf(n), "--warehouse", m.Warehouse(), "--stabilize-after", "200ms")
		m.createFolder(n.Dir)
		m.configure(n, `join = ["10.0.0.1:8183", "10.0.0.2:8183", "10.0.0.3:8183"]`+"\nbootstrap-expect = 3\n")
	}
	return m
}

// boot starts all nodes, and creates a table.
func (m *machines) boot() *machines {
	m.t.Helper()
	m.start(m.Nodes...)
	check(m.t, m.AwaitReady(trial.Context(m.t)))
	c := m.linearizable(m.Nodes...)
	m.namespace = must.Namespace(m.t, c)
	m.table, _ = must.Table(m.t, c, m.namespace)
	m.last = must.Append(m.t, c, m.namespace, m.table)
	list := strings.TrimPrefix(m.last.Metadata.Snapshots[0].ManifestList, "file://") // "floeberg table verify" reads this file
	check(m.t, os.WriteFile(list, manifesttest.List(m.last.Metadata.Current(), nil), 0o600))
	check(m.t, os.Chown(list, nodeUser, nodeUser))
	return m
}

// twice runs an emergency procedure twice. After each run the cluster must serve the last commit, and its files must have
// the correct owners.
func (m *machines) twice(emergency func()) {
	m.t.Helper()
	for _, m.again = range []bool{false, true} {
		m.commit(m.Nodes...)
		emergency()
		for _, n := range m.Nodes {
			m.wantLastCommit(n)
		}
		m.commit(m.Nodes...)
		check(m.t, m.Verify(trial.Context(m.t)))
		m.wantOwners()
	}
}

// commit waits until the given nodes are ready, and then changes the table through them. It sets a property, so the request contains no
// timestamp from the test's clock.
func (m *machines) commit(through ...*cluster.Node) {
	m.t.Helper()
	m.awaitReady(through...)
	c, updates := m.linearizable(through...), []client.Object{client.SetProperty("commit", client.NewName("c"))}
	m.last = must.TableOf(m.t, must.Do(m.t, c, http.StatusOK, client.CommitRequest(c, m.namespace, m.table, nil, updates)))
}

func (m *machines) wantLastCommit(n *cluster.Node) {
	m.t.Helper()
	if got := must.Load(m.t, m.linearizable(n), m.namespace, m.table); got.MetadataLocation != m.last.MetadataLocation {
		m.t.Fatalf("%s has the table at %s, and the last commit was %s", n.ID, got.MetadataLocation, m.last.MetadataLocation)
	}
}

// wantOwners checks that root's commands have left no file owned by root in a data directory.
func (m *machines) wantOwners() {
	m.t.Helper()
	for _, n := range m.Nodes {
		check(m.t, filepath.Walk(n.Dir, func(path string, info fs.FileInfo, err error) error {
			if errors.Is(err, fs.ErrNotExist) { // the node has just deleted it
				return nil
			}
			if err == nil && info.Sys().(*syscall.Stat_t).Uid != nodeUser {
				err = fmt.Errorf("%s does not belong to the node's user", path)
			}
			return err
		}))
	}
}

func (m *machines) path(name string) string { return filepath.Join(m.dir, name) }

func (m *machines) settingsOf(n *cluster.Node) string { return m.path(n.ID + ".toml") }

func (m *machines) configure(n *cluster.Node, settings string) {
	m.t.Helper()
	check(m.t, os.WriteFile(m.settingsOf(n), []byte(m.localize(n, settings)), 0o600))
	check(m.t, os.Chown(m.settingsOf(n), nodeUser, nodeUser))
}

// createFolder creates a directory of the nodes' user.
func (m *machines) createFolder(path string) {
	m.t.Helper()
	check(m.t, errors.Join(os.Mkdir(path, 0o700), os.Chown(path, nodeUser, nodeUser)))
}

// localize replaces the manual's example values and addresses in text with those of the test. If a node is given, it
// also substitutes that node's settings file and data directory.
func (m *machines) localize(on *cluster.Node, text string) string {
	var pairs []string
	for i, n := range m.Nodes {
		pairs = append(pairs, gossipAddress(i), n.GossipAddress())
	}
	if on != nil {
		pairs = append(pairs, "/etc/floeberg/floeberg.toml", m.settingsOf(on), "/var/lib/floeberg", on.Dir)
	}
	return strings.NewReplacer(pairs...).Replace(strings.NewReplacer(m.words...).Replace(text))
}

// gossipAddress returns the gossip address that the manual uses for node i.
func gossipAddress(i int) string { return fmt.Sprintf("10.%d.0.%d:8183", i/3, i+1) }

func (m *machines) start(nodes ...*cluster.Node) {
	m.t.Helper()
	for _, n := range nodes {
		check(m.t, m.systemctl(n, "start floeberg"))
	}
}

func (m *machines) stop(nodes ...*cluster.Node) {
	m.t.Helper()
	for _, n := range nodes {
		check(m.t, m.systemctl(n, "stop floeberg"))
	}
}

// kill cuts the power of machines.
func (m *machines) kill(nodes ...*cluster.Node) {
	m.t.Helper()
	for _, n := range nodes {
		check(m.t, n.Kill9())
	}
}

// replace gives stopped nodes new machines with the same settings.
func (m *machines) replace(nodes ...*cluster.Node) {
	m.t.Helper()
	for _, n := range nodes {
		check(m.t, os.RemoveAll(n.Dir))
		m.createFolder(n.Dir)
	}
}

func (m *machines) awaitReady(nodes ...*cluster.Node) {
	m.t.Helper()
	for _, n := range nodes {
		await.Success(m.t, n.ID+" to be ready", func() error { return n.Ready(m.t.Context()) })
	}
}

// awaitExit waits until a node exits by itself, and checks that its last log lines contain text.
func (m *machines) awaitExit(n *cluster.Node, text string) {
	m.t.Helper()
	code, err := n.Exit(trial.Context(m.t))
	check(m.t, err)
	if code != 1 || !strings.Contains(n.Log(3), text) {
		m.t.Fatalf("%s has ended with code %d, want 1 and %q:\n%s", n.ID, code, text, n.Log(3))
	}
}

// run runs a binary on the local machine.
func (m *machines) run(binary string, args ...string) {
	m.t.Helper()
	if out, err := exec.CommandContext(m.t.Context(), binary, args...).CombinedOutput(); err != nil {
		m.t.Fatalf("%s %v: %v\n%s", binary, args, err, out)
	}
}

// linearizable returns a client for the given nodes. The client requests linearizable reads, whatever the nodes' default is.
func (m *machines) linearizable(nodes ...*cluster.Node) *client.Client {
	transport := &http.Transport{}
	m.t.Cleanup(transport.CloseIdleConnections)
	return client.New(client.Options{URLs: urlsOf(nodes), Token: cluster.Key, HTTP: &http.Client{Transport: askLinearizable{transport}}})
}

type askLinearizable struct{ next http.RoundTripper }

func (a askLinearizable) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Floeberg-Consistency", "linearizable")
	return a.next.RoundTrip(r)
}

func urlsOf(nodes []*cluster.Node) (urls []string) {
	for _, n := range nodes {
		urls = append(urls, n.URL)
	}
	return urls
}

// check stops the test if there is an error.
func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
