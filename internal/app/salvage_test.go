package app_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/ops/recovery"
)

// A data directory without its log is enough for a recovery, if no other data is left.
func TestRecoveryWithoutTheLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startReady(t, dir, flags{"bootstrap-key": adminKey})
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["polar"]}`)
	n.stop(t)
	_, was, err := recovery.Inspect([]string{dir}, "test", nowhere)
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

// An interrupted recovery can separate the old state from the old log. A salvage must then refuse the state, and a node
// must not start with the old state and the new log.
func TestOldStateAfterAnInterruptedRecovery(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startReady(t, dir, flags{"bootstrap-key": adminKey})
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["polar"]}`)
	n.stop(t)
	kept, build := recovered(t, recovery.Options{DataDir: dir}), filepath.Join(dir, "recovering")
	move := func(name, from, to string) {
		t.Helper()
		if err := errors.Join(os.MkdirAll(to, 0o700), os.RemoveAll(filepath.Join(to, name)), os.Rename(filepath.Join(from, name), filepath.Join(to, name))); err != nil {
			t.Fatal(err)
		}
	}
	tryStart := func() error {
		machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, "state")})
		if err != nil {
			t.Fatal(err)
		}
		node, err := cluster.Start(t.Context(), cluster.Options{ID: "n1", Dir: filepath.Join(dir, "raft"), Listen: "127.0.0.1:0"}, machine)
		if err == nil {
			err = node.Close()
		}
		return errors.Join(err, machine.Close())
	}
	// Only the old log has moved.
	move("raft", dir, build)
	move("state", dir, build)
	move("state", kept, dir)
	if err := tryStart(); !errors.Is(err, cluster.ErrLogLost) {
		t.Errorf("a start without a log: %v", err)
	}
	if _, _, err := recovery.Inspect([]string{dir}, "test", nowhere); err == nil || !strings.Contains(err.Error(), "a recovery was interrupted") {
		t.Errorf("a survey without a log: %v", err)
	}
	move("raft", build, dir)
	if err := tryStart(); err == nil || !strings.Contains(err.Error(), "move the state directory into") {
		t.Errorf("a start with the new log and the old state: %v", err)
	}
	move("state", dir, kept)
	startReady(t, dir, flags{"bootstrap-key": adminKey}).must(t, 200, "GET", "/v1/default/namespaces/polar", "")
}
