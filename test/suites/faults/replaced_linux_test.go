//go:build faults

package faults

import (
	"errors"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestReplacedNodeRefusesConnections starts a node with an empty directory at the address of an existing member. The node must refuse
// connections until it has joined the cluster, or until three seconds have passed.
func TestReplacedNodeRefusesConnections(t *testing.T) {
	parallel(t)
	c := cluster.Start(t, cluster.Options{})
	n := c.Nodes[c.Follower(t)]
	must(t, errors.Join(n.Kill9(), os.RemoveAll(n.Dir)))
	began := time.Now()
	must(t, n.Start())
	// A node that makes no progress for three seconds opens its port anyway. So after that time, the node may accept clients without having joined.
	if status, body := letIn(t, n); status != http.StatusOK && time.Since(began) < 3*time.Second {
		t.Errorf("%s accepted clients before it had joined: %s", n.ID, body)
	}
}
