package rest

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// commitTransaction requires for each table the same rights as a commit of that table
// alone.
func (a *api) commitTransaction(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	changes, err := serve.Parsed(c, wire.ParseTransaction)
	if err != nil {
		return nil, err
	}
	reqs := make([]catalog.CommitTable, len(changes))
	for i, change := range changes {
		if reqs[i], err = tableChange(ctx, change); err != nil {
			return nil, err
		}
		if err := authorizeChange(ctx, c, reqs[i]); err != nil {
			return nil, err
		}
	}
	rebase, err := rebaseChoice(c.Request.Header)
	if err != nil {
		return nil, err
	}
	if len(reqs) == 1 { // it may be an append
		reqs[0].Rebase = rebase
		reqs[0].Body = fmt.Appendf(nil, `{"requirements":%s,"updates":%s}`, changes[0].Requirements, changes[0].Updates)
	}
	if len(reqs) == 0 {
		// An empty transaction changes nothing, but the warehouse may be hidden.
		if err := c.Authorize(ctx, authz.ActionGetConfig, onWarehouse(c)); err != nil {
			return nil, err
		}
	}
	return serve.NoContent(a.Catalog.CommitTransaction(ctx, c.Change(), c.Warehouse, reqs))
}

func tableChange(ctx context.Context, change wire.TableChange) (catalog.CommitTable, error) {
	req := catalog.CommitTable{Identifier: catalog.Identifier{Namespace: change.Namespace, Name: change.Name}}
	err := catalog.CheckIdentifier(req.Identifier)
	if err != nil {
		return req, err
	}
	if req.Requirements, err = iceberg.ParseRequirements(change.Requirements); err != nil {
		return req, err
	}
	if req.Updates, err = iceberg.ParseUpdates(ctx, change.Updates); err != nil {
		return req, err
	}
	if iceberg.IsCreate(req.Requirements) {
		err = serve.NewName("table name", req.Name)
	}
	return req, err
}

// parseRename reads the body of a rename. It rejects malformed identifiers before they are
// used in an authorization.
func parseRename(c *serve.Call) (from, to catalog.Identifier, err error) {
	req, err := serve.Parsed(c, wire.ParseRename)
	if err != nil {
		return from, to, err
	}
	from = catalog.Identifier{Namespace: req.Source.Namespace, Name: req.Source.Name}
	to = catalog.Identifier{Namespace: req.Destination.Namespace, Name: req.Destination.Name}
	if err := catalog.CheckIdentifier(from); err != nil {
		return from, to, err
	}
	return from, to, catalog.CheckIdentifier(to)
}

func authorizeChange(ctx context.Context, c *serve.Call, req catalog.CommitTable) error {
	if err := c.Authorize(ctx, authz.ActionCommitTable, tableResource(c, req.Identifier)); err != nil {
		return err
	}
	if !iceberg.IsCreate(req.Requirements) {
		return nil
	}
	return authorizeCreate(ctx, c, req.Identifier)
}

// authorizeCreate checks the right to create a table with this name.
func authorizeCreate(ctx context.Context, c *serve.Call, id catalog.Identifier) error {
	if err := c.Authorize(ctx, authz.ActionCreateTable, namespaceResource(c, id.Namespace)); err != nil {
		return err
	}
	return c.AuthorizeName(ctx, tableResource(c, id))
}

// renameTable authorizes the request itself, because the tables are in the body: it
// needs the right to rename the source and to create the destination.
func (a *api) renameTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	from, to, err := parseRename(c)
	if err != nil {
		return nil, err
	}
	if err := c.Authorize(ctx, authz.ActionRenameTable, tableResource(c, from)); err != nil {
		return nil, err
	}
	if err := authorizeCreate(ctx, c, to); err != nil {
		return nil, err
	}
	if err := c.AuthorizeMove(ctx, tableResource(c, from), tableResource(c, to)); err != nil {
		return nil, err
	}
	if err := serve.NewName("table name", to.Name); err != nil {
		return nil, err
	}
	return serve.NoContent(a.Catalog.RenameTable(ctx, c.Change(), c.Warehouse, from, to))
}
