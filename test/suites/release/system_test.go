//go:build release

package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// system is a minimal Debian system in a folder of its own.
type system struct {
	t    *testing.T
	root string
}

// debian copies a minimal Debian system.
func debian(t *testing.T) *system {
	t.Helper()
	if os.Getuid() != 0 {
		t.Fatal("installing packages in a folder needs root")
	}
	s := &system{t: t, root: filepath.Join(t.TempDir(), "root")}
	run(t, moduleRoot(t), "cp", "-a", run(t, moduleRoot(t), "test/tools/debian.sh"), s.root)
	s.write("/etc/resolv.conf", "") // the copy lists this machine's name servers
	return s
}

// newSystem returns a system whose systemctl only records its arguments.
func newSystem(t *testing.T) *system {
	t.Helper()
	if _, err := exec.LookPath("rpm"); err != nil {
		run(t, moduleRoot(t), "test/tools/apt.sh", "rpm")
	}
	s := debian(t)
	s.write("/usr/bin/systemctl", "#!/bin/sh\necho \"$@\" >>/systemctl.log\n")
	s.run("chmod", "+x", "/usr/bin/systemctl")
	s.run("mkdir", "-p", "/run/systemd/system")
	return s
}

// run executes a command in the system and returns its output.
func (s *system) run(args ...string) string {
	s.t.Helper()
	return run(s.t, "", append([]string{"chroot", s.root, "env", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"}, args...)...)
}

// write replaces a file.
func (s *system) write(path, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.root, path), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// put copies a file into the system's root folder and returns its path there.
func (s *system) put(path string) string {
	s.t.Helper()
	run(s.t, "", "cp", path, s.root)
	return "/" + filepath.Base(path)
}

// exists reports whether a file or folder exists.
func (s *system) exists(path string) bool {
	_, err := os.Lstat(filepath.Join(s.root, path))
	return err == nil
}

// calls returns the arguments of each systemctl invocation since this method was last called.
func (s *system) calls() string {
	s.t.Helper()
	log := filepath.Join(s.root, "systemctl.log")
	text, err := os.ReadFile(log)
	if err != nil && !os.IsNotExist(err) {
		s.t.Fatal(err)
	}
	if err := os.RemoveAll(log); err != nil {
		s.t.Fatal(err)
	}
	return strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", "; ")
}
