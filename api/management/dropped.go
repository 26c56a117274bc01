package management

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// DroppedList is one page of the dropped objects that can come back.
type DroppedList struct {
	Dropped       []Dropped `json:"dropped"`
	NextPageToken string    `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Dropped is a namespace, table or view that can come back.
type Dropped struct {
	Kind      string            `json:"kind" schema:"enum: [namespace, table, view]"`
	Path      []string          `json:"path"`
	ID        string            `json:"id" doc:"Tells it from others of its name."`
	UUID      *string           `json:"uuid" doc:"The one in its metadata. Null for a namespace."`
	Location  string            `json:"location"`
	Labels    map[string]string `json:"labels"`
	DroppedAt time.Time         `json:"dropped_at"`
	By        Author            `json:"by"`
	Until     time.Time         `json:"until" doc:"It can come back until then."`
	Purge     string            `json:"purge" schema:"enum: [none, waiting, held]" doc:"Whether its files are deleted then."`
	Hold      string            `json:"hold,omitempty" doc:"Why its purge is held, and how to release it."`
	HoldCode  string            `json:"hold_code,omitempty" doc:"The cause of the hold, such as restored, paused, read-only, not-adopted or other-catalog."`

	WaitsForBackups bool `json:"waits_for_backups,omitempty" doc:"Its purge also waits until no backup from before the drop is left."`
}

// NewestDropped returns the last dropped object of a list that has a name, or nil.
func NewestDropped(list []Dropped, name []string) (newest *Dropped) {
	for i := range list {
		if d := &list[i]; slices.Equal(d.Path, name) && (newest == nil || d.DroppedAt.After(newest.DroppedAt)) {
			newest = d
		}
	}
	return newest
}

// Author is the principal that made a change.
type Author struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// String returns the name, or the id if there is none.
func (a Author) String() string { return cmp.Or(a.Name, a.ID) }

// Undrop brings the newest dropped object of a name back, or the one with an id.
type Undrop struct {
	Kind  string   `json:"kind" schema:"enum: [namespace, table, view]"`
	Path  []string `json:"path" schema:"minItems: 1"`
	ID    string   `json:"id,omitempty" doc:"Its id or UUID. Default the newest one."`
	As    []string `json:"as,omitempty" doc:"Its new name."`
	Force bool     `json:"force,omitempty" doc:"Skips the checks of a table's files."`
}

// PurgeNow deletes the files of a table without a delay. Without an id, that is the table with the name or, if there is none,
// the newest dropped one.
type PurgeNow struct {
	Path  []string `json:"path" schema:"minItems: 2"`
	ID    string   `json:"id,omitempty" doc:"The id or UUID of a dropped table."`
	Force bool     `json:"force,omitempty" doc:"Also if the table was imported, or another catalog has committed to it."`
}

// named returns an object of the call's warehouse with the labels that its name has today.
func named(c *serve.Call, kind catalog.ObjectKind, path catalog.Path) authz.Resource {
	return serve.Resource(kind, c.Param("warehouse"), catalog.LabelledName{Path: path})
}

func undropped(c *serve.Call) []serve.Target {
	body := lenientBody[Undrop](c)
	if len(body.Path) == 0 {
		return nil
	}
	out := target(c.AuditResource(named(c, catalog.ObjectKind(body.Kind), body.Path)))
	if len(body.As) > 0 {
		out[0].To = new(c.AuditResource(named(c, catalog.ObjectKind(body.Kind), body.As)))
	}
	return out
}

func purged(c *serve.Call) []serve.Target {
	body := lenientBody[PurgeNow](c)
	if len(body.Path) == 0 {
		return nil
	}
	return []serve.Target{{Object: c.AuditResource(named(c, catalog.TableObject, body.Path)), Mode: audit.Purge}}
}

func objectKind(text string) (catalog.ObjectKind, error) {
	if kind := catalog.ObjectKind(text); slices.Contains(catalog.ObjectKinds, kind) {
		return kind, nil
	}
	return "", serve.BadRequest("Invalid kind: it must be namespace, table or view, not %q", text)
}

func (a *api) listDropped(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	kind, err := objectKind(cmp.Or(c.Query.Get("kind"), string(catalog.TableObject)))
	if err != nil {
		return nil, err
	}
	list, next, err := a.History.ListDropped(ctx, c.Read, c.Param("warehouse"), kind, serve.SplitNamespace(c.Query.Get("path")), p, c.Permissions())
	if err != nil {
		return nil, err
	}
	out := DroppedList{Dropped: []Dropped{}, NextPageToken: next}
	for _, d := range list {
		one := Dropped{
			Kind: string(kind), Path: d.Names[0].Path, ID: d.ID, UUID: optionalText(d.UUID), Location: d.Location, Labels: map[string]string{},
			DroppedAt: d.At, By: Author{d.Principal, d.PrincipalName}, Until: d.Until, Purge: "none",
		}
		maps.Copy(one.Labels, d.Names[0].Labels.GetObject())
		if d.Hold != "" {
			one.Purge, one.Hold, one.HoldCode = "held", d.Hold, string(d.HoldCode)
		} else if d.Purge {
			one.Purge, one.WaitsForBackups = "waiting", d.WaitsForBackups
		}
		out.Dropped = append(out.Dropped, one)
	}
	return serve.JSON(0, out)
}

// findDropped returns the visible dropped object that a request means, or nil, and the resource that policies see.
func (a *api) findDropped(ctx context.Context, c *serve.Call, kind catalog.ObjectKind, path catalog.Path, id string) (*catalog.Dropped, authz.Resource, error) {
	name := catalog.LabelledName{Path: path, Labels: &state.Labels{}}
	d, err := a.History.FindDropped(ctx, c.Param("warehouse"), kind, path, id, c.Permissions())
	if d != nil {
		name = d.Names[0]
	}
	on := serve.Resource(kind, c.Param("warehouse"), name)
	if err != nil { // which may reveal the warehouse
		err = cmp.Or(c.Authorize(ctx, authz.ActionLoadDropped, on), err)
	}
	return d, on, err
}

func (a *api) undrop(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body Undrop
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	kind, err := objectKind(body.Kind)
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
	if err := c.Require(ctx, authz.OpRestore.Move(on, named(c, kind, req.As))); err != nil {
		return nil, err
	}
	return serve.NoContent(a.History.Undrop(ctx, c.Change(), c.Param("warehouse"), req))
}

// undropNothing answers the repeat of an undrop, and refuses any other request. The refusal does not reveal a hidden object.
func (a *api) undropNothing(ctx context.Context, c *serve.Call, req catalog.Undrop, on authz.Resource) (*serve.Reply, error) {
	if err := c.RequireNothing(ctx); err != nil {
		return nil, err
	}
	index, err := a.History.Undrop(ctx, c.Change(), c.Param("warehouse"), req)
	if err != nil {
		err = cmp.Or(c.Authorize(ctx, authz.ActionLoadDropped, on), err)
	}
	return serve.NoContent(index, err)
}

func (a *api) purgeNow(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body PurgeNow
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	path, warehouse := catalog.Path(body.Path), c.Param("warehouse")
	if err := catalog.CheckPath(catalog.TableObject, path); err != nil {
		return nil, err
	}
	exists := false
	if body.ID == "" {
		if err := c.Require(ctx, authz.OpPurge.On(named(c, catalog.TableObject, path))); err != nil {
			return nil, err
		}
		_, err := a.Catalog.TableExists(ctx, ledger.Read{}, warehouse, path.Identifier())
		exists = ledger.KindOf(err) != ledger.KindNoSuchTable
	}
	d, on, err := a.findDropped(ctx, c, catalog.TableObject, path, body.ID)
	if err == nil && d == nil && !exists {
		if d, err = a.History.FindEnded(ctx, warehouse, path, body.ID, c.Permissions()); d != nil {
			on = serve.Resource(catalog.TableObject, warehouse, d.Names[0])
		}
	}
	if err == nil {
		err = c.Require(ctx, authz.OpPurge.On(on))
	}
	switch {
	case err != nil:
		return nil, err
	case d != nil && (exists || d.Several):
		return nil, serve.BadRequest("Nothing was purged: several tables have had the name %s; choose a dropped one with --id from floeberg table list --dropped, "+
			"and first drop the one in the catalog if you mean that", path)
	case exists:
		return serve.NoContent(a.Catalog.PurgeTable(ctx, c.Change(), warehouse, path.Identifier(), body.Force))
	}
	return serve.NoContent(a.History.PurgeDropped(ctx, c.Change(), warehouse, path, d, body.Force))
}
