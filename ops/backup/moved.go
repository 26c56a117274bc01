package backup

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// movedMark returns the location of the marker that SetMoved writes. The marker is stored in the same directory as the records of the
// cluster's successors. Older versions ignore the marker there.
func movedMark(root, clusterID string) string {
	return storepath.Join(successorsOf(root, clusterID), "moved")
}

// SetMoved records whether a cluster writes its backups to another store than this one.
func SetMoved(ctx context.Context, store Store, root, clusterID string, moved bool) error {
	if was, err := HasMoved(ctx, store, root, clusterID); err != nil || was == moved {
		return err
	}
	if !moved {
		return store.DeleteMany(ctx, []string{movedMark(root, clusterID)})
	}
	if err := store.Put(ctx, movedMark(root, clusterID), []byte("\n")); !errors.Is(err, storage.ErrExists) {
		return err
	}
	return nil
}

// HasMoved reports whether a cluster has switched from this backup store to another. If so, the backups in this store lack later commits.
func HasMoved(ctx context.Context, store Store, root, clusterID string) (bool, error) {
	_, err := store.Get(ctx, movedMark(root, clusterID), 16)
	if errors.Is(err, storage.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}
