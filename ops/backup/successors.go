package backup

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// successorsOf returns the prefix that holds one object for each successor of a cluster. A successor is a cluster that has replaced the
// original after a restore or a recovery. These objects are kept apart from the original's backups, because operators may delete the whole
// prefix that holds those backups.
func successorsOf(root, clusterID string) string {
	return storepath.Join(root, "successors", clusterID)
}

// Successors returns the ids of the clusters that have superseded a cluster.
func Successors(ctx context.Context, store Store, root, clusterID string) (ids []string, _ error) {
	for object, err := range store.List(ctx, successorsOf(root, clusterID)) {
		if err != nil {
			return nil, err
		}
		if id := path.Base(object.Location); uuid.Validate(id) == nil { // not a temporary file
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// Supersede records a successor for the given clusters, and for every cluster from which those clusters were restored or recovered.
// It is idempotent.
func Supersede(ctx context.Context, store Store, root, successor string, clusters []string) error {
	done := map[string]bool{"": true, successor: true}
	for queue := slices.Clone(clusters); len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		if done[id] {
			continue
		}
		done[id] = true
		err := store.Put(ctx, storepath.Join(successorsOf(root, id), successor), []byte("\n"))
		if err != nil && !errors.Is(err, storage.ErrExists) {
			return err
		}
		repository, err := Open(Options{Store: store, Root: root, ClusterID: id})
		if err != nil {
			return err
		}
		listing, err := repository.List(ctx)
		if err != nil {
			return err
		}
		for _, m := range listing.Snapshots {
			queue = append(append(queue, m.RestoredFrom), m.Predecessors...)
		}
	}
	return nil
}
