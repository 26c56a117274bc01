package local

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"

	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/internal/storage"
)

// RemoveEmptyFolders implements storage.Store.RemoveEmptyFolders for this backend.
func (s *Backend) RemoveEmptyFolders(ctx context.Context, location string, unused func() bool) error {
	removal := &folderRemoval{store: s, marker: path.Join(s.relativePath(location), storage.KeepMarker), unused: unused}
	if err := removal.remove(ctx, location); !errors.Is(err, errKept) {
		return err
	}
	return nil
}

// errKept ends a folderRemoval because a table needs the folders.
var errKept = errors.New("the directories are in use")

// folderRemoval removes the empty folders of one location.
type folderRemoval struct {
	store  *Backend
	marker string // relative to the root
	unused func() bool
}

// remove removes the empty folders below a location, and then the location if it is empty.
func (r *folderRemoval) remove(ctx context.Context, location string) error {
	entries, err := inRoot(ctx, r.store, location, 0, readFolder)
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	}
	for _, entry := range entries {
		if err == nil && entry.IsDir() {
			err = r.remove(ctx, location+"/"+entry.Name())
		}
	}
	if err != nil {
		return err
	}
	if !r.unused() {
		return errKept
	}
	kept, err := inFolder(ctx, r.store, location, 0, r.removeOne)
	if kept {
		return errKept
	}
	return err
}

// removeOne removes the named directory if the directory is empty. It reports whether r.marker exists. If the marker exists, all directories
// must be kept.
func (r *folderRemoval) removeOne(root rootFolder, name string, _ *storage.Budget) (marked bool, _ error) {
	if r.isMarked(root) {
		return true, nil
	}
	parent, err := root.folder(path.Dir(name))
	if err == nil {
		err = errors.Join(parent.removeFolder(path.Base(name)), parent.Close())
	}
	switch {
	case errors.Is(err, fs.ErrExist), errors.Is(err, fs.ErrNotExist), errors.Is(err, unix.ENOTDIR), errors.Is(err, unix.EBUSY):
		return false, nil // It is not empty, gone, a link or a mount point.
	case err != nil || !r.isMarked(root):
		return false, err
	}
	// The marker appeared during the removal. Create the directory again, because the marker's creator may rely on it.
	f, err := r.store.openFolder(root, name)
	if err != nil {
		return true, err
	}
	return true, f.Close()
}

func (r *folderRemoval) isMarked(root rootFolder) bool {
	f, err := root.folder(r.marker)
	if err == nil {
		f.Close()
	}
	return err == nil
}

// removalRetries limits the attempts of despiteRemoval. A purge removes nested directories one by one, and each removal can make
// one attempt fail. The limit exceeds the number of directories that one purge can remove from a path.
const removalRetries = 16

// despiteRemoval runs step, which creates a file or directory. It retries if a concurrent purge has removed an empty directory on the path.
func despiteRemoval(step func() error) (err error) {
	for range removalRetries {
		if err = step(); !errors.Is(err, os.ErrNotExist) {
			break
		}
	}
	return err
}
