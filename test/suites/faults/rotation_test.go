//go:build faults || long_faults

package faults

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

// TestNodeWithoutStore cuts the leader off from the warehouse's object store. The leader must report that it is not ready, so that load
// balancers avoid it. The test then cuts all nodes off from the store. In that case all nodes must report that they are ready.
func TestNodeWithoutStore(t *testing.T) {
	parallel(t)
	for name, fault := range map[string]storeproxy.Fault{"reset": {Reset: true}, "hang": {Delay: 6 * time.Second}} {
		t.Run(name, func(t *testing.T) {
			long.Subtests(t, "reset")
			loseStore(t, fault)
		})
	}
}

func loseStore(t *testing.T, fault storeproxy.Fault) {
	common, s3 := behindProxy(t, "lake")
	own := make(map[string]*storeproxy.Proxy)
	c := cluster.Start(t, cluster.Options{Warehouse: "s3://lake/warehouse", S3: s3, ArgsOf: func(id string) []string {
		own[id] = storeproxy.Start(t, common.Endpoint)
		return []string{"--s3-endpoint", own[id].Endpoint}
	}})
	ns := check.Namespace(t, c.Client())
	leader := c.MustLeader(t)
	alone, other := c.Nodes[leader], c.At((leader+1)%3)
	awaitProbe := func(n *cluster.Node, want int, text string) {
		t.Helper()
		began := time.Now()
		must(t, await.Check(trial.Context(t), "/ready of "+n.ID, func(ctx context.Context) error {
			status, body, err := n.Get(ctx, "/ready")
			if status == want && strings.Contains(body, text) {
				return nil
			}
			return unexpected(status, body, err)
		}))
		t.Logf("%s responds with %d after %s", n.ID, want, time.Since(began).Round(100*time.Millisecond))
	}

	own[alone.ID].Set(fault)
	awaitProbe(alone, http.StatusServiceUnavailable, "another node can use")
	check.Table(t, other, ns)
	await.True(t, "the status to name the node", func() bool {
		status := check.Send(t, other, client.Get("/management/v1/cluster"))
		return strings.Contains(string(status.Body), alone.ID+" has left the load balancer's rotation until it can use warehouse default")
	})

	common.Set(fault)
	for _, n := range c.Nodes {
		awaitProbe(n, http.StatusOK, "can't use the object store")
	}
	common.Set()
	awaitProbe(alone, http.StatusServiceUnavailable, "another node can use")
	own[alone.ID].Set()
	awaitProbe(alone, http.StatusOK, "")
}
