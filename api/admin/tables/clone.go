package tables

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// cloneTimeout allows for tens of thousands of manifests, and is shorter than the timeout for writing a response.
const cloneTimeout = 4 * time.Minute

func sourceResource(source management.TableToClone) authz.Resource {
	return authz.Resource{Kind: authz.KindTable, Warehouse: source.Warehouse, Namespace: source.Namespace, Name: source.Name}
}

// clonedTable names the source and its clone for the audit log.
func clonedTable(c *serve.Call) []serve.Target {
	body := route.LenientBody[management.CloneTable](c)
	if body.Source.Name == "" {
		return nil
	}
	target := serve.Target{Object: c.AuditResource(sourceResource(body.Source)), To: new(c.AuditResource(tableNamed(c, body.Name)))}
	if body.DryRun {
		target.Mode = audit.DryRun
	}
	return []serve.Target{target}
}

func (a *API) cloneTable(ctx context.Context, c *serve.Call, payload route.Body[management.CloneTable]) (*route.Reply[management.None], error) {
	var body management.CloneTable
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	req, err := authorizedClone(ctx, c, body)
	if err != nil {
		return nil, err
	}
	if body.DryRun {
		return route.NoContent(a.Catalog.CheckClone(ctx, c.Permissions(), c.Param("warehouse"), req))
	}
	t, err := a.Catalog.CloneTable(ctx, c.Change(), c.Param("warehouse"), req)
	if err != nil {
		return nil, err
	}
	return route.NoContent(t.Index, nil)
}

// authorizedClone returns the request for a clone, if the caller may create the table and read the rows of its source.
func authorizedClone(ctx context.Context, c *serve.Call, body management.CloneTable) (req catalog.CloneTable, _ error) {
	source := sourceResource(body.Source)
	req = catalog.CloneTable{
		Identifier:      catalog.Identifier{Namespace: c.Namespace, Name: body.Name},
		SourceWarehouse: source.Warehouse, Source: catalog.Identifier{Namespace: source.Namespace, Name: source.Name},
		SourceUUID: body.Source.UUID, SnapshotID: body.Source.SnapshotID,
		RequireOwner: func() error { return requireSourceOwner(ctx, c, source) },
	}
	if source.Warehouse == "" || body.Source.UUID == "" {
		return req, serve.BadRequest("Invalid request: source needs a warehouse, a namespace, a name and a uuid")
	}
	if err := catalog.CheckIdentifier(req.Source); err != nil {
		return req, err
	}
	if err := serve.NewName("table name", body.Name); err != nil {
		return req, err
	}
	if err := c.Require(ctx, authz.OpCreate.On(tableNamed(c, body.Name))); err != nil {
		return req, err
	}
	if err := c.Authorize(ctx, authz.ActionLoadTable, source); err != nil {
		return req, err
	}
	err := c.AuthorizeRows(ctx, source)
	if ledger.KindOf(err) == ledger.KindReadRestricted {
		return req, ledger.RefuseBecause(ledger.KindReadRestricted, err,
			"Forbidden: a mask or filter restricts what you may read of %s, and a clone applies none. Ask an owner to exempt you", source)
	}
	return req, err
}

// requireSourceOwner checks the permission that lengthens an erasure deadline, because a clone keeps deleted rows for as long as it exists.
func requireSourceOwner(ctx context.Context, c *serve.Call, source authz.Resource) error {
	err := c.Require(ctx, authz.OpExtendDeadline.On(source))
	if errors.Is(err, authz.ErrDenied) {
		return fmt.Errorf("%w. The table has an erasure deadline, which a clone delays, so only an owner may clone it", err)
	}
	return err
}
