package app_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/ops/recovery"
)

// A folder that has lost its log is enough for a recovery if it is all that is left.
func TestRecoveryWithoutTheLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startReady(t, dir, flags{"bootstrap-key": adminKey})
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["polar"]}`)
	n.stop(t)
	_, was, err := recovery.Survey([]string{dir}, "test", nowhere)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "raft", "raft.db")); err != nil {
		t.Fatal(err)
	}
	recovered(t, recovery.Options{DataDir: dir, Peers: was.Members})
	again := startReady(t, dir, flags{"bootstrap-key": adminKey})
	again.must(t, 200, "GET", "/v1/default/namespaces/polar", "")
	again.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["later"]}`)
}
