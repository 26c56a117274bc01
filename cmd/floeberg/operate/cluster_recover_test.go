package operate_test

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/operate"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func TestClusterRecover(t *testing.T) {
	t.Parallel()
	dir, at, cluster := filepath.Join(t.TempDir(), "data"), port.Address(t), port.Address(t)
	serve := []string{"serve", "--node-id", "n1", "--data-dir", dir, "--http-listen", at, "--cluster-listen", cluster, "--gossip-listen", "127.0.0.1:0"}
	running := func() *clitest.Process {
		t.Helper()
		p := clitest.Launch(t, serve...)
		await.True(t, "readiness", func() bool {
			code, _ := clitest.Request(t, clitest.AdminKey, "GET", "http://"+at+"/ready", "")
			return code == http.StatusOK
		})
		return p
	}
	p := running()
	if code, response := clitest.Request(t, clitest.AdminKey, "POST", "http://"+at+"/v1/default/namespaces", `{"namespace":["a"]}`); code != http.StatusOK {
		t.Fatalf("%d %s", code, response)
	}
	refused := func(want int, says string, args ...string) {
		t.Helper()
		code, stdout, stderr := clitest.Command(t, append([]string{"cluster", "recover"}, args...)...)
		last := clitest.LastLine(stderr)
		if code != want || stdout != "" || !strings.HasPrefix(last, "floeberg: ") || !strings.Contains(last, says) {
			t.Errorf("%v: exit code %d, %q %q; want %d and %q", args, code, stdout, stderr, want, says)
		}
	}
	refused(clitest.ExitFailed, "in use by another process", "--data-dir", dir, "--yes")
	if err := p.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := p.AwaitExit(t); code != clitest.ExitDone {
		t.Fatalf("it ended with %d", code)
	}

	peers := filepath.Join(t.TempDir(), "peers.json")
	if err := os.WriteFile(peers, []byte(`[{"id":"n2","address":"10.0.0.2:8182"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	refused(clitest.ExitUsage, "--data-dir is required")
	refused(clitest.ExitUsage, "--survey", "--data-dir", dir, "--data-dir", dir)
	refused(clitest.ExitUsage, "there is no raft", "--data-dir", filepath.Join(dir, "x"))
	refused(clitest.ExitUsage, "the list lacks n1", "--data-dir", dir, "--peers", peers)
	refused(clitest.ExitUsage, "--yes", "--data-dir", dir)

	code, stdout, stderr := clitest.Command(t, "cluster", "recover", "--survey", "--data-dir", dir, "--output", "json")
	var survey operate.Inspection
	err := json.Unmarshal([]byte(stdout), &survey)
	if err != nil || code != clitest.ExitDone || survey.Best != dir || len(survey.Folders) != 1 || survey.Folders[0].NodeID != "n1" {
		t.Fatalf("%d %v %s %s", code, err, stdout, stderr)
	}
	code, stdout, _ = clitest.Command(t, "cluster", "recover", "--survey", "--data-dir", dir)
	if code != clitest.ExitDone || !strings.Contains(stdout, "n1 "+cluster) {
		t.Errorf("%d %s", code, stdout)
	}

	code, stdout, stderr = clitest.Command(t, "cluster", "recover", "--data-dir", dir, "--yes", "--output", "json")
	var done operate.RecoveryInfo
	err = json.Unmarshal([]byte(stdout), &done)
	if err != nil || code != clitest.ExitDone || done.NodeID != "n1" || done.LastIndex != survey.Folders[0].LastIndex || len(done.Members) != 1 {
		t.Fatalf("%d %v %s %s", code, err, stdout, stderr)
	}
	if !strings.Contains(stderr, "are lost. The last change in this directory is from ") {
		t.Errorf("the bound of the loss is not said: %s", stderr)
	}
	if _, err := os.Stat(filepath.Join(done.KeptIn, "raft", "raft.db")); err != nil {
		t.Error(err)
	}
	running()
	if code, response := clitest.Request(t, clitest.AdminKey, "GET", "http://"+at+"/v1/default/namespaces/a", ""); code != http.StatusOK {
		t.Errorf("%d %s", code, response)
	}
}
