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

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
	"github.com/floeberg/floeberg/test/scale"
)

// pageBound is high, so that only broken code exceeds it. A page takes less than 10 ms on an
// idle machine; the log has the times. On a follower, a page waits until the node has synced
// all changes that were acknowledged before.
const pageBound = 50 * time.Millisecond

// TestPagesWhileTablesComeAndGo reads 10,000 tables in pages of 1,000, each from another node,
// while others are created and dropped. Each remaining table must appear exactly once.
func TestPagesWhileTablesComeAndGo(t *testing.T) {
	const stay = 10_000
	c := start(t, cluster.Options{})
	all := c.Client()
	ns := must.Namespace(t, all)
	fillNamespace(t, c, ns, stay)
	for _, perSecond := range []int{200, 50} {
		began := time.Now()
		stop := comeAndGo(t, all, ns, perSecond)
		var took []time.Duration
		for round := range 30 {
			seen := readPages(t, c, ns, round, &took)
			for i := range stay {
				if name := scale.Name(i); seen[name] != 1 {
					t.Fatalf("round %d: %s was seen %d times", round, name, seen[name])
				}
			}
		}
		changes := stop()
		if changes == 0 {
			t.Error("nothing came and went")
		}
		p50, p99 := quantiles(took)
		t.Logf("%d pages of 1,000 of %d tables, %.0f changes a second meanwhile: P50 %s, P99 %s",
			len(took), stay, float64(changes)/time.Since(began).Seconds(), p50, p99)
		if p50 > pageBound {
			t.Errorf("P50 of a page is %s", p50)
		}
	}
}

// fillNamespace creates tables without the catalog, which is much faster.
func fillNamespace(t *testing.T, c *cluster.Cluster, ns string, tables int) {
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

// comeAndGo creates and drops this many tables a second, spread over the whole listing. The
// returned function stops it and returns the number of changes.
func comeAndGo(t *testing.T, all *client.Client, ns string, perSecond int) (stop func() int64) {
	const workers = 4
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var changes atomic.Int64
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
	return func() int64 {
		cancel()
		running.Wait()
		return changes.Load()
	}
}

// readPages reads a listing to its end, each page from another node, and returns how often each
// table appeared.
func readPages(t *testing.T, c *cluster.Cluster, ns string, first int, took *[]time.Duration) (seen map[string]int) {
	t.Helper()
	seen = make(map[string]int)
	for token, page := "", 0; page == 0 || token != ""; page++ {
		at := c.At((first + page) % len(c.Nodes))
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
