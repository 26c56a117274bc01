package tables

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

func onLabelled(c *serve.Call) authz.Resource {
	out := authz.Resource{Kind: authz.KindTable, Warehouse: c.Query.Get(route.WarehouseQuery), Namespace: serve.SplitNamespace(c.Query.Get("namespace")), Name: c.Query.Get("table")}
	if view := c.Query.Get("view"); view != "" {
		out.Kind, out.Name = authz.KindView, view
	}
	return out
}

// labelled returns the table or view that the query names, and authorizes the given action on it.
func labelled(ctx context.Context, c *serve.Call, action authz.Action) (authz.Resource, error) {
	if (c.Query.Get("table") == "") == (c.Query.Get("view") == "") || c.Query.Get("namespace") == "" {
		return authz.Resource{}, serve.BadRequest("Invalid query: name a namespace, and either a table or a view")
	}
	on := onLabelled(c)
	return on, c.Authorize(ctx, action, on)
}

// managesName reports whether the caller may manage the labels of an unused name. Either a table or a view could be
// created under that name, so the caller needs the permission for both kinds.
func managesName(ctx context.Context, c *serve.Call, name authz.Resource) bool {
	table, view := name, name
	table.Kind, view.Kind = authz.KindTable, authz.KindView
	return c.Sees(ctx, authz.ActionManageLabels, table) && c.Sees(ctx, authz.ActionManageLabels, view)
}

func (a *API) getLabels(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Labels], error) {
	on, err := labelled(ctx, c, onLabelled(c).Kind.LoadAction())
	if err != nil {
		return nil, err
	}
	id := catalog.Identifier{Namespace: on.Namespace, Name: on.Name}
	labels, err := a.Catalog.Labels(ctx, c.Read, on.Warehouse, id, on.Kind == authz.KindView)
	if err != nil {
		return nil, err
	}
	if labels.Vacant && !managesName(ctx, c, on) {
		if on.Kind == authz.KindView {
			return nil, catalog.NoSuchView(id)
		}
		return nil, catalog.NoSuchTable(id)
	}
	out := management.Labels{Labels: map[string]string{}, Fields: []management.FieldLabels{}, AbsentColumns: labels.Absent}
	maps.Copy(out.Labels, labels.Object)
	for _, id := range slices.Sorted(maps.Keys(labels.Fields)) {
		out.Fields = append(out.Fields, management.FieldLabels{FieldID: id, Labels: labels.Fields[id]})
	}
	return route.JSON(labels.Index, out)
}

func (a *API) changeLabels(ctx context.Context, c *serve.Call, payload route.Body[management.ChangeLabels]) (*route.Reply[management.None], error) {
	var body struct {
		management.ChangeLabels
		Fields []struct {
			FieldID *jsonbody.Integer  `json:"field_id"`
			Labels  map[string]*string `json:"labels"`
		} `json:"fields"`
	}
	if err := payload.DecodeEmbedded(&body, &body.ChangeLabels); err != nil {
		return nil, err
	}
	change := catalog.LabelsChange{Object: body.Labels, Fields: map[int32]map[string]*string{}, RemoveAbsent: body.RemoveAbsent}
	for _, field := range body.Fields {
		if field.FieldID == nil || *field.FieldID < 0 || *field.FieldID > math.MaxInt32 {
			return nil, jsonbody.Fault("fields.field_id", "must be the id of a column")
		}
		id := int32(*field.FieldID)
		if change.Fields[id] == nil {
			change.Fields[id] = map[string]*string{}
		}
		maps.Copy(change.Fields[id], field.Labels)
	}
	return a.label(ctx, c, change)
}

func (a *API) removeLabels(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.None], error) {
	return a.label(ctx, c, catalog.LabelsChange{Clear: true})
}

func (a *API) label(ctx context.Context, c *serve.Call, change catalog.LabelsChange) (*route.Reply[management.None], error) {
	on, err := labelled(ctx, c, authz.ActionManageLabels)
	if err != nil {
		return nil, err
	}
	change.AllowVacant = managesName(ctx, c, on)
	id := catalog.Identifier{Namespace: on.Namespace, Name: on.Name}
	return route.NoContent(a.Catalog.ChangeLabels(ctx, c.Change(), on.Warehouse, id, on.Kind == authz.KindView, change))
}
