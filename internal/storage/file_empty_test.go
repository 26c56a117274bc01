package storage_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

func always() bool { return true }

func TestWritesWhileEmptyFoldersAreRemoved(t *testing.T) {
	t.Parallel()
	store, root, path := openFolder(t)
	ctx := t.Context()
	for i := range 40 {
		location := fmt.Sprint(root, "/t", i)
		if err := store.EnsureFolder(ctx, location+"/metadata"); err != nil {
			t.Fatal(err)
		}
		removed := make(chan error)
		go func() { removed <- store.RemoveEmptyFolders(ctx, location, always) }()
		var err error
		if i%2 == 0 {
			err = store.Put(ctx, location+"/metadata/file", []byte("x"))
		} else {
			err = errors.Join(store.EnsureFolder(ctx, location+"/"+storage.KeepMarker), store.EnsureFolder(ctx, location+"/metadata"))
		}
		err = errors.Join(err, <-removed)
		if _, missing := os.Stat(fmt.Sprint(path, "/t", i, "/metadata")); err != nil || missing != nil {
			t.Fatalf("round %d: %v, %v", i, err, missing)
		}
	}
}

func TestRemovalOfEmptyFoldersFollowsNoLink(t *testing.T) {
	t.Parallel()
	store, root, path := openFolder(t)
	other := filepath.Join(path, "other", "data")
	if err := errors.Join(os.MkdirAll(other, 0o755), os.Mkdir(path+"/t", 0o755), os.Symlink("../other", path+"/t/link"), os.Symlink("other", path+"/u")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"/t", "/u", "/missing/t"} {
		if err := store.RemoveEmptyFolders(t.Context(), root+name, always); err != nil {
			t.Error(err)
		}
	}
	if err := store.RemoveEmptyFolders(t.Context(), root, always); !errors.Is(err, storepath.ErrInvalid) {
		t.Errorf("the root: %v", err)
	}
	if _, err := os.Stat(other); err != nil {
		t.Error(err)
	}
}
