package operate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// RunBackupWork starts an operation on the backup store and waits for its end. It survives
// broken connections, and returns the operation's own error.
func RunBackupWork(ctx context.Context, r *cli.Remote, path string, progress func(phase string, done, total int64)) (*management.BackupOperation, error) {
	var op management.BackupOperation
	if err := r.Post(ctx, path, nil, &op); err != nil {
		return nil, err
	}
	heard := time.Now()
	for op.FinishedAt == nil {
		progress(string(op.Phase), op.BytesDone, op.BytesTotal)
		select {
		case <-time.After(cli.PollInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		var next management.BackupOperation
		err := r.Get(ctx, backupWorkPath+"/"+client.Segment(op.ID), nil, &next)
		switch {
		case err == nil:
			op, heard = next, time.Now()
		case client.IsNotFound(err):
			return nil, fmt.Errorf("%w; list the backups with \"floeberg backup list\"", err)
		case time.Since(heard) > cli.PollTimeout:
			return nil, fmt.Errorf("node %s no longer reports on its operation; list the backups with \"floeberg backup list\": %w", op.Node, err)
		}
	}
	if op.Error != nil {
		return nil, errors.New(*op.Error)
	}
	return &op, nil
}

// remoteBackups reads the backups in a running cluster's store.
type remoteBackups struct{ *cli.Remote }

// List implements backupReader.
func (r *remoteBackups) List(ctx context.Context) (*management.BackupList, error) {
	var all management.BackupList
	next := func(page *management.BackupList) string { return page.NextPageToken }
	for page, err := range client.Pages(ctx, r.Client, cli.BackupsPath, nil, next) {
		if err != nil {
			return nil, err
		}
		all.Backups = append(all.Backups, page.Backups...)
		all.Damaged = append(all.Damaged, page.Damaged...)
	}
	return &all, nil
}

// Show implements backupReader.
func (r *remoteBackups) Show(ctx context.Context, id string) (*management.Backup, error) {
	var m management.Backup
	if err := r.Get(ctx, cli.BackupsPath+"/"+client.Segment(id), nil, &m); err != nil {
		return nil, err
	}
	return &m, nil
}

// Verify implements backupReader.
func (r *remoteBackups) Verify(ctx context.Context, id string, progress func(phase string, done, total int64)) (*management.BackupOperation, error) {
	return RunBackupWork(ctx, r.Remote, cli.BackupsPath+"/"+client.Segment(id)+"/verify", progress)
}
