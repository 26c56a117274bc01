package node_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/node"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// tryDevCluster opens the console and runs commands like those of the README.
func tryDevCluster(t *testing.T, shown string) {
	t.Helper()
	exported := regexp.MustCompile(`export FLOEBERG_ADDR=(\S+) FLOEBERG_KEY=(\S+)`).FindStringSubmatch(shown)
	call := func(args ...string) (code int, printed string) {
		t.Helper()
		code, stdout, stderr := clitest.Command(t, append(args, "--addr", exported[1], "--key", exported[2])...)
		return code, stdout + stderr
	}
	second := []string{"warehouse", "create", "second", "--root", t.TempDir()}
	for _, args := range [][]string{{"cluster", "status"}, second, {"backup", "create"}, {"backup", "verify"}} {
		if code, printed := call(args...); code != clitest.ExitDone {
			t.Errorf("%s: exit code %d: %s", args, code, printed)
		}
	}
	if code, printed := call("namespace", "create", "a", "--warehouse", "second"); code != clitest.ExitDone {
		t.Errorf("in the second warehouse: %s", printed)
	}
	code, page := clitest.Request(t, "", "GET", regexp.MustCompile(`Console: +(\S+)`).FindStringSubmatch(shown)[1], "")
	if code != http.StatusOK || !strings.Contains(page, "Sign in") {
		t.Errorf("the console answers %d %s", code, page)
	}

	// A warehouse in S3 is refused with an error that recommends a flag. "floeberg dev" must have that flag.
	_, refusal := call("warehouse", "create", "third", "--root", "s3://lake/third")
	if named := regexp.MustCompile(`--([a-z-]+)`).FindStringSubmatch(refusal); named == nil || node.DevCommand().Flag(named[1]) == nil {
		t.Errorf("the refusal is %s", refusal)
	}
}

func TestDevChecksSettings(t *testing.T) {
	t.Parallel()
	code, _, stderr := clitest.Command(t, "dev", "--dir", t.TempDir(), "--backup-keep", "all")
	if code != clitest.ExitUsage || !strings.HasPrefix(stderr, "floeberg: --backup-keep: expected a number") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestDevNamesTheFlagsThatItLacks(t *testing.T) {
	t.Parallel()
	dev := node.DevCommand()
	named := regexp.MustCompile(`--[a-z*-]+`).FindAllString(regexp.MustCompile(`(?s)except.*?\.`).FindString(dev.Long), -1)
	for _, s := range config.Settings() {
		excepted := slices.ContainsFunc(named, func(pattern string) bool {
			ok, _ := path.Match(pattern, "--"+s.Name)
			return ok
		})
		if has := dev.Flag(s.Name) != nil; has == excepted {
			t.Errorf("--%s: dev has it: %v, its help excepts it: %v", s.Name, has, excepted)
		}
	}
}

// The cluster of "floeberg dev" accepts a write while one node is down, and that node has the write after its restart.
func TestDevClusterSurvivesAKilledNode(t *testing.T) {
	if testing.Short() {
		t.Skip("three processes")
	}
	t.Parallel()
	p := clitest.Launch(t, "dev")
	await.True(t, "the cluster", func() bool { return strings.Contains(p.Output.String(), "Ctrl-C stops") })
	shown := p.Output.String()
	nodes := regexp.MustCompile(`(?m)^  node\d  (http\S+)   kill -9 (\d+)`).FindAllStringSubmatch(shown, -1)
	key := regexp.MustCompile(`Admin key:  (\S+)`).FindStringSubmatch(shown)
	dir := regexp.MustCompile(`nodes in (\S+) `).FindStringSubmatch(shown)
	if len(nodes) != 3 || key == nil || dir == nil {
		t.Fatalf("not all is shown:\n%s", shown)
	}
	ask := func(url, method, path, body string) (int, string) {
		t.Helper()
		return clitest.Request(t, key[1], method, url+path, body)
	}
	var pid int
	if _, err := fmt.Sscan(nodes[0][2], &pid); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	address := regexp.MustCompile(`(?m)^export FLOEBERG_ADDR=(\S+) FLOEBERG_KEY=fb_\S+$`).FindStringSubmatch(shown)
	if address == nil {
		t.Fatalf("no command to paste is shown:\n%s", shown)
	}
	if code, response := ask(address[1], "POST", "/v1/default/namespaces", `{"namespace":["a"]}`); code != http.StatusOK {
		t.Errorf("%d %s", code, response)
	}
	await.True(t, "the node to come back", func() bool { return strings.Contains(p.Output.String(), "node1 is ready") })
	if code, response := ask(nodes[0][1], "GET", "/v1/default/namespaces/a", ""); code != http.StatusOK {
		t.Errorf("%d %s", code, response)
	}
	tryDevCluster(t, shown)
	if err := p.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	if code := p.AwaitExit(t); code != clitest.ExitDone {
		t.Errorf("after Ctrl-C it exits with %d", code)
	}
	if _, err := os.Stat(dir[1]); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the temporary folder is left: %v", err)
	}
	for _, n := range nodes {
		if code, _ := ask(n[1], "GET", "/health", ""); code != 0 {
			t.Errorf("%s is left behind", n[1])
		}
	}
}
