package management

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// Labels are the labels of a table or view and of its columns.
type Labels struct {
	Labels map[string]string `json:"labels" doc:"Of the table or view."`
	Fields []FieldLabels     `json:"fields" doc:"The columns that have labels."`
}

// FieldLabels are the labels of a column.
type FieldLabels struct {
	FieldID int32             `json:"field_id"`
	Labels  map[string]string `json:"labels"`
}

// ChangeLabels sets labels and removes those that are null. The others stay.
type ChangeLabels struct {
	Labels map[string]*string  `json:"labels,omitempty" schema:"additionalProperties: {maxLength: 256, type: [string, 'null']}" doc:"Of the table or view. Null removes a label. Keys have up to 128 letters, digits, dots, dashes, underscores and slashes."`
	Fields []ChangeFieldLabels `json:"fields,omitempty"`
}

// ChangeFieldLabels changes the labels of a column.
type ChangeFieldLabels struct {
	FieldID int32              `json:"field_id" doc:"The id of a column in the current schema."`
	Labels  map[string]*string `json:"labels" schema:"additionalProperties: {maxLength: 256, type: [string, 'null']}"`
}

func onLabelled(c *serve.Call) authz.Resource {
	out := authz.Resource{Kind: authz.KindTable, Warehouse: c.Query.Get(warehouseQuery), Namespace: serve.SplitNamespace(c.Query.Get("namespace")), Name: c.Query.Get("table")}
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

func (a *api) getLabels(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	on, err := labelled(ctx, c, onLabelled(c).Kind.LoadAction())
	if err != nil {
		return nil, err
	}
	labels, err := a.Catalog.Labels(ctx, c.Read, on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, on.Kind == authz.KindView)
	if err != nil {
		return nil, err
	}
	out := Labels{Labels: map[string]string{}, Fields: []FieldLabels{}}
	maps.Copy(out.Labels, labels.Object)
	for _, id := range slices.Sorted(maps.Keys(labels.Fields)) {
		out.Fields = append(out.Fields, FieldLabels{FieldID: id, Labels: labels.Fields[id]})
	}
	return serve.JSON(labels.Index, out)
}

func (a *api) changeLabels(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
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

func (a *api) removeLabels(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return a.label(ctx, c, catalog.LabelsChange{Clear: true})
}

func (a *api) label(ctx context.Context, c *serve.Call, change catalog.LabelsChange) (*serve.Reply, error) {
	on, err := labelled(ctx, c, authz.ActionManageLabels)
	if err != nil {
		return nil, err
	}
	return serve.NoContent(a.Catalog.ChangeLabels(ctx, c.Change(), on.Warehouse, catalog.Identifier{Namespace: on.Namespace, Name: on.Name}, on.Kind == authz.KindView, change))
}
