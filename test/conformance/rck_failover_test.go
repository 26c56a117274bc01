//go:build long_protocol

package conformance_test

import (
	"context"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestRCKWhileLeadersDie runs Iceberg's REST Compatibility Kit through HAProxy, which spreads the requests over all nodes. Meanwhile the
// leader is killed repeatedly, which breaks its open connections. All of the kit's tests must pass.
func TestRCKWhileLeadersDie(t *testing.T) {
	k := openKit(t)
	c := cluster.Start(t, k.options("--verify-metadata"))
	proxy := balance(t, c)
	before := term(t, c)
	whileLeadersDie(t, c, time.Second/2, func() { k.run(t, proxy.URL, kitOutcome{}) })
	served := proxy.Served()
	t.Logf("%d elections; requests by node: %v; retried with another node: %d", term(t, c)-before, served, proxy.Redispatched())
	if term(t, c)-before < 5 {
		t.Error("fewer than five elections while the kit ran")
	}
	if proxy.Redispatched() == 0 {
		t.Error("HAProxy never had to retry with another node")
	}
	for _, name := range []string{"node1", "node2", "node3"} {
		if served[name] == 0 {
			t.Errorf("%s served nothing: %v", name, served)
		}
	}
}

// term returns the Raft term, which every election increases.
func term(t *testing.T, c *cluster.Cluster) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
	defer cancel()
	metrics, err := c.Nodes[c.MustLeader(t)].Metrics(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return int(metrics["floeberg_raft_term"])
}
