//go:build integration

package scale_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/suites/scale"
)

const (
	// few is the number of tables that TestGrowth begins with. The test ends with at least 20 times as many.
	few = 1_000
	// These are the factors by which the work for a request may grow. Some growth is expected: a lookup reads blocks in each level of the database,
	// and a larger database has more levels.
	allocatedGrowth, blocksGrowth = 2, 5
	// batches is the number of batches of requests for which the test counts the work. A node's background work can only increase a count, so the
	// lowest count is the most accurate.
	batches = 5
)

// TestGrowth sends the same requests to a node twice: first with few tables, and then with very many. All tables are in one
// namespace, and the node restarts before each pass. The work per request must not grow with the number of tables. The test
// counts allocations and block reads, because timings depend on the machine. It only logs the timings.
func TestGrowth(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	count := max(tables(t), 20*few)
	requests := min(500, count/200)
	s := cluster.Start(t, cluster.Options{Nodes: 1})
	fill, pattern := filler(t, s)
	c, node := s.Client(), s.Nodes[0]
	fill(0, few)
	likePattern(t, c, pattern, 0, few-1)
	restart(t, node, few)
	withFew := costs(t, node, c, few, requests)

	fill(few, count)
	some := []int{0, count / 2, count - 1}
	var want []client.Object
	for _, n := range some {
		want = append(want, loadFilled(t, c, n))
	}
	restart(t, node, count)
	for i, n := range some {
		if diff := cmp.Diff(want[i], loadFilled(t, c, n)); diff != "" {
			t.Errorf("table %d after the restart (-before +after):\n%s", n, diff)
		}
	}
	for kind, got := range costs(t, node, c, count, requests) {
		before := withFew[kind]
		if got.allocated > allocatedGrowth*before.allocated || got.blocks > blocksGrowth*before.blocks {
			t.Errorf("%s: %s with %d tables, but %s with %d", kind, got, count, before, few)
		}
	}
	findTable(t, node, c, count)
}

// restart restarts a node, so that its tables are in files and its caches are empty, and waits until it is idle.
func restart(t *testing.T, node *cluster.Node, count int) {
	t.Helper()
	if err := node.Term(timeout(count)); err != nil {
		t.Fatal(err)
	}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Logf("ready %s after a restart with %d tables", timeUntil(t, timeout(count), "the node to be ready", node.Ready), count)
	timeUntil(t, timeout(count), "the database to finish its work", func(ctx context.Context) error {
		before := processorTime(t, node)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
		if used := processorTime(t, node) - before; used > time.Second/20 {
			return fmt.Errorf("the node used %s in a second", used)
		}
		return nil
	})
}

// findTable searches for one table by name, twice. The first search builds the search index. With very many tables, that search must be retried
// until the index is complete.
func findTable(t *testing.T, node *cluster.Node, c *client.Client, count int) {
	t.Helper()
	before, err := memoryOf(node.PID())
	if err != nil {
		t.Fatal(err)
	}
	name := scale.Name(count / 2)
	for _, which := range []string{"first", "second"} {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), timeout(count))
		defer cancel()
		search := client.Request{Method: http.MethodGet, Path: "/management/v1/search?q=" + name}
		res, err := c.Do(ctx, search)
		for err == nil && res.Status == http.StatusServiceUnavailable && which == "first" {
			res, err = c.Do(ctx, search)
		}
		took := time.Since(began)
		if err != nil || res.Status != http.StatusOK {
			t.Fatalf("%s search: %v, %v", which, res, err)
		}
		var found management.SearchResult
		if err := res.Decode(&found); err != nil {
			t.Fatal(err)
		}
		after, err := memoryOf(node.PID())
		if err != nil || len(found.Hits) != 1 || found.Hits[0].Name != name {
			t.Fatalf("searched for %s: %+v, %v", name, found, err)
		}
		t.Logf("%s search among %d tables: %s, memory %.0f MB, %.0f before; only names: %t",
			which, count, took.Round(time.Millisecond), after["VmRSS"]/1e6, before["VmRSS"]/1e6, found.OnlyNames)
	}
}

// work holds two counts: the bytes that a node allocates, and the blocks that the node reads from its database.
type work struct{ allocated, blocks float64 }

func (w work) String() string {
	return fmt.Sprintf("%.0f bytes allocated, %.1f blocks read", w.allocated, w.blocks)
}

// workOf runs the given function several times, and returns the least work that the node did for one run. It subtracts the work of serving the
// metrics.
func workOf(t *testing.T, node *cluster.Node, batch func()) work {
	t.Helper()
	total := func() work {
		m := metricsOf(t, node)
		return work{m["go_memstats_alloc_bytes_total"], m["floeberg_pebble_block_cache_hits_total"] + m["floeberg_pebble_block_cache_misses_total"]}
	}
	least := func(f func()) work {
		w := work{math.Inf(1), math.Inf(1)}
		for range batches {
			before := total()
			f()
			after := total()
			w = work{min(w.allocated, after.allocated-before.allocated), min(w.blocks, after.blocks-before.blocks)}
		}
		return w
	}
	idle, busy := least(func() {}), least(batch)
	if busy.allocated <= idle.allocated || total().blocks == 0 {
		t.Fatalf("the metrics don't show the work: %s with requests, %s without", busy, idle)
	}
	return work{busy.allocated - idle.allocated, max(0, busy.blocks-idle.blocks)}
}

// costs sends requests sequentially, and returns the node's allocations and block reads per request of each kind. It
// logs the median latency and the node's CPU time.
func costs(t *testing.T, node *cluster.Node, c *client.Client, count, requests int) map[string]work {
	t.Helper()
	// No table is used twice, because a cached table would take less work.
	order := rand.New(rand.NewPCG(1, uint64(count))).Perm(count)
	table := func() (name string) {
		name, order = scale.Name(order[0]), order[1:]
		return name
	}
	page := ""
	all := map[string]work{}
	for _, kind := range []struct {
		name string
		next func(n int) client.Request
	}{
		{"page of 100", func(int) client.Request {
			return client.Request{Method: http.MethodGet, Path: c.NamespacePath("many") + "/tables?pageSize=100&pageToken=" + client.Escape(page)}
		}},
		{"load", func(int) client.Request {
			return client.Request{Method: http.MethodGet, Path: c.TablePath("many", table())}
		}},
		{"create", func(n int) client.Request {
			return client.CreateTableRequest(c, "many", fmt.Sprintf("new_%d_%d", count, n))
		}},
		{"commit", func(n int) client.Request {
			update := client.Object{"action": "set-properties", "updates": client.Object{"n": fmt.Sprint(n)}}
			return client.CommitRequest(c, "many", table(), nil, []client.Object{update})
		}},
	} {
		used := processorTime(t, node)
		var took []time.Duration
		send := func() {
			request := kind.next(len(took))
			begun := time.Now()
			res := must(t, c, request)
			took = append(took, time.Since(begun))
			if kind.name == "page of 100" {
				var shown struct {
					Next string `json:"next-page-token"`
				}
				if err := res.Decode(&shown); err != nil {
					t.Fatal(err)
				}
				page = shown.Next
			}
		}
		size := requests / batches
		if kind.name == "load" { // With fewer loads, the noise from reading the metrics would hide their allocations.
			size = few / 2 / batches
		}
		w := workOf(t, node, func() {
			for range size {
				send()
			}
		})
		all[kind.name] = work{w.allocated / float64(size), w.blocks / float64(size)}
		slices.Sort(took)
		t.Logf("with %d tables, %s: %s (processor %s), %s", count, kind.name, took[len(took)/2].Round(10*time.Microsecond),
			((processorTime(t, node) - used) / time.Duration(len(took))).Round(10*time.Microsecond), all[kind.name])
	}
	return all
}

func processorTime(t *testing.T, node *cluster.Node) time.Duration {
	t.Helper()
	return time.Duration(metricsOf(t, node)["process_cpu_seconds_total"] * float64(time.Second))
}

// metricsOf returns a node's metrics. It retries, because the node may be too busy to respond at once.
func metricsOf(t *testing.T, node *cluster.Node) (m cluster.Metrics) {
	t.Helper()
	await.Success(t, "the metrics of "+node.ID, func() (err error) {
		m, err = node.Metrics(t.Context())
		return err
	})
	return m
}
