package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RegisterPreview describes the table that a registration would create.
type RegisterPreview struct {
	// Metadata is the document in pieces.
	Metadata [][]byte
	Folders  folders.Folders
	Outside  *OutsideFiles
	// LaterCommit is a newer metadata file of the table, or "" (see metadata.Files.LaterCommit). It is set only if the request has FindLater.
	LaterCommit string
	Index       uint64
}

// PreviewRegister is a request to check a registration without making it.
type PreviewRegister struct {
	RegisterTable
	Permissions Permissions
	Walk        WalkOutside
	// FindLater asks for RegisterPreview.LaterCommit. This requires a listing of the folder that contains the metadata file.
	FindLater bool
}

// PreviewRegister makes the checks of RegisterTable in a plan that is never proposed. The namespace need not exist.
func (c *Catalog) PreviewRegister(ctx context.Context, read ledger.Read, warehouse string, req PreviewRegister) (*RegisterPreview, error) {
	if err := CheckIdentifier(req.Identifier); err != nil {
		return nil, err
	}
	v, wh, err := c.view(ctx, read, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := wh.requireWritable(v); err != nil {
		return nil, err
	}
	p := c.trial(v, wh).as(req.Permissions)
	p.restored = map[string]*state.Namespace{string(state.NamespaceKey(wh.Name, req.Namespace)): {Path: req.Namespace}}
	r := c.newRegistration(req.RegisterTable, nil)
	defer r.end(ctx)
	planned, err := r.check(ctx, p)
	if err != nil {
		return nil, err
	}
	if err := orDenied(req.Permissions).RequireSource(planned.record.Source); err != nil {
		return nil, err
	}
	t := r.table
	if planned.kept {
		if t, err = c.cache.Table(v, planned.record.Id, planned.old.revision); err != nil {
			return nil, err
		}
	}
	out := &RegisterPreview{Metadata: t.Pieces(false), Index: v.Index}
	if req.FindLater {
		if out.LaterCommit, err = p.core.files.LaterCommit(ctx, v, wh.Name, planned.record); err != nil {
			return nil, err
		}
	}
	// If the table replaces another one, look up the directories under the id of the replaced table, because the state still stores
	// them there.
	rec := &state.Table{Id: planned.record.Id, Location: planned.record.Location, Folders: planned.record.Folders}
	if planned.old != nil {
		rec.Id = planned.old.record.Id
	}
	if out.Folders, err = p.folders.Of(rec, t.Paths()); err != nil {
		return nil, err
	}
	tally := p.foldersOf(req.Identifier, rec).Tally(out.Folders)
	out.Outside, err = p.searchOutside(ctx, t, out.Folders, tally, req.Walk, tally.MayRead)
	return out, err
}
