package client

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

// Labels are the labels of a table or view and of its columns.
type Labels struct {
	Labels map[string]string `json:"labels"`
	// ColumnLabels maps the full name of a column to its labels.
	ColumnLabels map[string]map[string]string `json:"column_labels"`
	// fieldNames has the full names of all columns and nested fields by id.
	fieldNames map[int]string
	fields     []FieldLabels
}

// LoadedLabels are the labels in the response to a load.
type LoadedLabels struct {
	Object map[string]string `json:"object-labels"`
	Fields []FieldLabels     `json:"fields"`
}

// Labels returns the labels of a table or view.
func (c *Client) Labels(ctx context.Context, kind Kind, name Name) (*Labels, error) {
	if kind == KindView {
		v, err := c.View(ctx, name)
		if err != nil {
			return nil, err
		}
		return &v.Labels, nil
	}
	t, err := c.TableWithoutHistory(ctx, name)
	if err != nil {
		return nil, err
	}
	return &t.Labels, nil
}

// ChangeLabels changes the labels of a table or view. The last argument is the request body. It must encode to the same JSON form as
// management.ChangeLabels.
func (c *Client) ChangeLabels(ctx context.Context, kind Kind, name Name, change any) error {
	query, err := c.labelsQuery(ctx, kind, name)
	if err != nil {
		return err
	}
	return c.Patch(ctx, labelsPath+"?"+query.Encode(), change, nil)
}

// NameLabels returns the labels that are stored for a table or view name, including the labels of columns that don't
// exist. The table or view itself need not exist any more.
func (c *Client) NameLabels(ctx context.Context, kind Kind, name Name) (*management.Labels, error) {
	query, err := c.labelsQuery(ctx, kind, name)
	if err != nil {
		return nil, err
	}
	labels := &management.Labels{}
	return labels, c.Get(ctx, labelsPath, query, labels)
}

const labelsPath = "/management/v1/labels"

func (c *Client) labelsQuery(ctx context.Context, kind Kind, name Name) (url.Values, error) {
	warehouse, err := c.Warehouse(ctx)
	namespace, last := name.Split()
	return url.Values{"warehouse": {warehouse}, "namespace": {strings.Join(namespace, defaultSeparator)}, string(kind): {last}}, err
}

// FieldLabels are the labels of a column, or of a field inside one.
type FieldLabels struct {
	ID     int               `json:"field-id"`
	Labels map[string]string `json:"labels"`
}

// Fields returns the labels of each labeled column. It identifies columns by field id, because two columns can have the same full name.
func (l *Labels) Fields() []FieldLabels { return l.fields }

// ColumnName returns the full name of a column. A dropped one is named by its id, such as #2.
func (l *Labels) ColumnName(id int) string { return sourceNames(l.fieldNames, id, nil) }

// FieldID resolves a column to its field id. The argument is a name as ColumnName returns it, or an id such as #2. A
// dropped column can be resolved only while it still has labels.
func (l *Labels) FieldID(column string) (int32, error) {
	var dropped, found []int
	for _, f := range l.fields {
		if _, exists := l.fieldNames[f.ID]; !exists {
			dropped = append(dropped, f.ID)
		}
	}
	byID := -1
	for _, id := range append(slices.Sorted(maps.Keys(l.fieldNames)), dropped...) {
		if l.ColumnName(id) == column {
			found = append(found, id)
		} else if "#"+strconv.Itoa(id) == column {
			byID = id
		}
	}
	switch {
	case len(found) == 1:
		return int32(found[0]), nil
	case len(found) > 1:
		return 0, fmt.Errorf("several columns have the name %s; name one by its id: %s", column, sourceNames(nil, 0, found))
	case byID >= 0:
		return int32(byID), nil
	case len(dropped) > 0:
		return 0, fmt.Errorf("there is no column %s; dropped columns with labels are named by id: %s", column, sourceNames(nil, 0, dropped))
	}
	return 0, fmt.Errorf("there is no column %s", column)
}

func (l *LoadedLabels) named(names map[int]string) Labels {
	out := Labels{Labels: properties(l.Object), ColumnLabels: map[string]map[string]string{}, fieldNames: names, fields: l.Fields}
	for _, f := range l.Fields {
		out.ColumnLabels[out.ColumnName(f.ID)] = f.Labels
	}
	return out
}
