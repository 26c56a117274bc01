package operate

import (
	"cmp"
	"context"
	"net/http"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/backup"
)

// Backups manages the snapshots in the snapshot store.
type Backups interface {
	// List returns all snapshots.
	List(ctx context.Context) (*backup.Listing, error)
	// Find returns a snapshot by its ID, or the newest for backup.NewestID.
	Find(ctx context.Context, id string) (*backup.Manifest, error)
	// Create makes the leader create a snapshot.
	Create(ctx context.Context, key string) (*backup.Operation, error)
	// Verify tests a snapshot by restoring it into a temporary state on this node.
	Verify(ctx context.Context, id, key string) (*backup.Operation, error)
	// Operation returns the progress of an operation.
	Operation(ctx context.Context, id string) (*backup.Operation, error)
	// Operations returns the operations that the nodes remember, the latest first.
	Operations(ctx context.Context) []backup.Operation
}

// defaultBackups is the default page size.
const defaultBackups = 1000

// requireStore returns handle if a snapshot store exists. Otherwise it returns a handler that fails with backup.ErrNoStore.
func requireStore[Request, Response any](exists bool, handle route.Handler[Request, Response]) route.Handler[Request, Response] {
	if exists {
		return handle
	}
	return func(context.Context, *serve.Call, route.Body[Request]) (*route.Reply[Response], error) {
		return nil, backup.ErrNoStore
	}
}

func (a *API) listBackups(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.BackupList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	list, err := a.Backups.List(ctx)
	if err != nil {
		return nil, err
	}
	body := management.BackupList{Backups: []*management.Backup{}, Damaged: []management.DamagedBackup{}}
	rest := list.Snapshots
	if p.Token == "" {
		for _, d := range list.Damaged {
			body.Damaged = append(body.Damaged, management.DamagedBackup{ID: d.ID, Problem: d.Err.Error()})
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
	return route.JSON(0, body)
}

// backupsAfter returns the part of list that follows the backup with the given id.
func backupsAfter(list []*management.Backup, id string) ([]*management.Backup, error) {
	for i, m := range list {
		if m.ID == id {
			return list[i+1:], nil
		}
	}
	return nil, serve.BadRequest("Invalid query: the backup that page_token refers to was deleted; list from the start")
}

func (a *API) showBackup(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Backup], error) {
	return route.JSONReply(a.Backups.Find(ctx, c.Param("backup")))
}

func (a *API) createBackup(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.BackupOperation], error) {
	op, err := a.Backups.Create(ctx, c.Change().Key)
	return operationReply(c, op, err)
}

func (a *API) verifyBackup(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.BackupOperation], error) {
	op, err := a.Backups.Verify(ctx, c.Param("backup"), c.Change().Key)
	return operationReply(c, op, err)
}

func (a *API) showBackupWork(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.BackupOperation], error) {
	return route.JSONReply(a.Backups.Operation(ctx, c.Param("operation")))
}

func (a *API) listBackupWork(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.BackupOperations], error) {
	return route.JSON(0, management.BackupOperations{Operations: a.Backups.Operations(ctx)})
}

// operationReply returns the response to a request that starts a long operation. The response contains the operation's progress, which the
// client then polls.
func operationReply(c *serve.Call, op *backup.Operation, err error) (*route.Reply[management.BackupOperation], error) {
	reply, err := route.JSONReply(op, err)
	if err == nil {
		reply.Status = http.StatusAccepted
		// A new backup has no id yet, so the audit record uses the operation's id.
		object := &c.Target().Object
		object.Name, object.ID = cmp.Or(op.Backup, object.Name), op.ID
	}
	return reply, err
}
