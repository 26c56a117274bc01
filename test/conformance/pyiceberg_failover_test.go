//go:build engines

package conformance_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestPyIcebergWhileLeadersDie appends with PyIceberg through HAProxy while the leader is killed
// again and again. Every append must succeed and be there exactly once.
func TestPyIcebergWhileLeadersDie(t *testing.T) {
	t.Parallel()
	python := environment(t, "pyiceberg")
	c := cluster.Start(t, cluster.Options{})
	proxy := balance(t, c)
	whileLeadersDie(t, c, time.Second, func() {
		suite{python: python, env: []string{"FLOEBERG_TEST_SECONDS=15"}}.pytest(t, proxy.URL, nil, []string{"test_failover.py"})
	})
}
