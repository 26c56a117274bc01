package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// The commands against a node, against its store when the node is out of reach,
// and used wrongly.
func TestBackupCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store := filepath.Join(dir, "snapshots")
	url := "file://" + store
	n := serveInProcess(t, "backup-store", url)
	n.post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)

	var made struct {
		ID     string `json:"id"`
		Object string `json:"object"`
	}
	code, stdout, stderr := n.command(t, "backup", "create", "--output", "json")
	if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != exitDone || made.ID == "" {
		t.Fatalf("exit code %d, %v: %q %q", code, err, stdout, stderr)
	}
	if !strings.Contains(stderr, "waiting\n") && !strings.Contains(stderr, "writing") && stderr != "" {
		t.Errorf("progress: %q", stderr)
	}
	from := []string{"--from", url}
	for _, tc := range []struct {
		args []string
		want string
	}{
		{[]string{"backup", "list"}, made.ID},
		{[]string{"backup", "show", made.ID}, "state checksum"},
		{[]string{"backup", "show", "newest"}, made.ID},
		{[]string{"backup", "verify"}, "restored"},
		{[]string{"backup", "verify", made.ID}, made.ID},
	} {
		for _, where := range [][]string{nil, from} {
			code, stdout, stderr := n.command(t, append(tc.args, where...)...)
			if code != exitDone || !strings.Contains(stdout, tc.want) {
				t.Errorf("%v %v: exit code %d, %q %q", tc.args, where, code, stdout, stderr)
			}
		}
	}

	body, err := os.ReadFile(filepath.Join(store, onlyEntry(t, store), "snapshots", made.Object))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(store, onlyEntry(t, store), "snapshots", made.Object), body[:len(body)-1], 0o600); err != nil {
		t.Fatal(err)
	}
	for _, where := range [][]string{nil, from} {
		code, stdout, _ := n.command(t, append([]string{"backup", "list", "--output", "json"}, where...)...)
		if code != exitDone || !strings.Contains(stdout, "bytes instead of") {
			t.Errorf("%v: a damaged one is listed as %q", where, stdout)
		}
		if code, _, stderr := n.command(t, append([]string{"backup", "verify", made.ID}, where...)...); code != exitFailed || !strings.Contains(stderr, "bytes instead of") {
			t.Errorf("%v: a damaged one: exit code %d, %q", where, code, stderr)
		}
	}

	for _, tc := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"backup", "show"}, exitUsage, "expected a backup's id"},
		{[]string{"backup", "show", "nothing"}, exitFailed, `no "nothing"`},
		{[]string{"backup", "verify", "a", "b"}, exitUsage, "unexpected argument"},
		{[]string{"backup", "list", "--from", "file://" + dir + "/nowhere"}, exitFailed, "no such file"},
		{[]string{"backup", "list", "--from", "file://" + dir}, exitFailed, "no such backup"},
		{[]string{"backup", "list", "--from", "ftp://x"}, exitUsage, "--from"},
		{[]string{"backup", "list", "--from", url, "--backup-key", dir + "/nowhere"}, exitUsage, "backup-key"},
		{[]string{"backup", "keygen"}, exitUsage, "--out"},
	} {
		code, stdout, stderr := n.command(t, tc.args...)
		if code != tc.code || !strings.Contains(stderr, tc.want) || strings.Count(stderr, "\n") != 1 || stdout != "" {
			t.Errorf("%v: exit code %d, %q %q", tc.args, code, stdout, stderr)
		}
	}
}

// A copy of an earlier state writes its snapshots to the same store, so the newest snapshot of all is not the newest
// state. No command chooses a cluster by itself, and the refusals say which one is the copy.
func TestStoreOfSeveralClusters(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	create := func(n *served) (made management.Backup) {
		t.Helper()
		code, stdout, stderr := n.command(t, "backup", "create", "--output", "json")
		if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != exitDone {
			t.Fatalf("exit code %d, %v: %q %q", code, err, stdout, stderr)
		}
		return made
	}
	first, second := serveInProcess(t, "backup-store", url), serveInProcess(t, "backup-store", url)
	past := create(first)
	first.post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)
	original := create(first)
	if code, _, stderr := second.command(t, "backup", "restore", past.ID, "--cluster-id", past.ClusterID, "--yes"); code != exitDone {
		t.Fatalf("exit code %d, %q", code, stderr)
	}
	copied := create(second)

	third := serveInProcess(t)
	for _, args := range [][]string{{"verify"}, {"show", "newest"}, {"restore", "--yes"}, {"restore", "--yes", "--to-index", "latest"}} {
		code, _, stderr := third.command(t, slices.Concat([]string{"backup"}, args, []string{"--from", url})...)
		for _, want := range []string{"--cluster-id=" + original.ClusterID, "--cluster-id=" + copied.ClusterID, "restored from " + original.ClusterID} {
			if code != exitFailed || !strings.Contains(stderr, want) {
				t.Errorf("%v: exit code %d, and no %q in %q", args, code, want, stderr)
			}
		}
	}
	for _, args := range [][]string{{"--cluster-id", original.ClusterID}, {original.ID}} {
		code, stdout, stderr := third.command(t, append([]string{"backup", "verify", "--from", url}, args...)...)
		if code != exitDone || !strings.Contains(stdout, original.ClusterID) {
			t.Errorf("%v: exit code %d, %q %q", args, code, stdout, stderr)
		}
	}
}

func onlyEntry(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 {
		t.Fatalf("%v, %v", entries, err)
	}
	return entries[0].Name()
}

func TestBackupWithoutAStore(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, args := range [][]string{{"create"}, {"list"}, {"show", "newest"}, {"verify"}} {
		code, _, stderr := n.command(t, append([]string{"backup"}, args...)...)
		if code != exitFailed || !strings.Contains(stderr, "backup-store") {
			t.Errorf("%v: exit code %d, %q", args, code, stderr)
		}
	}
}

func TestBackupKeygen(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "key")
	code, stdout, stderr := command(t, "backup", "keygen", "--out", file, "--output", "json")
	var made struct{ File, Recipient string }
	if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != exitDone || !strings.HasPrefix(made.Recipient, "age1") {
		t.Fatalf("exit code %d, %v: %q %q", code, err, stdout, stderr)
	}
	info, err := os.Stat(file)
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), made.Recipient) || strings.Contains(stdout, "SECRET") {
		t.Errorf("%v", err)
	}
	if code, _, stderr := command(t, "backup", "keygen", "--out", file); code != exitFailed || !strings.Contains(stderr, file+" exists and is not overwritten") {
		t.Errorf("a second time: exit code %d, %q", code, stderr)
	}
}
