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

// RunBackupWork starts an operation on the backup store and waits for its end. It keeps polling after a broken connection. If
// the operation fails, RunBackupWork returns the operation's error.
func RunBackupWork(ctx context.Context, r *cli.Remote, start management.Operation[management.None, management.BackupOperation], progress func(phase string, done, total int64)) (*management.BackupOperation, error) {
	op, err := client.Call(ctx, r.Client, start)
	if err != nil {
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
		next, err := client.Call(ctx, r.Client, management.OpShowBackupOperation.At(op.ID))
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
	return op, nil
}

// remoteBackups reads the backups in a running cluster's store.
type remoteBackups struct{ *cli.Remote }

// List implements backupReader.
func (r *remoteBackups) List(ctx context.Context) (*management.BackupList, error) {
	var all management.BackupList
	for page, err := range client.List(ctx, r.Client, management.OpListBackups) {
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
	return client.Call(ctx, r.Client, management.OpShowBackup.At(id))
}

// Verify implements backupReader.
func (r *remoteBackups) Verify(ctx context.Context, id string, progress func(phase string, done, total int64)) (*management.BackupOperation, error) {
	return RunBackupWork(ctx, r.Remote, management.OpVerifyBackup.At(id), progress)
}
