package rest

import (
	"context"
	"fmt"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// commitTransaction commits to several tables atomically. For each table, it requires the same permissions as a commit to that table alone.
func (a *api) commitTransaction(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	changes, err := serve.Parsed(c, wire.ParseTransaction)
	if err != nil {
		return nil, err
	}
	reqs := make([]catalog.CommitTable, len(changes))
	for i, change := range changes {
		id := catalog.Identifier{Namespace: change.Namespace, Name: change.Name}
		if err := catalog.CheckIdentifier(id); err != nil {
			return nil, err
		}
		if err := c.Require(ctx, authz.OpUpdate.On(tableResource(c, id))); err != nil {
			return nil, err
		}
		if reqs[i], _, err = checkCommit(ctx, c, id, change.Requirements, change.Updates); err != nil {
			return nil, err
		}
	}
	rebase, err := rebaseChoice(c.Request.Header)
	if err != nil {
		return nil, err
	}
	if len(reqs) == 1 { // a single commit may be an append, which can be rebased
		reqs[0].Rebase = rebase
		reqs[0].Body = fmt.Appendf(nil, `{"requirements":%s,"updates":%s}`, changes[0].Requirements, changes[0].Updates)
	}
	if len(reqs) == 0 {
		if err := c.RequireNothing(ctx); err != nil {
			return nil, err
		}
	}
	return serve.NoContent(a.Catalog.CommitTransaction(ctx, c.Change(), c.Warehouse, reqs))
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

// rename returns the handler that renames a table or a view.
func (a *api) rename(resource entryResource) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		from, to, err := parseRename(c)
		if err != nil {
			return nil, err
		}
		change := authz.OpRename.Move(resource(c, from), resource(c, to))
		if err := requireNew(ctx, c, change); err != nil {
			return nil, err
		}
		if change.From.Kind == authz.KindView {
			return serve.NoContent(a.Catalog.RenameView(ctx, c.Change(), c.Warehouse, from, to))
		}
		return serve.NoContent(a.Catalog.RenameTable(ctx, c.Change(), c.Warehouse, from, to))
	}
}
