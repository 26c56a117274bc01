//go:build faults

package storage_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/test/helpers/disk"
)

// A Put that fails leaves no part of a file, so the same object can be written later. It does not remove the file of
// another writer either.
func TestFailedPutLeavesNothing(t *testing.T) {
	dir := t.TempDir()
	d := disk.Start(t, filepath.Join(dir, "disk"), filepath.Join(dir, "contents"))
	root := "file://" + d.Dir
	for name, cfg := range map[string]storage.Config{"whole": {}, "in-place": {InPlace: true}} {
		store := open(t, root, cfg)
		folder := root + "/" + name
		mustPut(t, store, folder+"/first", []byte("1"))
		for _, faults := range []disk.Faults{{SyncFails: true}, {Full: true}} {
			d.Set(faults)
			if err := store.Put(t.Context(), folder+"/second", []byte("2")); !errors.Is(err, storage.ErrUnavailable) {
				t.Errorf("%s: Put with %+v: %v, want ErrUnavailable", name, faults, err)
			}
			if err := store.Put(t.Context(), folder+"/first", []byte("2")); err == nil {
				t.Errorf("%s: a file was replaced with %+v", name, faults)
			}
			d.Set(disk.Faults{})
			if entries, err := os.ReadDir(filepath.Join(d.Dir, name)); err != nil || len(entries) != 1 {
				t.Errorf("%s: after %+v the folder holds %v, %v", name, faults, entries, err)
			}
		}
		mustPut(t, store, folder+"/second", []byte("2"))
	}
}
