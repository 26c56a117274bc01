package operate_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// The test runs the backup commands through a node, directly on the store with --from, and with invalid arguments.
func TestBackupCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	store := filepath.Join(dir, "snapshots")
	url := "file://" + store
	n := clitest.StartNode(t, "backup-store", url)
	n.Post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)

	var made struct {
		ID     string `json:"id"`
		Object string `json:"object"`
	}
	code, stdout, stderr := n.Command(t, "backup", "create", "--output", "json")
	if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != clitest.ExitDone || made.ID == "" {
		t.Fatalf("exit code %d, %v: %q %q", code, err, stdout, stderr)
	}
	if !regexp.MustCompile(`^((waiting|writing|checking).*\n)*$`).MatchString(stderr) {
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
			code, stdout, stderr := n.Command(t, append(tc.args, where...)...)
			if code != clitest.ExitDone || !strings.Contains(stdout, tc.want) {
				t.Errorf("%v %v: exit code %d, %q %q", tc.args, where, code, stdout, stderr)
			}
			if strings.Contains(stdout, "abandoned") {
				t.Errorf("%v %v: the current backup is shown as abandoned: %q", tc.args, where, stdout)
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
		code, stdout, _ := n.Command(t, append([]string{"backup", "list", "--output", "json"}, where...)...)
		if code != clitest.ExitDone || !strings.Contains(stdout, "bytes instead of") {
			t.Errorf("%v: a damaged one is listed as %q", where, stdout)
		}
		code, _, stderr := n.Command(t, append([]string{"backup", "verify", made.ID}, where...)...)
		if code != clitest.ExitFailed || !strings.Contains(stderr, "bytes instead of") {
			t.Errorf("%v: a damaged one: exit code %d, %q", where, code, stderr)
		}
	}

	for _, tc := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"backup", "show"}, clitest.ExitUsage, "expected a backup's id"},
		{[]string{"backup", "show", "nothing"}, clitest.ExitFailed, `no "nothing"`},
		{[]string{"backup", "verify", "a", "b"}, clitest.ExitUsage, "unexpected argument"},
		{[]string{"backup", "list", "--from", "file://" + dir + "/nowhere"}, clitest.ExitFailed, "no such file"},
		{[]string{"backup", "list", "--from", "file://" + dir}, clitest.ExitFailed, "no such backup"},
		{[]string{"backup", "list", "--from", "ftp://x"}, clitest.ExitUsage, "--from"},
		{[]string{"backup", "list", "--from", url, "--backup-key", dir + "/nowhere"}, clitest.ExitUsage, "backup-key"},
		{[]string{"backup", "keygen"}, clitest.ExitUsage, "--out"},
	} {
		code, stdout, stderr := n.Command(t, tc.args...)
		if code != tc.code || !strings.Contains(stderr, tc.want) || strings.Count(stderr, "\n") != 1 || stdout != "" {
			t.Errorf("%v: exit code %d, %q %q", tc.args, code, stdout, stderr)
		}
	}
}

// A cluster that was restored from an old backup writes to the same store as the original, so the newest backup need not have the newest
// state. The commands must therefore fail instead of picking one of the clusters. Their errors say which cluster is the restored copy.
func TestStoreOfSeveralClusters(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	create := func(n *clitest.Node) (made management.Backup) {
		t.Helper()
		code, stdout, stderr := n.Command(t, "backup", "create", "--output", "json")
		if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != clitest.ExitDone {
			t.Fatalf("exit code %d, %v: %q %q", code, err, stdout, stderr)
		}
		return made
	}
	first, second := clitest.StartNode(t, "backup-store", url), clitest.StartNode(t, "backup-store", url)
	past := create(first)
	first.Post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)
	original := create(first)
	if code, _, stderr := second.Command(t, "backup", "restore", past.ID, "--cluster-id", past.ClusterID, "--yes"); code != clitest.ExitDone {
		t.Fatalf("exit code %d, %q", code, stderr)
	}
	copied := create(second)

	third := clitest.StartNode(t)
	for _, args := range [][]string{{"verify"}, {"show", "newest"}, {"restore", "--yes"}, {"restore", "--yes", "--to-index", "latest"}} {
		code, _, stderr := third.Command(t, slices.Concat([]string{"backup"}, args, []string{"--from", url})...)
		for _, want := range []string{"--cluster-id=" + original.ClusterID, "--cluster-id=" + copied.ClusterID, "restored from " + original.ClusterID} {
			if code != clitest.ExitFailed || !strings.Contains(stderr, want) {
				t.Errorf("%v: exit code %d, and no %q in %q", args, code, want, stderr)
			}
		}
	}
	for _, args := range [][]string{{"--cluster-id", original.ClusterID}, {original.ID}} {
		code, stdout, stderr := third.Command(t, append([]string{"backup", "verify", "--from", url}, args...)...)
		if code != clitest.ExitDone || !strings.Contains(stdout, original.ClusterID) {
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
	n := clitest.StartNode(t)
	for _, args := range [][]string{{"create"}, {"list"}, {"show", "newest"}, {"verify"}} {
		code, _, stderr := n.Command(t, append([]string{"backup"}, args...)...)
		if code != clitest.ExitFailed || !strings.Contains(stderr, "backup-store") {
			t.Errorf("%v: exit code %d, %q", args, code, stderr)
		}
	}
}

func TestBackupKeygen(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "key")
	code, stdout, stderr := clitest.Command(t, "backup", "keygen", "--out", file, "--output", "json")
	var made struct{ File, Recipient string }
	if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != clitest.ExitDone || !strings.HasPrefix(made.Recipient, "age1") {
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
	code, _, stderr = clitest.Command(t, "backup", "keygen", "--out", file)
	if code != clitest.ExitFailed || !strings.Contains(stderr, file+" exists and is not overwritten") {
		t.Errorf("a second time: exit code %d, %q", code, stderr)
	}
}

func TestRestoreFromARelativePath(t *testing.T) {
	t.Parallel()
	code, _, stderr := clitest.StartNode(t).Command(t, "backup", "restore", "--from", "d1/backups", "--yes")
	if code != clitest.ExitUsage || !strings.Contains(stderr, "write ./d1/backups") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// In the image, a node would listen on every address. That must not keep a command from reading a store.
func TestBackupStoreInTheImageNeedsNoTLS(t *testing.T) {
	t.Setenv("FLOEBERG_IN_IMAGE", "true")
	clitest.Expect(t, clitest.ExitFailed, "no such backup", "backup", "list", "--from", "file://"+t.TempDir())
}
