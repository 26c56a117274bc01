//go:build integration || long_cluster

package cluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/suites/scale"
)

// TestPagesWhileTablesComeAndGo lists 10,000 tables in pages of 1,000, and fetches each page from a different node.
// Meanwhile, other tables are created and dropped. Each table that exists throughout must appear exactly once.
func TestPagesWhileTablesComeAndGo(t *testing.T) {
	t.Parallel()
	listAmongChanges(t, long.Size(12, 60), 200)
}

// BenchmarkLimitPages measures the latency of page requests while tables are created and dropped. On a follower, a page request waits until the node
// has synced all changes that were acknowledged before the request.
func BenchmarkLimitPages(b *testing.B) {
	for _, perSecond := range []int{200, 50} {
		b.Run(fmt.Sprint("changes=", perSecond), func(b *testing.B) {
			var took []time.Duration
			for b.Loop() {
				took = append(took, listAmongChanges(b, 60, perSecond)...)
			}
			limitMedian(b, "page", took, 50*time.Millisecond)
		})
	}
}

// listAmongChanges lists a namespace repeatedly while tables are created and dropped, and checks each listing. It continues until it has made
// the given number of listings, and at least 50 creates and drops have happened. It returns the latency of each page.
func listAmongChanges(t testing.TB, listings, perSecond int) (took []time.Duration) {
	const stay = 10_000
	c := start(t, cluster.Options{})
	all := c.Client()
	ns := must.Namespace(t, all)
	fillNamespace(t, c, ns, stay)
	nodes := []*client.Client{c.At(0), c.At(1), c.At(2)}
	changes, stop := comeAndGo(t, all, ns, perSecond)
	defer stop()
	for round := 0; !t.Failed() && (round < listings || changes.Load() < 50); round++ {
		seen := readPages(t, nodes, ns, round, &took)
		for i := range stay {
			if name := scale.Name(i); seen[name] != 1 {
				t.Fatalf("round %d: %s was seen %d times", round, name, seen[name])
			}
		}
	}
	return took
}

// fillNamespace creates tables with raw transactions, because the catalog's API would be much slower.
func fillNamespace(t testing.TB, c *cluster.Cluster, ns string, tables int) {
	t.Helper()
	all := c.Client()
	var template struct{ Metadata json.RawMessage }
	if err := must.Do(t, all, http.StatusOK, client.CreateTableRequest(all, ns, "template")).Decode(&template); err != nil {
		t.Fatal(err)
	}
	var ports []string
	for _, n := range c.Nodes {
		ports = append(ports, n.ClusterAddress())
	}
	filler, err := scale.NewFiller(ports, ns, c.Warehouse()+"/"+ns, template.Metadata)
	if err != nil {
		t.Fatal(err)
	}
	defer filler.Close()
	if err := filler.Fill(t.Context(), 0, tables); err != nil {
		t.Fatal(err)
	}
}

// comeAndGo creates and drops perSecond tables each second, and counts the changes. The tables' names are spread over the whole listing.
func comeAndGo(t testing.TB, all *client.Client, ns string, perSecond int) (changes *atomic.Int64, stop func()) {
	const workers = 4
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	changes = new(atomic.Int64)
	for worker := range workers {
		running.Go(func() {
			tick := time.NewTicker(workers * time.Second / time.Duration(perSecond))
			defer tick.Stop()
			for i := 0; ; i++ {
				name := fmt.Sprintf("%s_%d_%d_%d", []string{"a", scale.Name(5000), "zzz"}[i%3], perSecond, worker, i)
				for _, r := range []client.Request{
					client.CreateTableRequest(all, ns, name), {Method: http.MethodDelete, Path: all.TablePath(ns, name)},
				} {
					select {
					case <-tick.C:
					case <-ctx.Done():
						return
					}
					if res, err := all.Do(ctx, r); ctx.Err() == nil && (err != nil || res.Status >= 300) {
						t.Errorf("%s %s: %s, %v", r.Method, name, res, err)
						return
					}
					changes.Add(1)
				}
			}
		})
	}
	return changes, func() {
		cancel()
		running.Wait()
	}
}

// readPages reads a listing to its end, each page from another node, and returns how often each
// table appeared.
func readPages(t testing.TB, nodes []*client.Client, ns string, first int, took *[]time.Duration) (seen map[string]int) {
	t.Helper()
	seen = make(map[string]int)
	for token, page := "", 0; page == 0 || token != ""; page++ {
		at := nodes[(first+page)%len(nodes)]
		r := client.Get(at.NamespacePath(ns) + "/tables?pageSize=1000&pageToken=" + client.Escape(token))
		began := time.Now()
		res := must.Do(t, at, http.StatusOK, r)
		*took = append(*took, time.Since(began))
		var list struct {
			Identifiers []struct{ Name string }
			Next        string `json:"next-page-token"`
		}
		if err := res.Decode(&list); err != nil {
			t.Fatal(err)
		}
		for _, id := range list.Identifiers {
			seen[id.Name]++
		}
		if token = list.Next; len(list.Identifiers) > 1000 || token != "" && len(list.Identifiers) != 1000 {
			t.Fatalf("a page of %d, next %q", len(list.Identifiers), token)
		}
	}
	return seen
}
