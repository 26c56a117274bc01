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

// labelled returns the table or view that the query names, if the principal may do the action to it.
func labelled(ctx context.Context, c *serve.Call, action authz.Action) (authz.Resource, error) {
	if (c.Query.Get("table") == "") == (c.Query.Get("view") == "") || c.Query.Get("namespace") == "" {
		return authz.Resource{}, serve.BadRequest("Invalid query: name a namespace, and either a table or a view")
	}
	on := onLabelled(c)
	return on, c.Authorize(ctx, action, on)
}

func (a *API) getLabels(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	on, err := labelled(ctx, c, onLabelled(c).Kind.LoadAction())
	if err != nil {
		return nil, err
	}
	labels, err := a.Catalog.Labels(ctx, c.Read, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, on.Kind == authz.KindView)
	if err != nil {
		return nil, err
	}
	out := management.Labels{Labels: map[string]string{}, Fields: []management.FieldLabels{}}
	maps.Copy(out.Labels, labels.Object)
	for _, id := range slices.Sorted(maps.Keys(labels.Fields)) {
		out.Fields = append(out.Fields, management.FieldLabels{FieldID: id, Labels: labels.Fields[id]})
	}
	return serve.JSON(labels.Index, out)
}

func (a *API) changeLabels(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body struct {
		Labels map[string]*string
		Fields []struct {
			FieldID *jsonbody.Integer `json:"field_id"`
			Labels  map[string]*string
		}
	}
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	change := catalog.LabelsChange{Object: body.Labels, Fields: map[int32]map[string]*string{}}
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

func (a *API) removeLabels(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return a.label(ctx, c, catalog.LabelsChange{Clear: true})
}

func (a *API) label(ctx context.Context, c *serve.Call, change catalog.LabelsChange) (*serve.Reply, error) {
	on, err := labelled(ctx, c, authz.ActionManageLabels)
	if err != nil {
		return nil, err
	}
	return serve.NoContent(a.Catalog.ChangeLabels(ctx, c.Change(), on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, on.Kind == authz.KindView, change))
}
