package raftstore

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
)

// A snapshot that runs out of space releases its space at once.
func TestFailedSnapshotsAreRemoved(t *testing.T) {
	t.Parallel()
	// The limit of the file size applies to a whole process, so the test runs in a child.
	const env = "FLOEBERG_TEST_FILE_LIMIT"
	if os.Getenv(env) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), env+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("the process ended with %v:\n%s", err, out)
		}
		return
	}
	debug.SetGCPercent(-1) // the garbage collector would close forgotten files
	cases := map[string]struct {
		// create and write are the sizes that a file can reach during Create and after it.
		create, write uint64
		stateBytes    int
	}{
		"in Create":                 {0, 0, 0},
		"in Write":                  {10_000, 10_000, 20_000},
		"in Close, the state":       {10_000, 1_000, 2_000},
		"in Close, the description": {10_000, 10, 10},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			dir := withSnapshots(t, 10, 5)
			s, err := openIn(dir)
			if err != nil {
				t.Fatal(err)
			}
			limitFileSize(t, c.create)
			sink, err := s.snapshots.Create(1, 8, 3, raft.Configuration{}, 1, nil)
			if err == nil {
				limitFileSize(t, c.write)
				if _, err = sink.Write(make([]byte, c.stateBytes)); err != nil {
					_ = sink.Cancel() // as raft does
				} else {
					err = sink.Close()
				}
			}
			if !errors.Is(err, syscall.EFBIG) {
				t.Errorf("the snapshot ended with %v", err)
			}
			left, err := os.ReadDir(filepath.Join(dir, snapshotFolder))
			if err != nil || len(left) != 1 || !strings.HasPrefix(left[0].Name(), "3-5-") {
				t.Errorf("left are %v, %v; want only the earlier snapshot", left, err)
			}
			if open := openPartialFiles(t); len(open) > 0 {
				t.Errorf("open files keep their space: %v", open)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// limitFileSize makes writes beyond a size fail until the test ends.
func limitFileSize(t *testing.T, size uint64) {
	t.Helper()
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	set := func(size uint64) {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: size, Max: before.Max}); err != nil {
			t.Fatal(err)
		}
	}
	set(size)
	t.Cleanup(func() { set(before.Cur) })
}

// openPartialFiles returns the files of unfinished snapshots that this process has open, and that are not empty.
func openPartialFiles(t *testing.T) (paths []string) {
	t.Helper()
	links, err := filepath.Glob("/proc/self/fd/*")
	if err != nil || len(links) == 0 {
		t.Fatal(links, err)
	}
	for _, link := range links {
		path, err := os.Readlink(link)
		if err != nil || !strings.Contains(path, partialSuffix+"/"+stateFile) {
			continue
		}
		if info, err := os.Stat(link); err != nil || info.Size() > 0 {
			paths = append(paths, path)
		}
	}
	return paths
}
