package datadir_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/datadir"
)

func putFiles(t *testing.T, dir, text string, names ...string) {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// wantFiles compares the files of a folder, except those that a reset writes.
func wantFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || name == "lock" || name == "no-bootstrap" {
			return err
		}
		raw, err := os.ReadFile(filepath.Join(dir, name))
		got[name] = string(raw)
		return err
	})
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

// The folders of two resets within one second.
const firstKept, secondKept = "before-reset-20260504T120000Z/", "before-reset-20260504T120001Z/"

func reset(t *testing.T, dir string, mayBootstrap bool) (kept string) {
	t.Helper()
	r, err := datadir.OpenReset(dir, "test")
	if err != nil {
		t.Fatal(err)
	}
	kept, err = r.Run(mayBootstrap, time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC))
	if err := errors.Join(err, r.Close()); err != nil {
		t.Fatal(err)
	}
	return kept
}

func TestResetDeletesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	staying := []string{"audit/audit.jsonl", "gossip.keyring", "admin.key", datadir.ProviderKeys, "warehouse/t/file", "lost+found/#12"}
	data := []string{"raft/raft.db", "state/CURRENT", "node-id", "format", "before-recovery-1/raft/raft.db"}
	want := map[string]string{}
	putFiles(t, dir, "stays", staying...)
	for _, name := range staying {
		want[name] = "stays"
	}
	for _, kept := range []string{firstKept, secondKept} {
		putFiles(t, dir, "damaged "+kept, data...)
		for _, name := range data {
			want[kept+name] = "damaged " + kept
		}
		if got := reset(t, dir, false); got != filepath.Join(dir, kept) || got != datadir.LastReset(dir) {
			t.Errorf("the data is kept in %q, want %s", got, kept)
		}
		if got := reset(t, dir, false); got != "" {
			t.Errorf("a reset without data made %s", got)
		}
		wantFiles(t, dir, want)
	}
}

func TestInterruptedReset(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		files []string
		want  map[string]string
	}{
		"after the log":     {[]string{"resetting/raft/a", "state/b"}, map[string]string{firstKept + "raft/a": "x", firstKept + "state/b": "x"}},
		"before the rename": {[]string{"resetting/raft/a"}, map[string]string{firstKept + "raft/a": "x"}},
		"and an older program has started": {
			[]string{"resetting/raft/a", "resetting/node-id", "raft/a", "node-id"},
			map[string]string{firstKept + "raft/a": "x", firstKept + "node-id": "x", secondKept + "raft/a": "x", secondKept + "node-id": "x"},
		},
	} {
		dir := t.TempDir()
		putFiles(t, dir, "x", append(tc.files, "lock")...)
		if _, err := datadir.Open(dir, "test"); err == nil || !strings.Contains(err.Error(), "floeberg cluster reset --data-dir "+dir) {
			t.Fatalf("%s: a node opens the folder: %v", name, err)
		}
		reset(t, dir, false)
		wantFiles(t, dir, tc.want)
	}
}

func TestResetRefuses(t *testing.T) {
	t.Parallel()
	home, newer := t.TempDir(), t.TempDir()
	putFiles(t, home, "x", "state/of-an-editor", "letter")
	putFiles(t, newer, "floeberg data 99\n", "format")
	for dir, want := range map[string]error{home: datadir.ErrNoDataFolder, filepath.Join(home, "typo"): datadir.ErrNoDataFolder, newer: datadir.ErrNewerFormat} {
		if _, err := datadir.OpenReset(dir, "test"); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", dir, err, want)
		}
	}
}

func TestNewVolumeIsADataFolder(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := errors.Join(os.Chmod(dir, 0o755), os.Mkdir(filepath.Join(dir, "lost+found"), 0)); err != nil {
		t.Fatal(err)
	}
	d, err := datadir.Open(dir, "test")
	if err != nil {
		t.Fatal(err)
	}
	if isNew, err := d.IsNew(); errors.Join(err, d.Close()) != nil || !isNew || !d.MayBootstrap() {
		t.Errorf("new: %v, %v", isNew, err)
	}
}
