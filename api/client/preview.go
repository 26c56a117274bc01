package client

import (
	"context"
	"errors"
	"net/url"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

// PreviewRows requests the first rows of a table. It decodes the response, a management.TableRows, into the last argument.
func (c *Client) PreviewRows(ctx context.Context, name Name, limit int, into any) error {
	path, err := c.TablePath(ctx, name)
	if err != nil {
		return err
	}
	err = c.Get(ctx, path+"/rows", url.Values{"limit": {strconv.Itoa(limit)}}, into)
	// The management API does not support warehouse names of the form NAME@TIME, so replace its misleading error.
	if e, ok := errors.AsType[*Error](err); ok && e.Type == "NoSuchWarehouseException" && strings.Contains(c.opts.Warehouse, "@") {
		e.Message = "A preview shows only current rows. Query an earlier point in time with an engine"
	}
	return err
}

// PreviewRetention counts the rows that would expire after a change of a table's properties. It returns nil if the change
// sets no rule of row retention.
func (c *Client) PreviewRetention(ctx context.Context, name Name, change map[string]*string) (*management.RetentionPreview, error) {
	query := url.Values{}
	for parameter, property := range map[string]string{"retain_rows": "floeberg.retain-rows", "retain_by": "floeberg.retain-by"} {
		if value, changes := change[property]; value != nil {
			query.Set(parameter, *value)
		} else if changes { // A rule needs both.
			return nil, nil
		}
	}
	if len(query) == 0 {
		return nil, nil
	}
	preview, err := Call(ctx, c, management.OpPreviewRetention.Of(name).With(query))
	if err != nil || preview.Retention == nil {
		return nil, err
	}
	return preview, nil
}
