//go:build faults

package operate_test

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// The node runs as an unprivileged user on a new volume. If root runs a command on the data directory, the node's files must keep their owner.
func TestRootKeepsTheOwnerOfADataFolder(t *testing.T) {
	t.Parallel()
	const user = 4321
	top := t.TempDir()
	n, binary := clitest.NewRestartableNode(t, filepath.Join(top, "volume")), filepath.Join(top, "floeberg")
	volume := filepath.Join(n.Dir, "lost+found")
	self, err := os.ReadFile("/proc/self/exe")
	err = errors.Join(err, os.WriteFile(binary, self, 0o755), os.Chmod(binary, 0o755), os.Chmod(top, 0o755), os.Chmod(filepath.Dir(top), 0o755),
		os.Mkdir(n.Dir, 0o755), os.Chown(n.Dir, user, user), os.Mkdir(volume, 0o700))
	if err != nil {
		t.Fatalf("this test needs root: %v", err)
	}
	serve := func() {
		t.Helper()
		node := exec.Command(binary, n.Args...)
		node.Dir, node.SysProcAttr = top, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
		p := clitest.LaunchCommand(t, node)
		n.AwaitReady(t)
		p.Stop(t, syscall.SIGKILL)
	}
	asRoot := func(want int, says string, args ...string) {
		t.Helper()
		p := clitest.Launch(t, args...)
		if code := p.AwaitExit(t); code != want || !strings.Contains(p.Output.String()+p.Log.String(), says) {
			t.Fatalf("%v: exit code %d, want %d and %q", args, code, want, says)
		}
		err := filepath.Walk(n.Dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil && path != volume {
				if stat := info.Sys().(*syscall.Stat_t); stat.Uid != user || stat.Gid != user {
					t.Errorf("after %v, %s belongs to %d:%d", args, path, stat.Uid, stat.Gid)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	asRoot(clitest.ExitFailed, "belongs to user 4321", n.Args...)
	asRoot(clitest.ExitFailed, "belongs to user 4321", "dev", "--dir", n.Dir)
	serve()
	asRoot(clitest.ExitFailed, "belongs to user 4321", n.Args...)
	asRoot(clitest.ExitDone, "n1", "cluster", "recover", "--survey", "--data-dir", n.Dir)
	asRoot(clitest.ExitDone, "recovered", "cluster", "recover", "--data-dir", n.Dir, "--yes")
	serve()
	asRoot(clitest.ExitDone, "the data of n1", "cluster", "reset", "--data-dir", n.Dir, "--yes", "--allow-bootstrap")
	serve()
}
