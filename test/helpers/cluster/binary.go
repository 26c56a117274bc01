package cluster

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// BinaryEnv names the environment variable with the path of the binary under test.
const BinaryEnv = "FLOEBERG_BIN"

// Binary returns the path of the binary under test: the value of FLOEBERG_BIN, or a binary that is built from the
// checkout, like `make build` does.
var Binary = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(BinaryEnv); path != "" {
		return filepath.Abs(path)
	}
	return buildCheckout("floeberg")
})

// NextBinary returns the path of a binary that is built from the same source, but acts as the next release. Once all members run that binary, they
// write log entries that the binary under test does not know.
var NextBinary = sync.OnceValues(func() (string, error) {
	return buildCheckout("floeberg-next", "-tags", "floeberg_ahead")
})

// buildCheckout builds the binary in the checkout's bin/test, so that two checkouts never run each other's binary. Go skips the link step if the
// binary is up to date.
func buildCheckout(name string, flags ...string) (string, error) {
	root, err := ModuleRoot()
	if err != nil {
		return "", err
	}
	binary := filepath.Join(root, "bin", "test", name)
	return binary, locked(binary, func() error { return build(root, binary, flags...) })
}

// buildCommit builds the binary of a Git commit into the tools directory, unless that binary already exists.
func buildCommit(commit string) (string, error) {
	tools, err := process.ToolsDir()
	if err != nil {
		return "", fmt.Errorf("finding a folder for the released program: %w", err)
	}
	binary := filepath.Join(tools, "releases", fmt.Sprintf("floeberg-%s-%s-%s", commit, runtime.Version(), runtime.GOARCH))
	return binary, locked(binary, func() error {
		if _, err := os.Stat(binary); err == nil {
			return nil
		}
		source, err := os.MkdirTemp("", "floeberg-released-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(source)
		if err := export(commit, source); err != nil {
			return err
		}
		// An interrupted build must not leave a partial binary under the final name.
		if err := build(source, binary+".new", "-buildvcs=false"); err != nil {
			return err
		}
		return os.Rename(binary+".new", binary)
	})
}

// export writes the files of a commit into a directory.
func export(commit, folder string) error {
	root, err := ModuleRoot()
	if err != nil {
		return err
	}
	var stderr bytes.Buffer
	git := exec.Command("git", "-C", root, "archive", "--format=zip", "-0", commit)
	git.Stderr = &stderr
	out, err := git.Output()
	if err != nil {
		return fmt.Errorf("the tests need a git clone that has the released commit %s (a shallow clone needs git fetch --unshallow): %w\n%s", commit, err, &stderr)
	}
	files, err := zip.NewReader(bytes.NewReader(out), int64(len(out)))
	if err != nil {
		return fmt.Errorf("reading the source of %s: %w", commit, err)
	}
	// CopyFS can't copy links from a zip file, and the binary needs none.
	files.File = slices.DeleteFunc(files.File, func(f *zip.File) bool { return f.Mode()&fs.ModeSymlink != 0 })
	return os.CopyFS(folder, files)
}

// locked calls write under a lock, so that no other test process writes the same binary at the same time.
func locked(binary string, write func() error) error {
	if err := os.MkdirAll(filepath.Dir(binary), 0o755); err != nil {
		return fmt.Errorf("creating a folder for the program: %w", err)
	}
	lock, err := os.Create(binary + ".lock")
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("locking %s: %w", lock.Name(), err)
	}
	return write()
}

func build(source, binary string, flags ...string) error {
	args := append([]string{"build", "-trimpath", "-ldflags", "-s -w", "-o", binary}, flags...)
	cmd := exec.Command("go", append(args, "./cmd/floeberg")...)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("building the program: %w\n%s", err, out)
	}
	return nil
}

// ModuleRoot returns the directory of this module's go.mod.
func ModuleRoot() (string, error) {
	out, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("finding the module with go env: %w", err)
	}
	mod := strings.TrimSpace(string(out))
	if mod == "" || mod == os.DevNull {
		return "", errors.New("not inside a module: run the tests from a checkout")
	}
	return filepath.Dir(mod), nil
}
