package operate_test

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
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// describeFiles returns mode, time and checksum of everything in a directory.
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
		raw, _ := os.ReadFile(path) // a directory has no content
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
	n := clitest.NewRestartableNode(t, filepath.Join(t.TempDir(), "data"))
	var last uint64
	for i, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		p := n.Start(t)
		n.ExpectStatus(t, http.StatusOK, "POST", "/v1/default/namespaces", fmt.Sprintf(`{"namespace":["a%d"]}`, i))
		code, _, stderr := clitest.Command(t, "cluster", "recover", "--survey", "--data-dir", n.Dir)
		if code != clitest.ExitFailed || !strings.Contains(stderr, "in use") {
			t.Errorf("the folder of a running node: %d %s", code, stderr)
		}
		p.Stop(t, signal)
		before := describeFiles(t, n.Dir)
		code, stdout, stderr := clitest.Command(t, "cluster", "recover", "--survey", "--data-dir", n.Dir, "-o", "json")
		var survey operate.Inspection
		if err := json.Unmarshal([]byte(stdout), &survey); err != nil || code != clitest.ExitDone || stderr != "" || survey.Folders[0].LastIndex <= last {
			t.Fatalf("%v: %d %s %s", signal, code, stdout, stderr)
		}
		last = survey.Folders[0].LastIndex
		if diff := cmp.Diff(before, describeFiles(t, n.Dir)); diff != "" {
			t.Errorf("after %v, the survey has changed files:\n%s", signal, diff)
		}
	}
	if err := os.WriteFile(filepath.Join(n.Dir, "state", "CURRENT"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, _, stderr := clitest.Command(t, "cluster", "recover", "--survey", "--data-dir", n.Dir)
	if !strings.Contains(stderr, "move "+filepath.Join(n.Dir, "state")+" away") {
		t.Errorf("the advice does not name the damaged folder: %s", stderr)
	}
	code, stdout, stderr := clitest.Command(t, "cluster", "reset", "--data-dir", n.Dir, "--yes")
	if code != clitest.ExitDone || !strings.Contains(stdout, "unknown") {
		t.Errorf("the reset of damaged data: %d %s %s", code, stdout, stderr)
	}
}

func TestClusterReset(t *testing.T) {
	t.Parallel()
	n := clitest.NewRestartableNode(t, filepath.Join(t.TempDir(), "data"))
	reset := func(flags ...string) (info operate.ResetInfo) {
		t.Helper()
		code, stdout, stderr := clitest.Command(t, append([]string{"cluster", "reset", "--data-dir", n.Dir, "--yes", "-o", "json"}, flags...)...)
		if err := json.Unmarshal([]byte(stdout), &info); err != nil || code != clitest.ExitDone {
			t.Fatalf("%d %s %s", code, stdout, stderr)
		}
		return info
	}
	p := n.Start(t)
	n.ExpectStatus(t, http.StatusOK, "POST", "/v1/default/namespaces", `{"namespace":["a"]}`)
	if code, _, stderr := clitest.Command(t, "cluster", "reset", "--data-dir", n.Dir, "--yes"); code != clitest.ExitFailed || !strings.Contains(stderr, "in use") {
		t.Errorf("a running node: %d %s", code, stderr)
	}
	p.Stop(t, syscall.SIGKILL)
	if code, _, stderr := clitest.Command(t, "cluster", "reset", "--data-dir", n.Dir); code != clitest.ExitUsage || !strings.Contains(stderr, "--yes") {
		t.Errorf("without confirmation: %d %s", code, stderr)
	}
	first, second := reset(), reset()
	if !first.Moved || first.LastChange == nil || second.Moved || second.KeptIn != first.KeptIn {
		t.Fatalf("first %+v, second %+v", first, second)
	}
	code, stdout, stderr := clitest.Command(t, "cluster", "recover", "--survey", "--data-dir", first.KeptIn)
	if code != clitest.ExitDone || !strings.Contains(stdout, " n1 ") {
		t.Errorf("the survey of the old data: %d %s %s", code, stdout, stderr)
	}

	// The node must not bootstrap, although its settings allow it. This also holds for its second start, which finds the
	// files that the first start has written.
	for range 2 {
		p = clitest.Launch(t, n.Args...)
		await.True(t, "the refusal to bootstrap", func() bool { return strings.Contains(p.Log.String(), "this node does not bootstrap a cluster") })
		p.Stop(t, syscall.SIGTERM)
	}
	reset("--allow-bootstrap")
	p = n.Start(t)
	n.ExpectStatus(t, http.StatusNotFound, "GET", "/v1/default/namespaces/a", "")
	p.Stop(t, syscall.SIGTERM)

	// Undo the first reset as the command's output advises: move the old files back.
	reset()
	entries, err := os.ReadDir(first.KeptIn)
	for _, entry := range entries {
		if err == nil {
			err = os.Rename(filepath.Join(first.KeptIn, entry.Name()), filepath.Join(n.Dir, entry.Name()))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	n.Start(t)
	n.ExpectStatus(t, http.StatusOK, "GET", "/v1/default/namespaces/a", "")
}
