//go:build faults || long_faults

package faults

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
	"github.com/floeberg/floeberg/test/servers/s3server"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

// storeBadFor is how long the object store fails: long enough for several commits, and shorter than a node's request
// timeout.
const storeBadFor = 2 * time.Second

// puts selects the requests that write objects.
var puts = []string{http.MethodPut}

// behindProxy starts an S3 server, creates a bucket, and starts a proxy in front of the server. It returns the proxy, and S3 settings that
// make nodes use the proxy.
func behindProxy(t *testing.T, bucket string) (*storeproxy.Proxy, *cluster.S3) {
	t.Helper()
	server := s3server.Start(t)
	server.CreateBucket(t, bucket)
	p := storeproxy.Start(t, server.Endpoint)
	return p, &cluster.S3{Endpoint: p.Endpoint, Region: server.Region, AccessKey: server.AccessKey, SecretKey: server.SecretKey}
}

// TestWarehouseStore makes the warehouse's object store fail in different ways, under load
// through all nodes. If a commit can't write its metadata file, it is refused and not made.
// Everything else goes on.
func TestWarehouseStore(t *testing.T) {
	parallel(t)
	p, s3 := behindProxy(t, "lake")
	c := cluster.Start(t, cluster.Options{Warehouse: "s3://lake/warehouse", S3: s3})
	for _, bad := range []struct {
		name   string
		faults []storeproxy.Fault
		down   bool
		// hidden is true if the nodes must hide the fault from clients: requests may take longer, but must not fail.
		hidden bool
	}{
		{name: "dead", down: true},
		{name: "connections_break", faults: []storeproxy.Fault{{Reset: true}}},
		{name: "slow", faults: []storeproxy.Fault{{Delay: 500 * time.Millisecond}}, hidden: true},
		{name: "fails", faults: []storeproxy.Fault{{Status: http.StatusInternalServerError}}},
		{name: "is_busy_now_and_then", faults: []storeproxy.Fault{{Status: http.StatusServiceUnavailable, Every: 3}}},
		// In the next two cases, the store writes the object, but the node gets no response and retries. In the first of them, the write happens
		// before the retry. In the second, the write happens after the retry.
		{name: "writes_without_an_answer", faults: []storeproxy.Fault{{Methods: puts, Lands: time.Second}}, hidden: true},
		{name: "writes_long_after_it_was_asked", faults: []storeproxy.Fault{{Methods: puts, Lands: 8 * time.Second}}, hidden: true},
	} {
		t.Run(bad.name, func(t *testing.T) {
			long.Subtests(t, "connections_break", "slow", "is_busy_now_and_then")
			tr := trial.New(t, c, c.Client(), load.Options{Namespace: bad.name})
			for _, i := range every(c) {
				tr.Go(c.At(i), trial.Workers/2)
			}
			metBefore := p.Met()
			tr.Inject(func() error {
				p.Set(bad.faults...)
				if bad.down {
					p.Down()
				}
				return nil
			})
			goesOn(t, c, bad.name)
			if bad.down {
				p.Up(t)
			} else {
				awaitAffected(t, p, metBefore)
			}
			p.Set()
			tr.Stop()
			p.Settle()
			t.Logf("%d requests were affected", p.Met()-metBefore)
			for code, n := range tr.Load.Report().Codes {
				// A commit whose metadata file could not be written is not proposed, so its outcome can't be unknown.
				if strings.HasPrefix(code, "500") {
					t.Errorf("%d times %s", n, code)
				}
			}
			expect := trial.Trouble
			if bad.hidden {
				expect = trial.NoFailure
			}
			tr.Verify(expect)
		})
	}
}

// awaitAffected waits until the proxy's count of affected requests exceeds the given number. A request is affected if the proxy has applied a
// fault to it.
func awaitAffected(t *testing.T, p *storeproxy.Proxy, before int) {
	t.Helper()
	await.True(t, "a request to meet the fault", func() bool { return p.Met() > before })
}

// goesOn creates and reads namespaces through all nodes, for storeBadFor or longer. These requests must succeed, because they need no object store.
func goesOn(t *testing.T, c *cluster.Cluster, prefix string) {
	t.Helper()
	const changes = 20
	all, began := c.Client(), time.Now()
	for i := range changes {
		name := fmt.Sprintf("%s_%d", prefix, i)
		for _, r := range []client.Request{client.NamespaceRequest(all, nil, name), {Method: http.MethodGet, Path: all.NamespacePath(name)}} {
			if res, err := all.Do(trial.Context(t), r); err != nil || res.Status != http.StatusOK {
				t.Fatalf("a request that needs no object store failed: %v %v", res, err)
			}
		}
		hold(storeBadFor*time.Duration(i+1)/changes - time.Since(began))
	}
}
