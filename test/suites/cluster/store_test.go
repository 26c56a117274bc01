//go:build integration

package cluster_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/servers/s3server"
)

// startOnS3 starts a cluster whose warehouse is in an object store.
func startOnS3(t testing.TB) (*cluster.Cluster, *s3server.Server) {
	t.Helper()
	needProcesses(t)
	store := s3server.Start(t)
	store.CreateBucket(t, "lake")
	return start(t, cluster.Options{
		Warehouse: "s3://lake/warehouse",
		S3:        &cluster.S3{Endpoint: store.Endpoint, Region: store.Region, AccessKey: store.AccessKey, SecretKey: store.SecretKey},
	}), store
}

// TestStoreAway stops the object store. Changes that need the store are refused and not made, other requests still
// succeed, and everything works again when the store is back.
func TestStoreAway(t *testing.T) {
	t.Parallel()
	s, store := startOnS3(t)
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	before := must.Append(t, c, ns, name)

	store.Stop()
	for i := range s.Nodes {
		if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != before.MetadataLocation {
			t.Errorf("without the store, node %d returns %s", i, got.MetadataLocation)
		}
	}
	must.Namespace(t, c)
	requirements, updates := before.Append("main", client.NewSnapshotID())
	commit := client.CommitRequest(c, ns, name, requirements, updates)
	commit.Key = client.NoKey
	began := time.Now()
	res := must.Do(t, c, http.StatusServiceUnavailable, commit)
	t.Logf("a commit without the store was refused after %s", time.Since(began).Round(time.Millisecond))
	if res.Header.Get("Retry-After") == "" || res.Error().Code != http.StatusServiceUnavailable {
		t.Errorf("want Retry-After and an Iceberg error body, got %s %v", res, res.Header)
	}

	store.Restart(t)
	after := must.TableOf(t, must.Do(t, c, http.StatusOK, commit))
	if n := len(after.Metadata.Snapshots); n != 2 {
		t.Errorf("with the store back the table has %d snapshots, want 2", n)
	}
}

// TestLoadsNeedNoStore checks that loads on a follower send no request to the object store.
func TestLoadsNeedNoStore(t *testing.T) {
	t.Parallel()
	const storeCalls = "floeberg_object_store_duration_seconds_count"
	begun := time.Now()
	c := start(t, cluster.Options{})
	at := c.At(c.Follower(t))
	ns := must.Namespace(t, at)
	name, _ := must.Table(t, at, ns)
	must.Append(t, at, ns, name)
	must.Load(t, at, ns, name)
	// Wait for the store check that each node runs once after it starts. The check's last step is a deletion, and nothing
	// else in this test deletes a file.
	for _, n := range c.Nodes {
		await.True(t, n.ID+" to check the store", func() bool { return scrape(t, n).Sum(storeCalls, `operation="delete"`) > 0 })
	}
	// A ping counts as the operation "exists".
	calls := func(n *cluster.Node) (exists, others float64) {
		metrics := scrape(t, n)
		exists = metrics.Sum(storeCalls, `operation="exists"`)
		return exists, metrics.Sum(storeCalls) - exists
	}
	existsBefore, othersBefore := make([]float64, len(c.Nodes)), make([]float64, len(c.Nodes))
	for i, n := range c.Nodes {
		existsBefore[i], othersBefore[i] = calls(n)
	}
	const loads = 200
	for range loads {
		must.Load(t, at, ns, name)
	}
	for i, n := range c.Nodes {
		exists, others := calls(n)
		if others != othersBefore[i] {
			t.Errorf("during %d loads, %s made %v calls to the object store", loads, n.ID, others-othersBefore[i])
		}
		// A node pings every 10 s, and after a slow write. The ping for the last write above can end during the loads.
		if pings := 1 + time.Since(begun).Seconds()/10; exists-existsBefore[i] > pings {
			t.Errorf("during %d loads, %s looked for %v files, more than its pings explain", loads, n.ID, exists-existsBefore[i])
		}
	}
}
