package storage_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
)

func TestOpenStoreBecomesReadOnly(t *testing.T) {
	t.Parallel()
	ctx, root, readOnly := t.Context(), "file://"+t.TempDir(), false
	store, err := provider.Open(root, storage.Config{ReadOnly: func() bool { return readOnly }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	file := root + "/a/file"
	if err := store.Put(ctx, file, []byte("rows")); err != nil {
		t.Fatal(err)
	}
	readOnly = true
	_, uploadErr := store.Upload(ctx, root+"/upload", strings.NewReader("rows"))
	for operation, err := range map[string]error{
		"Put":                store.Put(ctx, root+"/put", []byte("rows")),
		"Upload":             uploadErr,
		"Delete":             store.Delete(ctx, file),
		"DeleteMany":         store.DeleteMany(ctx, []string{file}),
		"EnsureFolder":       store.EnsureFolder(ctx, root+"/b"),
		"RemoveEmptyFolders": store.RemoveEmptyFolders(ctx, root+"/a", func() bool { return true }),
	} {
		if !errors.Is(err, storage.ErrDenied) {
			t.Errorf("%s: %v", operation, err)
		}
	}
	whole, getErr := store.Get(ctx, file, 4)
	part, rangeErr := store.ReadRange(ctx, file, 1, 2)
	if string(whole) != "rows" || string(part) != "ow" {
		t.Errorf("read %q and %q: %v, %v", whole, part, getErr, rangeErr)
	}
}
