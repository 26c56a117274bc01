package management

import (
	"cmp"
	"context"
	"net/http"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/ops/backup/record"
)

// Backups manages the snapshots in the snapshot store.
type Backups interface {
	// List returns all snapshots.
	List(ctx context.Context) (*backup.Listing, error)
	// Find returns a snapshot by its ID, or the newest for backup.NewestID.
	Find(ctx context.Context, id string) (*backup.Manifest, error)
	// Create makes the leader create a snapshot.
	Create(ctx context.Context, key string) (*backup.Operation, error)
	// Verify makes this node restore a snapshot into a temporary state.
	Verify(ctx context.Context, id, key string) (*backup.Operation, error)
	// Operation returns the progress of an operation.
	Operation(ctx context.Context, id string) (*backup.Operation, error)
	// Operations returns the operations that the nodes remember, the latest first.
	Operations(ctx context.Context) []backup.Operation
}

// Backup is a snapshot in the snapshot store.
type Backup = record.Manifest

// DamagedBackup is a snapshot that can't be restored.
type DamagedBackup struct {
	ID      string `json:"id"`
	Problem string `json:"problem"`
}

// BackupList is a page of snapshots.
type BackupList struct {
	Backups       []*Backup       `json:"backups"`
	Damaged       []DamagedBackup `json:"damaged" doc:"Backups that can't be restored. Only on the first page."`
	NextPageToken string          `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// BackupOperation is a long operation on a snapshot.
type BackupOperation = record.Operation

// BackupOperations has the operations that the nodes remember, the latest first.
type BackupOperations struct {
	Operations []BackupOperation `json:"operations"`
}

// defaultBackups is the default page size.
const defaultBackups = 1000

// requireStore returns the handler, or without a snapshot store one that says so.
func requireStore(exists bool, handle serve.Handler) serve.Handler {
	if exists {
		return handle
	}
	return func(context.Context, *serve.Call) (*serve.Reply, error) { return nil, backup.ErrNoStore }
}

func (a *api) listBackups(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Backups.List(ctx)
	if err != nil {
		return nil, err
	}
	body := BackupList{Backups: []*Backup{}, Damaged: []DamagedBackup{}}
	rest := list.Snapshots
	if p.Token == "" {
		for _, d := range list.Damaged {
			body.Damaged = append(body.Damaged, DamagedBackup{ID: d.ID, Problem: d.Err.Error()})
		}
	} else if rest, err = backupsAfter(rest, p.Token); err != nil {
		return nil, err
	}
	size := p.Size
	if size == 0 {
		size = defaultBackups
	}
	if len(rest) > size {
		rest = rest[:size]
		body.NextPageToken = rest[size-1].ID
	}
	body.Backups = append(body.Backups, rest...)
	return serve.JSON(0, body)
}

// backupsAfter returns the snapshots after one in a listing.
func backupsAfter(list []*Backup, id string) ([]*Backup, error) {
	for i, m := range list {
		if m.ID == id {
			return list[i+1:], nil
		}
	}
	return nil, serve.BadRequest("Invalid query: the backup that page_token refers to was deleted; list from the start")
}

func (a *api) showBackup(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return jsonReply(a.Backups.Find(ctx, c.Param("backup")))
}

func (a *api) createBackup(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	op, err := a.Backups.Create(ctx, c.Change().Key)
	return operationReply(c, op, err)
}

func (a *api) verifyBackup(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	op, err := a.Backups.Verify(ctx, c.Param("backup"), c.Change().Key)
	return operationReply(c, op, err)
}

func (a *api) showBackupWork(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return jsonReply(a.Backups.Operation(ctx, c.Param("operation")))
}

func (a *api) listBackupWork(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	return serve.JSON(0, BackupOperations{a.Backups.Operations(ctx)})
}

// operationReply answers the start of a long operation with its progress, for the client to
// poll.
func operationReply(c *serve.Call, op *backup.Operation, err error) (*serve.Reply, error) {
	reply, err := jsonReply(op, err)
	if err == nil {
		reply.Status = http.StatusAccepted
		// A new backup has no id yet, so the record has that of the operation.
		object := &c.Target().Object
		object.Name, object.ID = cmp.Or(op.Backup, object.Name), op.ID
	}
	return reply, err
}
