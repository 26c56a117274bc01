//go:build integration

package cluster_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// BenchmarkLimitExpiry measures the CPU time of expiring 100,000 snapshots with one update for each.
func BenchmarkLimitExpiry(b *testing.B) {
	c := start(b, cluster.Options{Nodes: 1})
	var took []time.Duration
	for b.Loop() {
		expire := registerStreamed(b, c, must.Namespace(b, c.At(0)))("")
		before := computed(b, c.Nodes[0])
		must.Do(b, c.At(0), http.StatusOK, expire)
		took = append(took, computed(b, c.Nodes[0])-before)
	}
	limitMedian(b, "processor", took, 5*time.Second)
}
