package box

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// Address is the address at which machines, containers and pods reach the servers of their box.
const Address = "10.23.0.1"

// logTailBytes is how much of each log a failed test prints.
const logTailBytes = 1000

//go:embed scripts
var scripts embed.FS

// Box is a sandbox. Its shell runs the host's binaries and floeberg.
type Box struct {
	Shell
	// Dir is a temporary directory with the same path on the host, in the box and on its machines.
	Dir string
	// Checkout is the path of a copy of the working tree, below Dir. The copy's bin directory holds the binary under test. Scripts use Checkout
	// as their working directory.
	Checkout string

	t        testing.TB
	machines []*Machine
}

// New creates a box that is removed when the test ends. With FLOEBERG_TEST_HOLD=1, the box is kept for debugging until the
// developer releases it; see hold.
func New(t testing.TB) *Box {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("the tests with containers need root")
	}
	// Don't use t.TempDir, because its path is too long for Unix sockets.
	dir, err := os.MkdirTemp("", "floeberg-box-")
	if err != nil {
		t.Fatal(err)
	}
	b := &Box{Dir: dir, Checkout: filepath.Join(dir, "floeberg"), t: t}
	b.check(os.CopyFS(dir, scripts))
	for _, name := range []string{"bin", "enter", "floeberg", "home", "logs", "machines", "tmp"} {
		b.check(os.Mkdir(b.path(name), 0o755))
	}
	stop, err := isolate(exec.Command("bash", b.script("isolate.sh"), b.path("pid"), dir, "bash", b.script("box.sh"), Address))
	b.check(err)
	t.Cleanup(func() { b.check(stop()) })
	t.Cleanup(b.finish)

	b.Shell = Shell{box: b, name: "box", enter: []string{"bash", b.script("enter.sh"), b.path("pid")}, dir: b.Checkout, env: b.environment()}
	b.writeEntry()
	b.copyCheckout()
	return b
}

// environment returns the environment variables for a shell. They include none of the host's credentials, proxies or addresses.
func (b *Box) environment() []string {
	env := []string{
		"PATH=" + b.path("bin") + ":" + filepath.Join(b.Checkout, "bin") + ":" + os.Getenv("PATH"),
		"HOME=" + b.path("home"), "TMPDIR=" + b.path("tmp"), "LANG=C.UTF-8", "AWS_EC2_METADATA_DISABLED=true", "GOPROXY=off",
	}
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		env = append(env, name+"="+onHost(b.t, "go", "env", name))
	}
	return env
}

func (b *Box) copyCheckout() {
	b.t.Helper()
	binary, err := cluster.Binary()
	b.check(err)
	const copyFiles = `git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$0"`
	onHost(b.t, "bash", "-o", "pipefail", "-c", copyFiles, b.Checkout)
	onHost(b.t, "install", "-D", binary, filepath.Join(b.Checkout, "bin", "floeberg"))
}

func (b *Box) finish() {
	if b.t.Failed() {
		b.printLogs()
	}
	if os.Getenv("FLOEBERG_TEST_HOLD") != "" {
		b.hold()
	}
	for _, m := range b.machines {
		m.PowerOff()
	}
}

func (b *Box) printLogs() {
	logs, err := os.ReadDir(b.path("logs"))
	b.check(err)
	for _, log := range logs {
		text, err := os.ReadFile(b.path("logs", log.Name()))
		b.check(err)
		b.t.Logf("end of %s:\n%s", log.Name(), text[max(0, len(text)-logTailBytes):])
	}
}

// hold creates a file, prints its path, and waits until the developer deletes the file.
func (b *Box) hold() {
	file := b.path("hold")
	b.check(os.WriteFile(file, nil, 0o600))
	fmt.Printf("%s keeps its box. The shells are in %s. To end it: rm %s\n", b.t.Name(), b.path("enter"), file)
	b.check(await.Check(context.Background(), "the developer", func(context.Context) error {
		if _, err := os.Stat(file); errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return os.ErrExist
	}))
}

func (b *Box) path(names ...string) string { return filepath.Join(b.Dir, filepath.Join(names...)) }

func (b *Box) script(name string) string { return b.path("scripts", name) }

// writeExecutable writes a shell script that runs one command.
func (b *Box) writeExecutable(path, command string) {
	b.t.Helper()
	b.check(os.WriteFile(path, []byte("#!/bin/sh\nexec "+command+"\n"), 0o755))
}

func (b *Box) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}
