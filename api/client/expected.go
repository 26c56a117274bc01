package client

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/floeberg/floeberg/api/management"
)

// ImportTable registers a table of another catalog and adds directories to the table, in one transaction. To overwrite an existing table,
// set the argument replaced to the location of that table's current metadata file. If the existing table has a different metadata file, the
// response is 404.
func (c *Client) ImportTable(ctx context.Context, name Name, metadataLocation, replaced string, folders []string) error {
	return c.ImportTableWith(ctx, name, management.RegisterTable{MetadataLocation: metadataLocation, AddFolders: folders}, replaced)
}

// ImportTableWith is like ImportTable, but takes the whole request. It sets the request's Name and Overwrite itself.
func (c *Client) ImportTableWith(ctx context.Context, name Name, req management.RegisterTable, replaced string) error {
	path, err := c.namespacePath(ctx, name)
	if err != nil {
		return err
	}
	_, req.Name = name.Split()
	req.Overwrite = replaced != ""
	body, err := json.Marshal(req)
	if err != nil {
		return err
	}
	return c.callExpecting(ctx, http.MethodPost, path+"/register", replaced, body)
}

// RemoveAt unregisters a table or drops a view, if it still has the expected metadata file. Otherwise the response is 404.
func (c *Client) RemoveAt(ctx context.Context, kind Kind, name Name, expected string) error {
	path, err := c.entryPath(ctx, kind, name)
	if err != nil {
		return err
	}
	if kind == KindView {
		return c.callExpecting(ctx, http.MethodDelete, path, expected, nil)
	}
	return c.callExpecting(ctx, http.MethodPost, path+"/unregister", expected, nil)
}

func (c *Client) callExpecting(ctx context.Context, method, path, expected string, body []byte) error {
	header := http.Header{"Floeberg-Expected-Metadata": {Segment(expected)}}
	return c.call(ctx, &request{method: method, path: path, body: body, key: c.opts.NewKey().String(), header: header}, nil)
}
