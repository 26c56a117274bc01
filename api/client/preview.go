package client

import (
	"context"
	"errors"
	"net/url"
	"strconv"
	"strings"
)

// PreviewRows parses the management.TableRows of a table into a value.
func (c *Client) PreviewRows(ctx context.Context, name Name, limit int, into any) error {
	path, err := c.TablePath(ctx, name)
	if err != nil {
		return err
	}
	err = c.Get(ctx, path+"/rows", url.Values{"limit": {strconv.Itoa(limit)}}, into)
	// The management API does not know the warehouse NAME@TIME.
	if e, ok := errors.AsType[*Error](err); ok && e.Type == "NoSuchWarehouseException" && strings.Contains(c.opts.Warehouse, "@") {
		e.Message = "A preview shows only current rows. Query an earlier point in time with an engine"
	}
	return err
}
