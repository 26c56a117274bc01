//go:build integration

package cluster_test

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

var historyCommits = flag.Int("history-commits", 1_000_000, "commits of BenchmarkHistorySize")

// TestUndoUnderLoad undoes a script's damage to many tables with one command, while other tables are written.
func TestUndoUnderLoad(t *testing.T) {
	t.Parallel()
	undoDamage(t, 40)
}

func BenchmarkLimitUndo(b *testing.B) { trial.Limit(b, "undo", undoDamage(b, 1000), 5*time.Second) }

func undoDamage(t testing.TB, count int) time.Duration {
	nodes := start(t, cluster.Options{})
	c := nodes.Client()
	tr := trial.New(t, nodes, c, load.Options{Pause: 20 * time.Millisecond})
	ns := must.Namespace(t, c)
	before := map[string]client.Metadata{}
	for i := range count {
		name := fmt.Sprint("t", i)
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, ns, name))
		before[name] = must.Append(t, c, ns, name).Metadata
	}
	good := historyOf(t, c).NewestRevision
	tr.Go(c, trial.Workers)
	for i := range count {
		switch name := fmt.Sprint("t", i); i % 4 {
		case 0:
			must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodDelete, Path: c.TablePath(ns, name)})
		case 1:
			id := func(name string) client.Object { return client.Object{"namespace": []string{ns}, "name": name} }
			must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodPost, Path: "/v1/default/tables/rename", Body: client.Object{"source": id(name), "destination": id(name + "_old")}})
		case 2:
			must.Append(t, c, ns, name)
		case 3:
			schema := client.Schema()
			schema["fields"].([]client.Object)[1] = client.Object{"id": 100, "name": "other", "type": "string", "required": false}
			must.Do(t, c, http.StatusOK, client.CommitRequest(c, ns, name, nil, []client.Object{
				{"action": "add-schema", "schema": schema}, {"action": "set-current-schema", "schema-id": -1}, client.SetProperty("broken", "yes"),
			}))
		}
	}
	began := time.Now()
	if code, _, stderr := floeberg(t, nodes.Nodes[nodes.Follower(t)].URL, "undo", ns, "--yes", "--to", fmt.Sprint("r", good)); code != 0 {
		t.Fatal(stderr)
	}
	took := time.Since(began)
	tr.Verify(trial.NoFailure)
	if names, err := nodes.Tables(t.Context(), ns); err != nil || len(names) != count {
		t.Errorf("%d tables, %v", len(names), err)
	}
	content := func(m client.Metadata) []any {
		return []any{m.UUID, m.Refs, m.Current(), m.CurrentSchemaID, m.Properties}
	}
	for name, want := range before {
		if diff := cmp.Diff(content(want), content(must.Load(t, c, ns, name).Metadata)); diff != "" {
			t.Fatalf("%s (-before +after):\n%s", name, diff)
		}
	}
	return took
}

// BenchmarkLimitFeed measures the latency of the change feed. The time starts when a client sends a commit to the leader,
// and ends when a consumer that waits on a follower receives the event.
func BenchmarkLimitFeed(b *testing.B) {
	c := start(b, cluster.Options{})
	reader, writer := c.At(c.Follower(b)), c.At(c.MustLeader(b))
	ns := must.Namespace(b, writer)
	name, _ := must.Table(b, writer, ns)
	var page wire.Events
	next := func() error {
		res, err := reader.Do(b.Context(), client.Request{Method: http.MethodPost, Path: "/v1/default/events?wait=20s", Body: client.Object{"continuation-token": page.Token}})
		if page.Events = nil; err == nil {
			err = res.Decode(&page)
		}
		if err == nil && len(page.Events) == 0 {
			err = fmt.Errorf("no event: %s", res)
		}
		return err
	}
	if err := next(); err != nil {
		b.Fatal(err)
	}
	var commits, events []time.Duration
	for b.Loop() {
		for i := range 500 {
			var consumer errgroup.Group
			consumer.Go(next)
			must.Load(b, reader, ns, name) // meanwhile the consumer begins to wait
			began := time.Now()
			commits = append(commits, timed(b, writer, client.CommitRequest(writer, ns, name, nil, []client.Object{client.SetProperty("n", strconv.Itoa(i))})))
			if err := consumer.Wait(); err != nil {
				b.Fatal(err)
			}
			events = append(events, time.Since(began))
		}
	}
	report(b, "commit", commits)
	limitMedian(b, "event", events, 10*time.Millisecond)
}

// BenchmarkHistorySize appends to 100 tables that keep 10 snapshots each. The history must stay near its limit. The benchmark reports the node's
// CPU time and the median commit latency, for the first 5% and the last 5% of the run.
func BenchmarkHistorySize(b *testing.B) {
	nodes := start(b, cluster.Options{Nodes: 1})
	c, node := nodes.Client(), nodes.Nodes[0]
	ns := must.Namespace(b, c)
	const parts, writers, tablesEach = 20, 10, 10
	tables := make([]*client.Table, writers*tablesEach)
	for i := range tables {
		must.Do(b, c, http.StatusOK, client.CreateTableRequest(c, ns, fmt.Sprint(i)))
		tables[i] = must.TableOf(b, must.Do(b, c, http.StatusOK, client.CommitRequest(c, ns, fmt.Sprint(i), nil, []client.Object{
			client.SetProperty("write.metadata.delete-after-commit.enabled", "true"), client.SetProperty("write.metadata.previous-versions-max", "5"),
		})))
	}
	processor := func() float64 {
		m, err := node.Metrics(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		return m["process_cpu_seconds_total"]
	}
	var most uint64
	for part := range parts {
		used, took := processor(), make([]time.Duration, *historyCommits/parts)
		var all errgroup.Group
		for w := range writers {
			all.Go(func() (err error) {
				for n := w; n < len(took) && err == nil; n += writers {
					i, began := n%len(tables), time.Now()
					tables[i], err = appendAndExpire(b, c, ns, fmt.Sprint(i), tables[i])
					took[n] = time.Since(began)
				}
				return err
			})
		}
		if err := all.Wait(); err != nil {
			b.Fatal(err)
		}
		most = max(most, historyOf(b, c).Bytes)
		if which := map[int]string{0: "first", parts - 1: "last"}[part]; which != "" {
			b.ReportMetric((processor()-used)*1000/float64(len(took)), which+"-cpu-ms")
			report(b, which, took)
		}
	}
	await.True(b, "the history to be within its limit", func() bool { h := historyOf(b, c); return h.Bytes <= h.MaxBytes })
	h := historyOf(b, c)
	b.ReportMetric(float64(most)/1e6, "most-MB")
	b.ReportMetric(float64(h.MaxBytes)/1e6, "limit-MB")
	b.ReportMetric(float64(h.Bytes)/float64(h.NewestRevision-h.OldestRevision), "B/revision")
	b.ReportMetric(timed(b, c, client.Get("/management/v1/warehouses/default/namespaces/"+ns+"/tables/0/history")).Seconds()*1000, "table-history-ms")
}

// appendAndExpire deletes the expired snapshot's manifest list, as an engine does. Otherwise the directory, which the node lists before it
// deletes a metadata file, would grow with each commit.
func appendAndExpire(b *testing.B, c *client.Client, ns, name string, table *client.Table) (*client.Table, error) {
	requirements, updates := table.Append("main", client.NewSnapshotID())
	snapshots := table.Metadata.Snapshots
	expires := len(snapshots) >= 10
	if expires {
		updates = slices.Concat(updates, []client.Object{{"action": "remove-snapshots", "snapshot-ids": []int64{snapshots[0].ID}}})
	}
	res, err := c.Commit(b.Context(), ns, name, requirements, updates)
	if err != nil {
		return nil, err
	}
	if expires {
		if err := os.Remove(strings.TrimPrefix(snapshots[0].ManifestList, "file://")); err != nil {
			return nil, err
		}
	}
	return res.Table()
}
