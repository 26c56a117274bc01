package history

import (
	"cmp"
	"context"
	"maps"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

func undropped(c *serve.Call) []serve.Target {
	body := route.LenientBody[management.Undrop](c)
	if len(body.Path) == 0 {
		return nil
	}
	out := route.Target(c.AuditResource(route.OnNamed(c, catalog.ObjectKind(body.Kind), body.Path)))
	if len(body.As) > 0 {
		out[0].To = new(c.AuditResource(route.OnNamed(c, catalog.ObjectKind(body.Kind), body.As)))
	}
	return out
}

func purged(c *serve.Call) []serve.Target {
	body := route.LenientBody[management.PurgeNow](c)
	if len(body.Path) == 0 {
		return nil
	}
	return []serve.Target{{Object: c.AuditResource(route.OnNamed(c, catalog.TableObject, body.Path)), Mode: audit.Purge}}
}

func (a *API) listDropped(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.DroppedList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	kind, err := route.ObjectKind(cmp.Or(c.Query.Get("kind"), string(catalog.TableObject)))
	if err != nil {
		return nil, err
	}
	purging, err := route.BoolParam(c, "purging")
	if err != nil {
		return nil, err
	}
	if purging && kind != catalog.TableObject {
		return nil, serve.BadRequest("Invalid query: only tables have purges; remove kind or purging")
	}
	var list []*catalog.Dropped
	var next string
	below := serve.SplitNamespace(c.Query.Get("path"))
	if purging {
		list, next, err = a.History.ListHeldPurges(ctx, c.Read, c.Param("warehouse"), below, p, c.Permissions())
	} else {
		list, next, err = a.History.ListDropped(ctx, c.Read, c.Param("warehouse"), kind, below, p, c.Permissions())
	}
	if err != nil {
		return nil, err
	}
	out := management.DroppedList{Dropped: []management.Dropped{}, NextPageToken: next}
	for _, d := range list {
		one := management.Dropped{
			Kind: string(kind), Path: d.Names[0].Path, ID: d.ID, UUID: route.OptionalText(d.UUID), Location: d.Location, Labels: map[string]string{},
			DroppedAt: d.At, By: management.Author{ID: d.Principal, Name: d.PrincipalName}, Until: d.Until, Purge: "none", Purging: d.Purging,
		}
		maps.Copy(one.Labels, d.Names[0].Labels.GetObject())
		if d.Purging { // The reason names no table and no file.
			one.Purge, one.HoldCode, one.Hold = "held", string(d.HoldCode), d.Hold
		} else if d.Hold != "" {
			one.Purge, one.HoldCode = "held", string(d.HoldCode)
			one.Hold = c.Diagnostic(ctx, serve.Resource(kind, d.Warehouse, d.Names[0]), d, d.Visibility, d.Hold)
		} else if d.Purge {
			one.Purge, one.WaitsForBackups = "waiting", d.WaitsForBackups
		}
		out.Dropped = append(out.Dropped, one)
	}
	return route.JSON(0, out)
}

// findDropped returns the dropped object that a request names, or nil if no such object is visible to the caller. It also returns
// the resource to use for authorization.
func (a *API) findDropped(ctx context.Context, c *serve.Call, kind catalog.ObjectKind, path catalog.Path, id string) (*catalog.Dropped, authz.Resource, error) {
	name := catalog.LabelledName{Path: path, Labels: &state.Labels{}}
	d, err := a.History.FindDropped(ctx, c.Param("warehouse"), kind, path, id, c.Permissions())
	if d != nil {
		name = d.Names[0]
	}
	on := serve.Resource(kind, c.Param("warehouse"), name)
	if err != nil { // authorize first, because err may reveal whether the warehouse exists
		err = cmp.Or(c.Authorize(ctx, authz.ActionLoadDropped, on), err)
	}
	return d, on, err
}

func (a *API) undrop(ctx context.Context, c *serve.Call, payload route.Body[management.Undrop]) (*route.Reply[management.None], error) {
	var body management.Undrop
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	kind, err := route.ObjectKind(body.Kind)
	if err != nil {
		return nil, err
	}
	req := catalog.Undrop{Kind: kind, Path: body.Path, As: body.Path, Force: body.Force}
	if len(body.As) > 0 {
		req.As = body.As
		err = serve.NewName("name", req.As.Identifier().Name)
	}
	if err = cmp.Or(catalog.CheckPath(kind, req.Path), catalog.CheckPath(kind, req.As), err); err != nil {
		return nil, err
	}
	var on authz.Resource
	if req.Dropped, on, err = a.findDropped(ctx, c, kind, req.Path, body.ID); err != nil {
		return nil, err
	}
	if req.Dropped == nil {
		return a.undropNothing(ctx, c, req, on)
	}
	if err := c.RequireOfDropped(ctx, authz.OpRestore.Move(on, route.OnNamed(c, kind, req.As)), req.Dropped); err != nil {
		return nil, err
	}
	return route.NoContent(a.History.Undrop(ctx, c.Change(), c.Param("warehouse"), req))
}

// undropNothing handles an undrop request whose object was not found. If the request is a retry of a completed undrop, the request
// succeeds. Any other request is refused, without revealing whether a hidden object exists.
func (a *API) undropNothing(ctx context.Context, c *serve.Call, req catalog.Undrop, on authz.Resource) (*route.Reply[management.None], error) {
	if err := c.RequireNothing(ctx); err != nil {
		return nil, err
	}
	index, err := a.History.Undrop(ctx, c.Change(), c.Param("warehouse"), req)
	if err != nil {
		err = cmp.Or(c.Authorize(ctx, authz.ActionLoadDropped, on), err)
	}
	return route.NoContent(index, err)
}

// findPurgeable returns a dropped table, or nil, and requires the permissions to purge it. If orEnded is set, it also finds a table that can't be
// undropped.
func (a *API) findPurgeable(ctx context.Context, c *serve.Call, path catalog.Path, id string, orEnded bool) (*catalog.Dropped, error) {
	warehouse := c.Param("warehouse")
	d, on, err := a.findDropped(ctx, c, catalog.TableObject, path, id)
	if err == nil && d == nil && orEnded {
		d, err = a.History.FindEnded(ctx, warehouse, path, id, c.Permissions())
		if d != nil {
			on = serve.Resource(catalog.TableObject, warehouse, d.Names[0])
		}
	}
	if err != nil {
		return nil, err
	}
	return d, c.RequireOfDropped(ctx, authz.OpPurge.On(on), d)
}

func (a *API) purgeNow(ctx context.Context, c *serve.Call, payload route.Body[management.PurgeNow]) (*route.Reply[management.None], error) {
	var body management.PurgeNow
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	path, warehouse := catalog.Path(body.Path), c.Param("warehouse")
	if err := catalog.CheckPath(catalog.TableObject, path); err != nil {
		return nil, err
	}
	exists := false
	if body.ID == "" {
		if err := c.Require(ctx, authz.OpPurge.On(route.OnNamed(c, catalog.TableObject, path))); err != nil {
			return nil, err
		}
		_, err := a.Catalog.TableExists(ctx, ledger.Read{}, warehouse, path.Identifier())
		exists = ledger.KindOf(err) != ledger.KindNoSuchTable
	}
	d, err := a.findPurgeable(ctx, c, path, body.ID, !exists)
	switch {
	case err != nil:
		return nil, err
	case d != nil && (exists || d.Several):
		return nil, serve.BadRequest("Nothing was purged: several tables have had the name %s; choose a dropped one with --id from floeberg table list --dropped, "+
			"and first drop the one in the catalog if you mean that", path)
	case exists:
		return route.NoContent(a.Catalog.PurgeTable(ctx, c.Change(), warehouse, path.Identifier(), body.Force))
	}
	return route.NoContent(a.History.PurgeDropped(ctx, c.Change(), warehouse, path, d, body.Force))
}
