package cluster_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
)

// The limits are high, so that only broken code exceeds them on a busy machine. The measured
// times are in the log.
const (
	followerLoadBound = 25 * time.Millisecond
	afterCommitBound  = 50 * time.Millisecond
)

// TestLoadOnFollower measures linearizable loads of a table on a follower and checks that they
// send no request to the object store.
func TestLoadOnFollower(t *testing.T) {
	c := start(t, cluster.Options{})
	follower := c.Follower(t)
	at := c.At(follower)
	ns := must.Namespace(t, at)
	name, _ := must.Table(t, at, ns)
	must.Append(t, at, ns, name)
	must.Load(t, at, ns, name)
	awaitStoreChecks(t, c)

	const loads = 2000
	calls := storeCalls(t, c)
	took := make([]time.Duration, 0, loads)
	for range loads {
		took = append(took, timed(t, at, client.Get(at.TablePath(ns, name))))
	}
	if after := storeCalls(t, c); after != calls {
		t.Errorf("%d loads made %v calls to the object store", loads, after-calls)
	}
	p50, p99 := quantiles(took)
	t.Logf("load on a follower, linearizable, one client: P50 %s, P99 %s", p50, p99)
	if p50 > followerLoadBound {
		t.Errorf("P50 of a load is %s", p50)
	}

	took = took[:0]
	stale := client.Get(at.TablePath(ns, name))
	stale.Header = http.Header{"Floeberg-Consistency": {"stale"}}
	for range loads {
		took = append(took, timed(t, at, stale))
	}
	p50, p99 = quantiles(took)
	t.Logf("the same load, stale: P50 %s, P99 %s", p50, p99)
}

// TestLoadRightAfterCommitOnAnotherNode measures how long a read on a follower takes right
// after a commit through another node.
func TestLoadRightAfterCommitOnAnotherNode(t *testing.T) {
	c := start(t, cluster.Options{})
	reader := c.Follower(t)
	writer := c.MustLeader(t)
	ns := must.Namespace(t, c.At(writer))
	name, _ := must.Table(t, c.At(writer), ns)
	w, r := c.At(writer), c.At(reader)

	const rounds = 200
	var commits, loads []time.Duration
	for i := range rounds {
		commits = append(commits, timed(t, w, client.CommitRequest(w, ns, name, nil, []client.Object{client.SetProperty("n", strconv.Itoa(i))})))
		loads = append(loads, timed(t, r, client.Get(r.TablePath(ns, name))))
	}
	p50, p99 := quantiles(commits)
	t.Logf("commit through the leader, one client: P50 %s, P99 %s", p50, p99)
	p50, p99 = quantiles(loads)
	t.Logf("load on a follower right after: P50 %s, P99 %s", p50, p99)
	if p50 > afterCommitBound {
		t.Errorf("P50 of a load right after a commit is %s", p50)
	}
}

func timed(t testing.TB, c *client.Client, r client.Request) time.Duration {
	t.Helper()
	began := time.Now()
	res, err := c.Do(t.Context(), r)
	took := time.Since(began)
	if err != nil {
		t.Fatal(err)
	}
	if res.Status != http.StatusOK {
		t.Fatalf("%s %s: %s", r.Method, r.Path, res)
	}
	return took
}

func quantiles(took []time.Duration) (p50, p99 time.Duration) {
	slices.Sort(took)
	return took[len(took)/2].Round(time.Microsecond), took[len(took)*99/100].Round(time.Microsecond)
}

// awaitStoreChecks waits until every node has checked the store of the default warehouse. Each
// check ends with the deletion of its object; no other call deletes one here.
func awaitStoreChecks(t testing.TB, c *cluster.Cluster) {
	t.Helper()
	err := cluster.Await(within(t, 30*time.Second), "the checks of the store", func(ctx context.Context) error {
		for _, n := range c.Nodes {
			m, err := n.Metrics(ctx)
			if err != nil {
				return err
			}
			if m.Sum("floeberg_object_store_duration_seconds_count", `operation="delete"`) == 0 {
				return fmt.Errorf("%s has not checked it yet", n.ID)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// storeCalls returns the number of requests to the object store so far.
func storeCalls(t testing.TB, c *cluster.Cluster) float64 {
	t.Helper()
	var calls float64
	for _, n := range c.Nodes {
		m, err := n.Metrics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		calls += m.Sum("floeberg_object_store_duration_seconds_count")
	}
	if calls == 0 {
		t.Fatal("no call to the object store is counted, and a table was made")
	}
	return calls
}
