//go:build faults

package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/process"
)

func TestFaults(t *testing.T) {
	dir := t.TempDir()
	d := Start(t, filepath.Join(dir, "disk"), filepath.Join(dir, "contents"))
	path := filepath.Join(d.Dir, "file")
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	write := func() error { _, err := file.WriteAt([]byte("data"), 0); return err }
	for _, c := range []struct {
		faults Faults
		what   string
		do     func() error
		want   error
	}{
		{Faults{}, "write", write, nil},
		{Faults{}, "sync", file.Sync, nil},
		{Faults{Full: true}, "write", write, syscall.ENOSPC},
		{Faults{Full: true}, "sync", file.Sync, nil},
		{Faults{Full: true}, "mkdir", func() error { return os.Mkdir(path+"d", 0o700) }, syscall.ENOSPC},
		{Faults{}, "extend", func() error { return file.Truncate(1 << 20) }, nil},
		{Faults{Full: true}, "overwrite the header", write, nil},
		{Faults{FullEvery: 2}, "write", write, nil},
		{Faults{FullEvery: 2}, "write and sync", func() error { return errors.Join(write(), file.Sync()) }, syscall.ENOSPC},
		{Faults{ReadOnly: true}, "write", write, syscall.EROFS},
		{Faults{ReadOnly: true}, "truncate", func() error { return file.Truncate(0) }, syscall.EROFS},
		{Faults{ReadOnly: true}, "remove", func() error { return os.Remove(path) }, syscall.EROFS},
		{Faults{ReadOnly: true}, "create", func() error { return os.WriteFile(path+"2", nil, 0o600) }, syscall.EROFS},
		{Faults{ReadOnly: true}, "open", func() error { return os.WriteFile(path, nil, 0o600) }, syscall.EROFS},
		{Faults{ReadOnly: true}, "read", func() error { _, err := os.ReadFile(path); return err }, nil},
		{Faults{SyncFails: true}, "write", write, nil},
		{Faults{SyncFails: true}, "sync", file.Sync, syscall.EIO},
		{Faults{}, "sync", file.Sync, nil},
	} {
		d.Set(c.faults)
		before := d.Met()
		if err := c.do(); !errors.Is(err, c.want) {
			t.Errorf("%s with %+v: %v, want %v", c.what, c.faults, err, c.want)
		}
		if counted := d.Met() - before; (counted > 0) != (c.want != nil) {
			t.Errorf("%s with %+v: the disk has counted %d failures", c.what, c.faults, counted)
		}
	}
	d.Set(Faults{Slow: 50 * time.Millisecond})
	began := time.Now()
	if err := errors.Join(write(), file.Sync()); err != nil || time.Since(began) < 100*time.Millisecond {
		t.Errorf("a slow disk took %s: %v", time.Since(began), err)
	}
	if err := file.Close(); err != nil {
		t.Error(err)
	}
}

func TestHangs(t *testing.T) {
	dir := t.TempDir()
	d := Start(t, filepath.Join(dir, "disk"), filepath.Join(dir, "contents"))
	if err := os.Mkdir(filepath.Join(d.Dir, "a"), 0o700); err != nil {
		t.Fatal(err)
	}
	// start starts a process that writes the file, and waits until the write hangs.
	start := func(file string) *exec.Cmd {
		before := d.Met()
		cmd := exec.Command("dd", "if=/dev/zero", "count=1", "of="+filepath.Join(d.Dir, file))
		if err := process.Start(cmd); err != nil {
			t.Fatal(err)
		}
		if err := await.Check(t.Context(), "a request that hangs", func(context.Context) error {
			if d.Met() == before {
				return errors.New("none yet")
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	d.Set(Faults{Hangs: true, Only: "a"})
	if err := os.WriteFile(filepath.Join(d.Dir, "ab"), []byte("data"), 0o600); err != nil {
		t.Errorf("writing beside the folder that hangs: %v", err)
	}
	killed := start("a/killed")
	if err := killed.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = killed.Wait() // it was killed
	patient := start("a/patient")
	d.Set(Faults{})
	if err := patient.Wait(); err != nil {
		t.Errorf("a write failed after the disk had returned: %v", err)
	}
	if files, err := os.ReadDir(filepath.Join(d.Dir, "a")); err != nil || len(files) != 1 {
		t.Errorf("files: %v, %v; want only that of the program that has waited", files, err)
	}
}

const child = "FLOEBERG_TEST_DISK_DATABASE"

// TestMain also runs as the child process of TestMapped. That test needs a second process: the process that serves a FUSE
// file system would deadlock on a page fault in one of that file system's files.
func TestMain(m *testing.M) {
	path := os.Getenv(child)
	if path == "" {
		os.Exit(m.Run())
	}
	if err := put(path, os.Args[1]); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// put writes to a bolt database and prints the previous value. Bolt writes with system calls, but reads through a memory mapping.
func put(path, value string) error {
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		return err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte("b"))
		if err != nil {
			return err
		}
		fmt.Printf("%s\n", b.Get([]byte("k")))
		return b.Put([]byte("k"), []byte(value))
	})
	return errors.Join(err, db.Close())
}

func TestMapped(t *testing.T) {
	dir := t.TempDir()
	d := Start(t, filepath.Join(dir, "disk"), filepath.Join(dir, "contents"))
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		faults Faults
		value  string
		fails  string
		before string
	}{
		{Faults{}, "first", "", ""},
		{Faults{Full: true}, "second", "no space left", "first"},
		{Faults{SyncFails: true}, "third", "input/output error", "first"},
		{Faults{}, "fourth", "", ""},
		{Faults{}, "fifth", "", "fourth"},
	} {
		d.Set(c.faults)
		cmd := exec.Command(self, c.value)
		cmd.Env = append(os.Environ(), child+"="+filepath.Join(d.Dir, "db"))
		out, err := cmd.CombinedOutput()
		if (err != nil) != (c.fails != "") || !strings.Contains(string(out), c.fails) || !strings.Contains(string(out), c.before) {
			t.Errorf("%s with %+v: %v: %s", c.value, c.faults, err, out)
		}
	}
}

// TestMountBesideStarts mounts disks while another goroutine starts processes. It checks that no process inherits an open file of a disk,
// because such a file would keep the disk busy.
func TestMountBesideStarts(t *testing.T) {
	dir := t.TempDir()
	var children []*exec.Cmd
	started := make(chan error, 1)
	go func() {
		for range 200 {
			cmd := exec.Command("sleep", "600")
			if err := process.Start(cmd); err != nil {
				started <- err
				return
			}
			children = append(children, cmd)
		}
		started <- nil
	}()
	for i := 0; i < 100 && len(started) == 0; i++ {
		Start(t, filepath.Join(dir, "disks", fmt.Sprint(i)), filepath.Join(dir, "contents"))
	}
	if err := <-started; err != nil {
		t.Error(err)
	}
	for _, cmd := range children {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", cmd.Process.Pid)) // the pattern is valid
		for _, file := range files {
			if path, err := os.Readlink(file); err == nil && strings.HasPrefix(path, filepath.Join(dir, "disks")) {
				t.Errorf("a program inherited %s", path)
			}
		}
		if err := cmd.Process.Kill(); err != nil {
			t.Error(err)
		}
		_ = cmd.Wait() // it was killed
	}
}
