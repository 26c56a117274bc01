package backups

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/restore"
)

// Reader reads snapshots without a node.
type Reader struct {
	place      *restore.Place
	repository *backup.Repository
	// clusters lists the ids of the clusters that have snapshots in the repository.
	clusters []string
}

// OpenReader opens the snapshot store that c names. clusterID selects the snapshots of one cluster, or of all clusters if it is "".
func OpenReader(ctx context.Context, c *config.Config, clusterID string) (_ *Reader, err error) {
	keys, err := ReadKeys(c.SnapshotKey)
	if err != nil {
		return nil, err
	}
	place, err := OpenExisting(c.SnapshotStore, keys, c.Storage())
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, place.Close())
		}
	}()
	ids := []string{clusterID}
	if clusterID == "" {
		if ids, err = backup.Clusters(ctx, place.Store, place.Root); err != nil {
			return nil, err
		}
		if len(ids) == 0 {
			return nil, fmt.Errorf("%w: there is none in %s", backup.ErrNoSnapshot, place.Root)
		}
	}
	repository, err := backup.Open(backup.Options{Store: place.Store, Root: place.Root, ClusterID: ids[0], Others: ids[1:], Keys: keys, FullSpeed: true})
	if err != nil {
		return nil, err
	}
	return &Reader{place, repository, ids}, nil
}

// Close closes the store.
func (r *Reader) Close() { _ = r.place.Close() } // nothing was written

// List returns all snapshots.
func (r *Reader) List(ctx context.Context) (*management.BackupList, error) {
	l, err := r.repository.ListAll(ctx)
	if err != nil {
		return nil, err
	}
	out := &management.BackupList{Backups: l.Snapshots}
	for _, d := range l.Damaged {
		out.Damaged = append(out.Damaged, management.DamagedBackup{ID: d.ID, Problem: d.Err.Error()})
	}
	return out, nil
}

// Show returns the manifest of the snapshot with the given id. If id is backup.NewestID, it returns the manifest of the newest snapshot.
func (r *Reader) Show(ctx context.Context, id string) (*management.Backup, error) {
	if id == backup.NewestID && len(r.clusters) > 1 {
		return nil, r.demandCluster(ctx)
	}
	return r.repository.Find(ctx, id)
}

// demandCluster returns an error that lists the clusters and asks the user to select one. The newest snapshot is not a safe
// default: it may come from a cluster that was restored only to inspect old data.
func (r *Reader) demandCluster(ctx context.Context) error {
	l, err := r.repository.ListAll(ctx)
	if err != nil {
		return err
	}
	var choices []string
	for _, id := range r.clusters {
		about := "only damaged backups"
		if i := slices.IndexFunc(l.Snapshots, func(m *backup.Manifest) bool { return m.ClusterID == id }); i >= 0 {
			about = l.Snapshots[i].Summary()
		}
		choices = append(choices, fmt.Sprintf("--cluster-id=%s (%s)", id, about))
	}
	return fmt.Errorf("%s has backups of %d clusters; name one: %s", r.place.Root, len(choices), strings.Join(choices, " or "))
}

// Verify restores a snapshot into a temporary directory and checks the checksum of the restored state.
func (r *Reader) Verify(ctx context.Context, id string, progress func(phase string, done, total int64)) (*management.BackupOperation, error) {
	m, err := r.Show(ctx, id)
	if err != nil {
		return nil, err
	}
	begun := time.Now().UTC()
	checksum, err := r.repository.Verify(ctx, m, os.TempDir(), func(phase backup.Phase, done, total int64) { progress(string(phase), done, total) })
	if err != nil {
		return nil, err
	}
	end := time.Now().UTC()
	return &management.BackupOperation{
		Kind: backup.KindVerify, Status: backup.StatusDone, Backup: m.ID, Phase: backup.PhaseRestoring, BytesDone: m.Bytes, BytesTotal: m.Bytes,
		StartedAt: begun, FinishedAt: &end, Manifest: m, StateChecksum: checksum,
	}, nil
}
