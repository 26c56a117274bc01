package app_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/ops/recovery"
)

var nowhere = slog.New(slog.DiscardHandler)

// recovered runs a recovery on a data directory. It returns the path at which the recovery has kept the old data.
func recovered(t *testing.T, opts recovery.Options) string {
	t.Helper()
	opts.Logger, opts.Version = nowhere, "test"
	r, err := recovery.Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	kept, err := r.Run(t.Context(), func(string, ...any) {})
	if err := errors.Join(err, r.Close()); err != nil {
		t.Fatal(err)
	}
	return kept
}

func TestRecovery(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startReady(t, dir, flags{"bootstrap-key": adminKey})
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["polar"]}`)
	_, err := recovery.Open(recovery.Options{DataDir: dir, Logger: nowhere})
	if !errors.Is(err, datadir.ErrInUse) || !strings.Contains(err.Error(), fmt.Sprint(os.Getpid())) {
		t.Errorf("of a node that runs: %v", err)
	}
	n.stop(t)

	all, best, err := recovery.Inspect([]string{dir}, "test", nowhere)
	if err != nil || best != all[0] || best.NodeID != "n1" || best.ClusterID == "" || best.LastIndex < 3 || best.LastChange == nil || len(best.Members) != 1 {
		t.Fatalf("%+v, %v", best, err)
	}
	kept := recovered(t, recovery.Options{DataDir: dir})
	again := startReady(t, dir, flags{"bootstrap-key": adminKey})
	again.must(t, 200, "GET", "/v1/default/namespaces/polar", "")
	again.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["later"]}`)
	again.stop(t)

	// Undo the recovery.
	for _, name := range []string{"raft", "state"} {
		if err := errors.Join(os.RemoveAll(filepath.Join(dir, name)), os.Rename(filepath.Join(kept, name), filepath.Join(dir, name))); err != nil {
			t.Fatal(err)
		}
	}
	back := startReady(t, dir, flags{"bootstrap-key": adminKey})
	back.must(t, 200, "GET", "/v1/default/namespaces/polar", "")
	back.must(t, 404, "GET", "/v1/default/namespaces/later", "")
}

func etagOf(t *testing.T, n *node, path string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL()+path, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+n.key)
	res, err := n.client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	return res.Header.Get("ETag")
}

// Three histories branch from one state: the lost cluster continues, and two copies of its data directory are recovered. No two
// of these histories may share an ETag.
func TestRecoveryUsesNoRevisionAgain(t *testing.T) {
	t.Parallel()
	const table = "/v1/default/namespaces/polar/tables/t"
	dirs := []string{t.TempDir(), t.TempDir(), t.TempDir()}
	settings := flags{"bootstrap-key": adminKey, "warehouse": "file://" + t.TempDir()}
	n := startReady(t, dirs[0], settings)
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["polar"]}`)
	n.must(t, 200, "POST", "/v1/default/namespaces/polar/tables", `{"name":"t","schema":{"type":"struct","fields":[]}}`)
	n.stop(t)
	for _, dir := range dirs[1:] {
		if err := os.CopyFS(dir, os.DirFS(dirs[0])); err != nil {
			t.Fatal(err)
		}
		recovered(t, recovery.Options{DataDir: dir})
	}
	seen := map[string]int{}
	for history, dir := range dirs {
		n := startReady(t, dir, settings)
		for i := range 8 {
			n.must(t, 200, "POST", table, fmt.Sprintf(`{"requirements":[],"updates":[{"action":"set-properties","updates":{"v":"%d.%d"}}]}`, history, i))
			tag := etagOf(t, n, table)
			if other, again := seen[tag]; again {
				t.Errorf("histories %d and %d both have the ETag %s", other, history, tag)
			}
			seen[tag] = history
		}
		n.stop(t)
	}
}

// After an interrupted recovery the node either starts as recovered, or refuses to start and
// explains the next step.
func TestInterruptedRecovery(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startReady(t, dir, flags{"bootstrap-key": adminKey})
	n.must(t, 200, "POST", "/v1/default/namespaces", `{"namespace":["polar"]}`)
	n.stop(t)
	kept := recovered(t, recovery.Options{DataDir: dir})
	// Simulate an interruption after the recovery's first rename.
	if err := os.Rename(filepath.Join(dir, "raft"), filepath.Join(dir, "recovered-raft")); err != nil {
		t.Fatal(err)
	}
	if err := newNode(t, dir, nil).Start(t.Context()); err == nil || !strings.Contains(err.Error(), "raft") {
		t.Errorf("a start without the log: %v", err)
	}
	if err := os.RemoveAll(filepath.Join(dir, "raft")); err != nil {
		t.Fatal(err)
	}
	_, err := recovery.Open(recovery.Options{DataDir: dir, Logger: nowhere})
	if !errors.Is(err, datadir.ErrNoDataFolder) || !strings.Contains(err.Error(), kept) {
		t.Errorf("another recovery: %v", err)
	}
	// Simulate an interruption after the third rename, when the state directory is missing.
	if err := errors.Join(os.Rename(filepath.Join(dir, "recovered-raft"), filepath.Join(dir, "raft")), os.RemoveAll(filepath.Join(dir, "state"))); err != nil {
		t.Fatal(err)
	}
	again := startReady(t, dir, flags{"bootstrap-key": adminKey})
	again.must(t, 200, "GET", "/v1/default/namespaces/polar", "")
}

func TestRefusedRecovery(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	startReady(t, dir, flags{"bootstrap-key": adminKey}).stop(t)
	other := t.TempDir()
	startReady(t, other, flags{"bootstrap-key": adminKey}).stop(t)
	newer := t.TempDir()
	if err := errors.Join(os.Mkdir(filepath.Join(newer, "raft"), 0o700),
		os.WriteFile(filepath.Join(newer, "format"), []byte("floeberg data 99\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		opts recovery.Options
		err  error
		says string
	}{
		"no folder":        {recovery.Options{DataDir: filepath.Join(dir, "x")}, datadir.ErrNoDataFolder, "there is no raft"},
		"newer format":     {recovery.Options{DataDir: newer}, datadir.ErrNewerFormat, "format 99"},
		"another node":     {recovery.Options{DataDir: dir, NodeID: "n2"}, datadir.ErrOtherNode, `"n1"`},
		"not among peers":  {recovery.Options{DataDir: dir, Peers: []recovery.Peer{{ID: "n2", Address: "10.0.0.2:8182"}}}, recovery.ErrPeers, "n1"},
		"without its vote": {recovery.Options{DataDir: dir, Peers: []recovery.Peer{{ID: "n2", Address: "10.0.0.2:8182"}, {ID: "n1", Address: "10.0.0.1:8182", NonVoter: true}}}, recovery.ErrPeers, "must be a voter"},
	} {
		tc.opts.Logger, tc.opts.Version = nowhere, "test"
		if _, err := recovery.Open(tc.opts); !errors.Is(err, tc.err) || !strings.Contains(err.Error(), tc.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "x")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a slip made a folder: %v", err)
	}
	if _, _, err := recovery.Inspect([]string{dir, other}, "test", nowhere); !errors.Is(err, recovery.ErrOtherCluster) || !strings.Contains(err.Error(), other) {
		t.Errorf("folders of two clusters: %v", err)
	}
	if err := os.Symlink(".", filepath.Join(other, datadir.Raft, "loop")); err != nil {
		t.Fatal(err)
	}
	if _, _, err := recovery.Inspect([]string{other}, "test", nowhere); err == nil || !strings.Contains(err.Error(), "remove the symbolic link") {
		t.Errorf("a loop of symbolic links: %v", err)
	}
	// Old versions did not write the file node-id, which names the node that owns the data directory.
	if err := os.Remove(filepath.Join(dir, "node-id")); err != nil {
		t.Fatal(err)
	}
	if _, err := recovery.Open(recovery.Options{DataDir: dir, Logger: nowhere}); !errors.Is(err, recovery.ErrRefused) || !strings.Contains(err.Error(), "--node-id") {
		t.Errorf("nobody's folder: %v", err)
	}
	if _, err := recovery.Open(recovery.Options{DataDir: dir, NodeID: "n7", Logger: nowhere}); !errors.Is(err, recovery.ErrRefused) || !strings.Contains(err.Error(), "--peers") {
		t.Errorf("a node that its own cluster does not know: %v", err)
	}
	recovered(t, recovery.Options{DataDir: dir, NodeID: "n1"})
	startReady(t, dir, flags{"bootstrap-key": adminKey})
}
