//go:build long_upgrades

package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

func randomText(seed, size int) string {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	text := make([]byte, size)
	for i := range text {
		text[i] = byte('a' + r.IntN(26))
	}
	return string(text)
}

// TestHistoryAcrossAnUpgrade writes history with the third release and after the upgrade. Each point in time must stay
// readable. Then one warehouse exceeds the history's size limit, and loses its older history. The other warehouse's history must stay readable,
// also after a restore.
func TestHistoryAcrossAnUpgrade(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	root := t.TempDir()
	options := cluster.Options{Binary: cluster.ThirdRelease.MustBinary(t), Warehouse: "file://" + root + "/default", Args: []string{
		"--warehouse-locations", "file://" + root, "--backup-store", "file://" + t.TempDir(),
	}}
	nodes := start(t, options)
	run := func(line string) string {
		t.Helper()
		code, stdout, stderr := floeberg(t, strings.Join(nodes.URLs(), ","), strings.Fields(line)...)
		if code != 0 {
			t.Fatalf("%s: %s", line, stderr)
		}
		return stdout
	}
	awaitMetric := func(name string, want float64) {
		t.Helper()
		for _, n := range nodes.Nodes {
			await.True(t, name, func() bool { m, err := n.Metrics(t.Context()); return err == nil && m[name] == want })
		}
	}
	in := func(warehouse string, node int) *client.Client {
		return nodes.At(node).With(func(o *client.Options) { o.Warehouse = warehouse })
	}
	set := func(c *client.Client, name, value string) {
		must.Do(t, c, http.StatusOK, client.CommitRequest(c, "n", "t", nil, []client.Object{client.SetProperty(name, value)}))
	}
	nodes.AwaitVersion(t, cluster.ThirdRelease.Version)
	outputOfRelease(t, nodes.Nodes[0], "warehouse create busy --root "+root+"/busy")
	large := randomText(0, 20_000)
	for _, c := range []*client.Client{in("default", 0), in("busy", 0)} {
		must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "n"))
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "n", "t"))
		set(c, "large", large)
	}
	var times []string
	write := func() {
		for i := range nodes.Nodes {
			set(in("default", i), "count", fmt.Sprint(len(times)))
			set(in("busy", i), "count", fmt.Sprint(len(times)))
			times = append(times, fmt.Sprint("@r", historyOf(t, nodes.At(i)).NewestRevision))
		}
	}
	read := func(warehouse string) {
		t.Helper()
		for count, at := range times {
			for i := range nodes.Nodes {
				if got := must.Load(t, in(warehouse+at, i), "n", "t").Metadata.Properties; got["count"] != fmt.Sprint(count) || got["large"] != large {
					t.Fatalf("%s%s on node %d has change %s, want %d", warehouse, at, i, got["count"], count)
				}
			}
		}
	}
	write()
	nodes.UpgradeAll(t)
	nodes.AwaitVersion(t, command.NewestVersion)
	write()
	read("busy")

	run("history update --max-mb 1")
	run("search newcomer --warehouse busy")
	flooded := time.Now()
	must.Do(t, in("busy", 0), http.StatusOK, client.CreateTableRequest(in("busy", 0), "n", "newcomer"))
	for i := range 15 {
		set(in("busy", 0), "large", randomText(i+1, 100_000))
	}
	await.True(t, "the history to be within its limit", func() bool { h := historyOf(t, nodes.At(0)); return h.Bytes <= h.MaxBytes })
	awaitMetric("floeberg_history_cut_by_size", 1)
	awaitMetric("floeberg_history_max_age_seconds", 7*24*3600)
	await.True(t, "the reach of the busy warehouse in the metrics", func() bool {
		m, err := nodes.Nodes[0].Metrics(t.Context())
		reach, ok := m["floeberg_history_reach_seconds"]
		return err == nil && ok && reach <= time.Since(flooded).Seconds() && m["floeberg_history_bytes"] > 1<<19
	})
	if found := run("search newcomer --warehouse busy"); !strings.Contains(found, "newcomer") {
		t.Errorf("the search misses a table whose creation has left the history: %s", found)
	}
	if shown := run("history show") + run("cluster status"); strings.Count(shown, "of 7d by the size limit") != 2 || !strings.Contains(shown, "\nbusy ") {
		t.Errorf("the cut is not shown:\n%s", shown)
	}
	var backup listed
	asJSON(t, &backup, nodes.Nodes[0].URL, "backup", "create")
	for restored := range 2 {
		if restored == 1 {
			options.Binary = ""
			nodes = start(t, options)
			run("backup restore --yes --cluster-id " + backup.ClusterID + " " + backup.ID)
		}
		read("default")
		for i := range nodes.Nodes {
			c := in("busy"+times[len(times)-1], i)
			must.Do(t, c, http.StatusGone, client.Get(c.TablePath("n", "t")))
		}
		noErrors(t, nodes.Verify(trial.Context(t)))
	}
}

// BenchmarkHistoryBesideTheRelease sends the same commits alternately to two nodes: one runs the last release, and the other
// runs this version. It reports the size of the history and the commit latency, both as absolute values and relative to the
// release.
func BenchmarkHistoryBesideTheRelease(b *testing.B) {
	for _, c := range []struct {
		name     string
		property int
		appends  bool
	}{{"append", 10, true}, {"append-beside-large-property", 900_000, true}, {"property-beside-large-property", 900_000, false}} {
		b.Run(c.name, func(b *testing.B) {
			var clients [2]*client.Client
			var tables [2]*client.Table
			var bytes, took [2]float64
			for i, binary := range []string{cluster.ThirdRelease.MustBinary(b), ""} {
				at := start(b, cluster.Options{Nodes: 1, Binary: binary}).Client()
				await.True(b, "history", func() bool { return must.Send(b, at, client.Get("/management/v1/history")).Status == http.StatusOK })
				must.Do(b, at, http.StatusOK, client.NamespaceRequest(at, nil, "n"))
				must.Do(b, at, http.StatusOK, client.CreateTableRequest(at, "n", "t"))
				tables[i] = must.TableOf(b, must.Do(b, at, http.StatusOK, client.CommitRequest(at, "n", "t", nil, []client.Object{client.SetProperty("large", randomText(0, c.property))})))
				clients[i], bytes[i] = at, -float64(historyOf(b, at).Bytes)
			}
			const commits = 200
			for n := range 2 * commits {
				i, at := n%2, clients[n%2]
				requirements, updates := tables[i].Append("main", client.NewSnapshotID())
				if !c.appends {
					requirements, updates = nil, []client.Object{client.SetProperty("count", fmt.Sprint(n))}
				}
				began := time.Now()
				res := must.Do(b, at, http.StatusOK, client.CommitRequest(at, "n", "t", requirements, updates))
				took[i] += time.Since(began).Seconds()
				tables[i] = must.TableOf(b, res)
			}
			for i, at := range clients {
				bytes[i] += float64(historyOf(b, at).Bytes)
			}
			b.ReportMetric(bytes[1]/commits, "B/commit")
			b.ReportMetric(bytes[1]/bytes[0], "bytes-ratio")
			b.ReportMetric(took[1]*1000/commits, "ms/commit")
			b.ReportMetric(took[1]/took[0], "time-ratio")
		})
	}
}
