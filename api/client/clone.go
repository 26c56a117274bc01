package client

import (
	"context"
	"net/http"
	"net/url"
)

// PurgeIfUUID drops a table with a purge. If uuid is not empty and the table has another one, the response is 404.
func (c *Client) PurgeIfUUID(ctx context.Context, name Name, uuid string) error {
	path, err := c.entryPath(ctx, KindTable, name)
	if err != nil {
		return err
	}
	r := &request{method: http.MethodDelete, path: path, query: url.Values{"purgeRequested": {"true"}}, key: c.opts.NewKey().String()}
	if uuid != "" {
		r.header = http.Header{"Floeberg-Expected-Uuid": {uuid}}
	}
	return c.call(ctx, r, nil)
}
