package client

import (
	"context"
	"fmt"
	"net/url"
	"strings"
)

// Labels are the labels of a table or view and of its columns.
type Labels struct {
	Labels map[string]string `json:"labels"`
	// ColumnLabels are by the full name of the column.
	ColumnLabels map[string]map[string]string `json:"column_labels"`
	// fieldNames has the full names of all columns and nested fields by id.
	fieldNames map[int]string
}

// LoadedLabels are the labels in the answer to a load.
type LoadedLabels struct {
	Object map[string]string `json:"object-labels"`
	Fields []struct {
		ID     int               `json:"field-id"`
		Labels map[string]string `json:"labels"`
	} `json:"fields"`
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

// ChangeLabels changes the labels of a table or view. The change is the body that the management
// API describes.
func (c *Client) ChangeLabels(ctx context.Context, kind Kind, name Name, change any) error {
	warehouse, err := c.Warehouse(ctx)
	if err != nil {
		return err
	}
	namespace, last := name.Split()
	query := url.Values{"warehouse": {warehouse}, "namespace": {strings.Join(namespace, defaultSeparator)}, string(kind): {last}}
	return c.Patch(ctx, "/management/v1/labels?"+query.Encode(), change, nil)
}

// FieldID returns the id of a column by its full name.
func (l *Labels) FieldID(column string) (int32, error) {
	for id, name := range l.fieldNames {
		if name == column {
			return int32(id), nil
		}
	}
	return 0, fmt.Errorf("there is no column %s", column)
}

func (l *LoadedLabels) named(names map[int]string) Labels {
	out := Labels{Labels: properties(l.Object), ColumnLabels: map[string]map[string]string{}, fieldNames: names}
	for _, f := range l.Fields {
		out.ColumnLabels[sourceNames(names, f.ID, nil)] = f.Labels
	}
	return out
}
