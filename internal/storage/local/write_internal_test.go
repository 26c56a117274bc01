package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// publishByRename must never replace an existing file. The test calls publishByRename directly, because Put uses it only on file systems
// without hard links.
func TestClaimDoesNotReplace(t *testing.T) {
	t.Parallel()
	path := t.TempDir()
	store := &Backend{mask: fs.ModePerm, path: path}
	root, err := store.openRoot()
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	in := folder(root)
	content := func(name string) string {
		body, err := os.ReadFile(filepath.Join(path, name))
		if err != nil {
			t.Error(err)
		}
		return string(body)
	}
	for _, name := range []string{"one", "two"} {
		if err := store.writeSynced(in, name, [][]byte{[]byte(name)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := store.publishByRename(in, "one", "object"); err != nil {
		t.Fatal(err)
	}
	if err := store.publishByRename(in, "two", "object"); !errors.Is(err, fs.ErrExist) {
		t.Errorf("claim of a taken name: %v, want fs.ErrExist", err)
	}
	if got := content("object"); got != "one" {
		t.Errorf("the object holds %q", got)
	}
	// If the rename fails, the empty file that reserved the name is removed.
	if err := store.publishByRename(in, "missing", "other"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("claim without content: %v, want fs.ErrNotExist", err)
	}
	if _, err := os.Stat(filepath.Join(path, "other")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the claim is still there: %v", err)
	}
}
