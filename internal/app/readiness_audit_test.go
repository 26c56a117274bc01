package app_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestCommitsGoOnWithoutTheCollector(t *testing.T) {
	t.Parallel()
	collector := "syslog+unix://" + filepath.Join(t.TempDir(), "log")
	n := startReady(t, t.TempDir(), flags{"bootstrap-key": adminKey, "audit-log": filepath.Join(t.TempDir(), "audit.jsonl") + "," + collector})
	n.awaitResponse(t, "/ready", 200, "the audit log (syslog) can't be written: changes go on")
	n.must(t, 200, "POST", namespaces, `{"namespace":["a"]}`)
	n.awaitResponse(t, "/management/v1/cluster", 200, "can't write its audit log to "+collector)
}

func TestNodeWithoutAuditLogLeavesTheRotation(t *testing.T) {
	t.Parallel()
	nodes := threeNodes(t, flags{"bootstrap-key": adminKey})
	// A file in place of the directory keeps the node from starting a new audit file.
	block := func(n *node) {
		dir := filepath.Join(n.dir, "audit")
		await.Success(t, "a file in place of "+dir, func() error {
			if err := os.RemoveAll(dir); err != nil {
				return err
			}
			return os.WriteFile(dir, nil, 0o600)
		})
		n.must(t, 503, "POST", namespaces, `{"namespace":["a"]}`)
	}
	repair := func(n *node) {
		if err := os.Remove(filepath.Join(n.dir, "audit")); err != nil {
			t.Fatal(err)
		}
	}
	block(nodes[2])
	nodes[2].awaitResponse(t, "/ready", 503, "another node can use")
	nodes[2].awaitResponse(t, "/ready?for=reads", 200, "")
	nodes[0].awaitResponse(t, "/management/v1/cluster", 200, "node n3 has left the load balancer's rotation until it can write its audit log")

	block(nodes[0])
	block(nodes[1])
	for _, n := range nodes {
		n.awaitResponse(t, "/ready", 200, "this node refuses changes")
	}

	repair(nodes[0])
	nodes[2].awaitResponse(t, "/ready", 503, "another node can use")
	repair(nodes[1])
	repair(nodes[2])
	nodes[2].awaitResponse(t, "/ready", 200, "")
	nodes[0].awaitProblems(t, "-node-left-rotation", "-audit-log-fails")
}
