package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/cmd/floeberg/operate"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// loneNode is the only node of a cluster, which a test starts several times.
type loneNode struct {
	dir, url string
	serve    []string
}

func newLoneNode(t *testing.T, dir string) *loneNode {
	t.Helper()
	at := port.Address(t)
	return &loneNode{dir, "http://" + at, []string{
		"serve", "--node-id", "n1", "--data-dir", dir, "--http-listen", at, "--cluster-listen", port.Address(t), "--gossip-listen", "127.0.0.1:0",
	}}
}

func (n *loneNode) awaitReady(t *testing.T) {
	t.Helper()
	await.True(t, "readiness", func() bool {
		code, _ := request(t, testKey, "GET", n.url+"/ready", "")
		return code == http.StatusOK
	})
}

func (n *loneNode) start(t *testing.T, flags ...string) *process {
	t.Helper()
	p := launch(t, append(n.serve, flags...)...)
	n.awaitReady(t)
	return p
}

func (n *loneNode) want(t *testing.T, status int, method, path, body string) {
	t.Helper()
	if code, response := request(t, testKey, method, n.url+path, body); code != status {
		t.Fatalf("%s %s: %d %s", method, path, code, response)
	}
}

// end sends a signal and waits for the end of the process.
func (p *process) end(t *testing.T, signal syscall.Signal) {
	t.Helper()
	if err := p.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
	p.exit(t)
}

// describeFiles returns mode, time and checksum of everything in a folder.
func describeFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		raw, _ := os.ReadFile(path) // a folder has no content
		files[path] = fmt.Sprint(info.Mode(), info.ModTime(), sha256.Sum256(raw))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestSurveyOnlyReads(t *testing.T) {
	t.Parallel()
	n := newLoneNode(t, filepath.Join(t.TempDir(), "data"))
	var last uint64
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		p := n.start(t)
		n.want(t, http.StatusOK, "POST", "/v1/default/namespaces", fmt.Sprintf(`{"namespace":["a%d"]}`, i))
		if code, _, stderr := command(t, "cluster", "recover", "--survey", "--data-dir", n.dir); code != exitFailed || !strings.Contains(stderr, "in use") {
			t.Errorf("the folder of a running node: %d %s", code, stderr)
		}
		p.end(t, signal)
		before := describeFiles(t, n.dir)
		code, stdout, stderr := command(t, "cluster", "recover", "--survey", "--data-dir", n.dir, "-o", "json")
		var survey operate.Inspection
		if err := json.Unmarshal([]byte(stdout), &survey); err != nil || code != exitDone || stderr != "" || survey.Folders[0].LastIndex <= last {
			t.Fatalf("%v: %d %s %s", signal, code, stdout, stderr)
		}
		last = survey.Folders[0].LastIndex
		if diff := cmp.Diff(before, describeFiles(t, n.dir)); diff != "" {
			t.Errorf("after %v, the survey has changed files:\n%s", signal, diff)
		}
	}
	if err := os.WriteFile(filepath.Join(n.dir, "state", "CURRENT"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, stderr := command(t, "cluster", "recover", "--survey", "--data-dir", n.dir); !strings.Contains(stderr, "move "+filepath.Join(n.dir, "state")+" away") {
		t.Errorf("the advice does not name the damaged folder: %s", stderr)
	}
	if code, stdout, stderr := command(t, "cluster", "reset", "--data-dir", n.dir, "--yes"); code != exitDone || !strings.Contains(stdout, "unknown") {
		t.Errorf("the reset of damaged data: %d %s %s", code, stdout, stderr)
	}
}

func TestClusterReset(t *testing.T) {
	t.Parallel()
	n := newLoneNode(t, filepath.Join(t.TempDir(), "data"))
	reset := func(flags ...string) (info operate.ResetInfo) {
		t.Helper()
		code, stdout, stderr := command(t, append([]string{"cluster", "reset", "--data-dir", n.dir, "--yes", "-o", "json"}, flags...)...)
		if err := json.Unmarshal([]byte(stdout), &info); err != nil || code != exitDone {
			t.Fatalf("%d %s %s", code, stdout, stderr)
		}
		return info
	}
	p := n.start(t)
	n.want(t, http.StatusOK, "POST", "/v1/default/namespaces", `{"namespace":["a"]}`)
	if code, _, stderr := command(t, "cluster", "reset", "--data-dir", n.dir, "--yes"); code != exitFailed || !strings.Contains(stderr, "in use") {
		t.Errorf("a running node: %d %s", code, stderr)
	}
	p.end(t, syscall.SIGKILL)
	if code, _, stderr := command(t, "cluster", "reset", "--data-dir", n.dir); code != exitUsage || !strings.Contains(stderr, "--yes") {
		t.Errorf("without confirmation: %d %s", code, stderr)
	}
	first, second := reset(), reset()
	if !first.Moved || first.LastChange == nil || second.Moved || second.KeptIn != first.KeptIn {
		t.Fatalf("first %+v, second %+v", first, second)
	}
	if code, stdout, stderr := command(t, "cluster", "recover", "--survey", "--data-dir", first.KeptIn); code != exitDone || !strings.Contains(stdout, " n1 ") {
		t.Errorf("the survey of the old data: %d %s %s", code, stdout, stderr)
	}

	// The node's settings would let it bootstrap, and its second start finds the files of the first.
	for range 2 {
		p = launch(t, n.serve...)
		await.True(t, "the refusal to bootstrap", func() bool { return strings.Contains(p.stderr.String(), "this node does not bootstrap a cluster") })
		p.end(t, syscall.SIGTERM)
	}
	reset("--allow-bootstrap")
	p = n.start(t)
	n.want(t, http.StatusNotFound, "GET", "/v1/default/namespaces/a", "")
	p.end(t, syscall.SIGTERM)

	// The way back that the command prints.
	reset()
	entries, err := os.ReadDir(first.KeptIn)
	for _, entry := range entries {
		if err == nil {
			err = os.Rename(filepath.Join(first.KeptIn, entry.Name()), filepath.Join(n.dir, entry.Name()))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	n.start(t)
	n.want(t, http.StatusOK, "GET", "/v1/default/namespaces/a", "")
}
