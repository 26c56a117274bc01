//go:build faults

package main

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// A node has its own user and a new volume, and root runs the commands.
func TestRootKeepsTheOwnerOfADataFolder(t *testing.T) {
	t.Parallel()
	const user = 4321
	top := t.TempDir()
	n, binary := newLoneNode(t, filepath.Join(top, "volume")), filepath.Join(top, "floeberg")
	volume := filepath.Join(n.dir, "lost+found")
	self, err := os.ReadFile("/proc/self/exe")
	err = errors.Join(err, os.WriteFile(binary, self, 0o755), os.Chmod(binary, 0o755), os.Chmod(top, 0o755), os.Chmod(filepath.Dir(top), 0o755),
		os.Mkdir(n.dir, 0o755), os.Chown(n.dir, user, user), os.Mkdir(volume, 0o700))
	if err != nil {
		t.Fatalf("this test needs root: %v", err)
	}
	serve := func() {
		t.Helper()
		node := exec.Command(binary, n.serve...)
		node.Dir, node.SysProcAttr = top, &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user, Gid: user}}
		p := launchCommand(t, node)
		n.awaitReady(t)
		p.end(t, syscall.SIGKILL)
	}
	asRoot := func(want int, says string, args ...string) {
		t.Helper()
		p := launch(t, args...)
		if code := p.exit(t); code != want || !strings.Contains(p.stdout.String()+p.stderr.String(), says) {
			t.Fatalf("%v: exit code %d, want %d and %q", args, code, want, says)
		}
		err := filepath.Walk(n.dir, func(path string, info fs.FileInfo, err error) error {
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
	asRoot(exitFailed, "belongs to user 4321", n.serve...)
	asRoot(exitFailed, "belongs to user 4321", "dev", "--dir", n.dir)
	serve()
	asRoot(exitFailed, "belongs to user 4321", n.serve...)
	asRoot(exitDone, "n1", "cluster", "recover", "--survey", "--data-dir", n.dir)
	asRoot(exitDone, "recovered", "cluster", "recover", "--data-dir", n.dir, "--yes")
	serve()
	asRoot(exitDone, "the data of n1", "cluster", "reset", "--data-dir", n.dir, "--yes", "--allow-bootstrap")
	serve()
}
