package fsm

import (
	"os"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Watch runs and monitors a call that waits for the disk. The argument bytes is the amount of data that the call transfers or
// syncs. The argument timeout is extra time that this call may need even on a healthy disk.
type Watch func(bytes int64, timeout time.Duration, do func() error) error

// WatchedFS returns the operating system's file system for Options.FS. It passes calls such as Open, ReadAt, Write and Sync through w, which
// times each call separately. A flush or a restore may therefore take any amount of time, as long as no single call hangs. Pebble's own
// detection of slow disks is not enough: it checks only every two seconds, and does not report the end of a hang.
func WatchedFS(w Watch) vfs.FS { return &watchedFS{vfs.Default, w} }

type watchedFS struct {
	vfs.FS
	watch Watch
}

// removeTime is how long a healthy disk may need to free the blocks of large files.
const removeTime = 10 * time.Second

// watched runs a disk access through w, and returns the result of that access.
func watched[T any](w Watch, bytes int64, do func() (T, error)) (out T, err error) {
	err = w(bytes, 0, func() (err error) {
		out, err = do()
		return err
	})
	return out, err
}

func (f *watchedFS) open(open func() (vfs.File, error)) (vfs.File, error) {
	file, err := watched(f.watch, 0, open)
	if err != nil {
		return nil, err
	}
	return &watchedFile{File: file, watch: f.watch}, nil
}

// Create implements vfs.FS.
func (f *watchedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return f.open(func() (vfs.File, error) { return f.FS.Create(name, category) })
}

// Open implements vfs.FS.
func (f *watchedFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return f.open(func() (vfs.File, error) { return f.FS.Open(name, opts...) })
}

// OpenDir implements vfs.FS.
func (f *watchedFS) OpenDir(name string) (vfs.File, error) {
	return f.open(func() (vfs.File, error) { return f.FS.OpenDir(name) })
}

// Link implements vfs.FS.
func (f *watchedFS) Link(from, to string) error {
	return f.watch(0, 0, func() error { return f.FS.Link(from, to) })
}

// Rename implements vfs.FS.
func (f *watchedFS) Rename(from, to string) error {
	return f.watch(0, 0, func() error { return f.FS.Rename(from, to) })
}

// MkdirAll implements vfs.FS.
func (f *watchedFS) MkdirAll(dir string, perm os.FileMode) error {
	return f.watch(0, 0, func() error { return f.FS.MkdirAll(dir, perm) })
}

// Remove implements vfs.FS.
func (f *watchedFS) Remove(name string) error {
	return f.watch(0, removeTime, func() error { return f.FS.Remove(name) })
}

// Unwrap implements vfs.FS.
func (f *watchedFS) Unwrap() vfs.FS { return f.FS }

type watchedFile struct {
	vfs.File
	watch Watch
	// unsynced is how many bytes the next sync may have to write.
	unsynced atomic.Int64
}

// ReadAt implements vfs.File.
func (f *watchedFile) ReadAt(p []byte, at int64) (int, error) {
	return watched(f.watch, int64(len(p)), func() (int, error) { return f.File.ReadAt(p, at) })
}

// Write implements vfs.File.
func (f *watchedFile) Write(p []byte) (int, error) {
	f.unsynced.Add(int64(len(p)))
	return watched(f.watch, int64(len(p)), func() (int, error) { return f.File.Write(p) })
}

// Preallocate implements vfs.File.
func (f *watchedFile) Preallocate(at, length int64) error {
	return f.watch(0, 0, func() error { return f.File.Preallocate(at, length) })
}

// Sync implements vfs.File.
func (f *watchedFile) Sync() error {
	return f.watch(f.unsynced.Swap(0), 0, f.File.Sync)
}

// SyncData implements vfs.File.
func (f *watchedFile) SyncData() error {
	return f.watch(f.unsynced.Swap(0), 0, f.File.SyncData)
}

// SyncTo implements vfs.File. Pebble calls it after every 512 KB, so a file's final sync has little left to write.
func (f *watchedFile) SyncTo(length int64) (fullSync bool, err error) {
	return watched(f.watch, f.unsynced.Swap(0), func() (bool, error) { return f.File.SyncTo(length) })
}
