package scale_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/scale"
)

// TestGrowth sends the same requests to a node with a thousand tables and, after a restart, with very many, all in one
// namespace. The log has the times.
func TestGrowth(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	count := tables(t)
	few, requests := min(1_000, count), min(500, count/50+1)
	s := cluster.Start(t, cluster.Options{Nodes: 1})
	fill, pattern := filler(t, s)
	c, node := s.Client(), s.Nodes[0]
	fill(0, few)
	likePattern(t, c, pattern, 0, few-1)
	t.Logf("with %d tables: %s", few, costs(t, node, c, few, requests))

	fill(few, count)
	some := []int{0, count / 2, count - 1}
	var want []client.Object
	for _, n := range some {
		want = append(want, loadFilled(t, c, n))
	}
	if err := node.Term(time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Logf("ready %s after a restart with %d tables", timeUntil(t, patience(count), "the node to be ready", node.Ready), count)
	for i, n := range some {
		if diff := cmp.Diff(want[i], loadFilled(t, c, n)); diff != "" {
			t.Errorf("table %d after the restart (-before +after):\n%s", n, diff)
		}
	}
	timeUntil(t, patience(count), "the database to finish its work", func(ctx context.Context) error {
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
	t.Logf("with %d tables: %s", count, costs(t, node, c, count, requests))
	findTable(t, node, c, count)
}

// findTable searches for one table by name, twice. The first search makes the index, in several requests if there are very many tables.
func findTable(t *testing.T, node *cluster.Node, c *client.Client, count int) {
	t.Helper()
	before, err := memoryOf(node.PID())
	if err != nil {
		t.Fatal(err)
	}
	name := scale.Name(count / 2)
	for _, which := range []string{"first", "second"} {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), patience(count))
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

// costs sends requests one after the other. It describes the median time of each kind, and the node's processor time.
func costs(t *testing.T, node *cluster.Node, c *client.Client, count, requests int) string {
	t.Helper()
	some := rand.New(rand.NewPCG(1, uint64(count)))
	table := func() string { return scale.Name(some.IntN(count)) }
	page := ""
	var all []string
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
		for n := range requests {
			request := kind.next(n)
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
		slices.Sort(took)
		all = append(all, fmt.Sprintf("%s %s (processor %s)", kind.name, took[requests/2].Round(10*time.Microsecond),
			((processorTime(t, node)-used)/time.Duration(requests)).Round(10*time.Microsecond)))
	}
	return strings.Join(all, ", ")
}

func processorTime(t *testing.T, node *cluster.Node) time.Duration {
	t.Helper()
	m, err := node.Metrics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(m["process_cpu_seconds_total"] * float64(time.Second))
}
