package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// name marks the mounts of this package in /proc/self/mounts.
const name = "floeberg-test-disk"

// Disk is a mounted file system that can fail.
type Disk struct {
	// Dir is the mount point.
	Dir string

	state  state
	server *fuse.Server
}

// Start mounts a disk at dir until the test ends. The argument contents is the directory that stores the disk's files. This directory must be on a
// working disk. The test fails if mounting is not possible. Processes that use the disk must end before the test does.
func Start(t testing.TB, dir, contents string) *Disk {
	t.Helper()
	d, err := mount(dir, contents)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.close(); err != nil {
			t.Errorf("unmounting the disk: %v", err)
		}
	})
	return d
}

func mount(dir, contents string) (*Disk, error) {
	if err := errors.Join(reap(), os.MkdirAll(dir, 0o700), os.MkdirAll(contents, 0o700)); err != nil {
		return nil, err
	}
	root, err := fs.NewLoopbackRoot(contents)
	if err != nil {
		return nil, fmt.Errorf("opening %s: %w", contents, err)
	}
	d := &Disk{Dir: dir}
	second := time.Second
	// Keep other goroutines from starting processes during fs.Mount, which briefly opens a file of the disk without O_CLOEXEC. A new process
	// would inherit the file and keep the disk busy.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	d.server, err = fs.Mount(dir, &node{root.(*fs.LoopbackNode), &d.state}, &fs.Options{
		// The kernel may cache entries and attributes, because only this process changes the contents.
		EntryTimeout: &second, AttrTimeout: &second,
		MountOptions: fuse.MountOptions{
			Name: name, FsName: name,
			// fusermount may not be installed.
			DirectMountStrict: true,
		},
	})
	if err != nil {
		return nil, fmt.Errorf("mounting a disk at %s (needs root and /dev/fuse): %w", dir, err)
	}
	return d, nil
}

// Set replaces the faults of the disk.
func (d *Disk) Set(f Faults) { d.state.set(f) }

// Met returns how many requests have failed or hung so far.
func (d *Disk) Met() int {
	d.state.mu.Lock()
	defer d.state.mu.Unlock()
	return d.state.met
}

// releaseTimeout is how long a disk may stay busy after its test ends. Tools that look at all mounts, such as df, briefly keep the disk busy.
const releaseTimeout = 10 * time.Second

func (d *Disk) close() error {
	d.Set(Faults{})
	ctx, cancel := context.WithTimeout(context.Background(), releaseTimeout)
	defer cancel()
	err := await.Check(ctx, "the disk to be released", func(context.Context) error { return d.server.Unmount() })
	if err != nil {
		// A process still uses the disk. A lazy unmount frees the mount point now, and releases the mount when that process ends.
		return errors.Join(err, syscall.Unmount(d.Dir, syscall.MNT_DETACH))
	}
	return nil
}

// reap removes the stale mounts that killed test processes have left behind.
func reap() error {
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil {
		return err
	}
	var errs []error
	for line := range strings.Lines(string(mounts)) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != name {
			continue
		}
		if _, err := os.Stat(filepath.Join(words[1], ".")); errors.Is(err, syscall.ENOTCONN) {
			errs = append(errs, syscall.Unmount(words[1], syscall.MNT_DETACH))
		}
	}
	return errors.Join(errs...)
}
