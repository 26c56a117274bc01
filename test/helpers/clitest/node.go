package clitest

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/app"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// Node is a running node, together with the API key that a test uses to call it.
type Node struct {
	URL string
	// Root is the directory of the default warehouse, if this package has chosen it.
	Root string
	// Key is the caller's API key.
	Key string
}

// StartNode starts a cluster of one node in this process, and stops it when the test ends. The settings are pairs of a flag name and a value.
// Like every new cluster, this cluster uses the newest format for its Raft commands.
func StartNode(t *testing.T, settings ...string) *Node {
	t.Helper()
	n := &Node{Root: filepath.Join(t.TempDir(), "warehouse"), Key: AdminKey}
	flags := map[string]string{
		"node-id": "n1", "data-dir": filepath.Join(t.TempDir(), "data"), "warehouse": "file://" + n.Root, "bootstrap-key": AdminKey,
		"http-listen": "127.0.0.1:0", "cluster-listen": "127.0.0.1:0", "gossip-listen": "127.0.0.1:0",
	}
	for i := 0; i < len(settings); i += 2 {
		flags[settings[i]] = settings[i+1]
	}
	cfg, err := config.Load(config.Sources{Flags: flags})
	if err != nil {
		t.Fatal(err)
	}
	log := &output.Buffer{}
	a, err := app.New(app.Options{Config: cfg, Version: Build.Version, Log: log, Out: log})
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		if err := a.Stop(ctx); err != nil {
			t.Errorf("stopping: %v", err)
		}
		if t.Failed() {
			t.Logf("the node's log:\n%s", log)
		}
	})
	n.URL = a.URL()
	n.AwaitReady(t)
	return n
}

// WithKey returns a copy of n that uses another API key.
func (n *Node) WithKey(key string) *Node {
	return &Node{URL: n.URL, Root: n.Root, Key: key}
}

// WithNewKey creates an API key in a group, and returns a copy of n that uses this key.
func (n *Node) WithNewKey(t *testing.T, name, group string) *Node {
	t.Helper()
	var key management.NewKey
	n.RunJSON(t, &key, "key", "create", name, "--group", group)
	return n.WithKey(key.Key)
}

// Command runs a command against the node, and returns its exit code and its output.
func (n *Node) Command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	return Command(t, append(args, "--addr", n.URL, "--key", n.Key)...)
}

// Run runs a command against the node, and stops the test unless the exit code is want.
func (n *Node) Run(t *testing.T, want int, args ...string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := n.Command(t, args...)
	if code != want {
		t.Fatalf("%v: exit code %d, %q %q", args, code, stdout, stderr)
	}
	return stdout, stderr
}

// RunLine is like Run, but takes the arguments as one line, which it splits at spaces. The line may have its own --key.
func (n *Node) RunLine(t *testing.T, want int, line string) (stdout, stderr string) {
	t.Helper()
	if !strings.Contains(line, "--key") {
		line += " --key " + n.Key
	}
	code, stdout, stderr := Command(t, strings.Fields(line+" --addr "+n.URL)...)
	if code != want {
		t.Fatalf("%s: exit code %d, %q %q", line, code, stdout, stderr)
	}
	return stdout, stderr
}

// RunAll runs command lines that must succeed. It splits them with Words.
func (n *Node) RunAll(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		n.Run(t, ExitDone, Words(line)...)
	}
}

// RunJSON runs a command that must succeed with --output json, and decodes its output.
func (n *Node) RunJSON(t *testing.T, into any, args ...string) {
	t.Helper()
	stdout, _ := n.Run(t, ExitDone, append(args, "--output", "json")...)
	if err := json.Unmarshal([]byte(stdout), into); err != nil {
		t.Fatalf("%v: %v: %q", args, err, stdout)
	}
}

// Expect runs a command line, split at its spaces. It checks the exit code, and that the output contains all texts.
func (n *Node) Expect(t *testing.T, code int, line string, texts ...string) {
	t.Helper()
	stdout, stderr := n.Run(t, code, strings.Fields(line)...)
	for _, text := range texts {
		if !strings.Contains(stdout+stderr, text) {
			t.Errorf("%s: no %q in\n%s%s", line, text, stdout, stderr)
		}
	}
}
