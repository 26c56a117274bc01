package app

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/ops/backup"
)

const (
	// successorInterval is the longest time between two checks for a successor, which is a cluster that has replaced this one. successorTimeout
	// limits the requests to one backup store.
	successorInterval, successorTimeout = time.Minute, 10 * time.Second
	// successorStartWait is how long the first check can delay a node's start.
	successorStartWait = 2 * time.Second
	clusterIDPoll      = 100 * time.Millisecond
)

// watchSuccessors stops this cluster if the backup store names a successor. A successor is a restored or recovered cluster that has replaced
// this one. The node's start waits briefly for the first check. Background tasks wait until a check has succeeded, because tasks delete files.
func (a *services) watchSuccessors(ctx context.Context) error {
	if a.backups == nil {
		return nil
	}
	a.successorsChecked = make(chan struct{})
	checked := sync.OnceFunc(func() { close(a.successorsChecked) })
	a.cleanup.background("checking for a successor", a.logger, func(ctx context.Context) {
		retries := backoff.Pauses{First: time.Second, Longest: successorInterval}
		for pause := time.Duration(0); backoff.Sleep(ctx, pause); {
			if a.node.ClusterID() == "" {
				pause = clusterIDPoll
			} else if err := a.checkSuccessors(ctx); err == nil {
				checked()
				pause = min(successorInterval, a.config.SnapshotUploadInterval)
			} else if ctx.Err() == nil {
				a.logger.WarnContext(ctx, "checking the backup store for a successor failed; after a start, purges and maintenance wait for that", "error", err)
				pause = retries.Next()
			}
		}
	})
	if a.node.ClusterID() != "" {
		select {
		case <-a.successorsChecked:
		case <-time.After(successorStartWait):
		case <-ctx.Done():
		}
	}
	return nil
}

func (a *services) checkSuccessors(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	ids, err := backup.Successors(ctx, a.backups.Place.Store, a.backups.Place.Root, a.node.ClusterID())
	for _, id := range ids {
		a.node.SupersededBy(id)
	}
	return err
}

// supersede marks this cluster as the successor of the clusters from which it was restored or recovered. It writes the marks to
// those clusters' backup stores.
func (a *services) supersede(ctx context.Context) error {
	v, err := a.node.View(ctx, cluster.Linearizable, 0)
	if err != nil {
		return err
	}
	own, _, errOwn := v.Cluster()
	last, _, _, err := v.Restore()
	v.Close()
	if err = cmp.Or(err, errOwn); err != nil {
		return err
	}
	if len(last.GetChecksum()) > 0 { // it has replaced the state
		err = a.supersedeIn(ctx, last.GetStore(), last.GetClusterId())
	}
	if a.backups != nil {
		err = errors.Join(err, a.supersedeIn(ctx, "", own.GetPredecessors()...))
	}
	return err
}

func (a *services) supersedeIn(ctx context.Context, store string, clusters ...string) error {
	ctx, cancel := context.WithTimeout(ctx, successorTimeout)
	defer cancel()
	place, err := a.openBackups(ctx, store)
	if err != nil {
		return err
	}
	err = backup.Supersede(ctx, place.Store, place.Root, a.node.ClusterID(), clusters)
	if place.Close != nil {
		err = errors.Join(err, place.Close())
	}
	return err
}

// recordMove marks the old backup store as moved, so that a restore with an outdated recovery file does not use that store. It
// clears that mark in the new store, because the cluster may be returning to a store that it used before.
func (a *App) recordMove(ctx context.Context, from, to *services) {
	for _, s := range []*services{to, from} {
		if s.config.SnapshotStore == "" || to.config.SnapshotStore == "" {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, successorTimeout)
		place, err := s.openBackups(ctx, s.config.SnapshotStore)
		if err == nil {
			sameStore := place.Root == to.backups.Place.Root && s.config.S3.Endpoint == to.config.S3.Endpoint
			err = errors.Join(backup.SetMoved(ctx, place.Store, place.Root, a.node.ClusterID(), !sameStore), place.Close())
		}
		cancel()
		if err != nil {
			a.logger.WarnContext(ctx, "failed to record the change of the backup store; renew the recovery file", "store", s.config.SnapshotStore, "error", err)
		}
	}
}
