//go:build integration

package cluster_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// routineWarnings are the warnings that Raft and memberlist would log when nodes stop, restart and join normally.
var routineWarnings = []string{
	"failed to heartbeat to", "failed to appendEntries to", "failed to pipeline appendEntries", "failed to start pipeline replication",
	"failed to make requestVote RPC", "failed to decode incoming command", "failed to flush response", "failed to accept connection",
	"failed to get previous log", "appendEntries rejected", "no known peers", "not part of stable configuration",
	"request since we have a leader", "request since our last", "peer has newer term",
	"use of closed network connection", "Refuting an alive message",
}

// TestPlannedRestartsLogNoWarnings restarts all nodes one by one with SIGTERM while a client writes, and adds a node. Nothing fails, so no node may
// log a warning about these steps. No node may log a line for each request either.
func TestPlannedRestartsLogNoWarnings(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	stop := keepCommitting(t, c, ns, name)
	for _, n := range s.Nodes {
		if err := n.Term(await.Timeout); err != nil {
			t.Fatal(err)
		}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		awaitCluster(t, s)
	}
	if _, err := s.Grow(); err != nil {
		t.Fatal(err)
	}
	awaitCluster(t, s)
	t.Logf("%d writes", len(stop()))
	for _, n := range s.Nodes {
		log := n.Log(1 << 20)
		forbidWarnings(t, log, routineWarnings...)
		forbidWarnings(t, log, "Refuting a dead message (from: "+n.ID+")", "fatal error", "panic")
		if strings.Contains(log, "msg=request ") {
			t.Errorf("%s logs requests: %s", n.ID, log)
		}
	}
}
