package client

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/floeberg/floeberg/api/management"
)

// PostCatalog posts a change to the Iceberg REST path CatalogPath(ctx, namespace, more...). A nil namespace selects the endpoint for
// top-level namespaces, /v1/{prefix}/namespaces.
func (c *Client) PostCatalog(ctx context.Context, body any, namespace []string, more ...string) error {
	path, err := c.CatalogPath(ctx, namespace, more...)
	if err != nil {
		return err
	}
	return c.Post(ctx, path, body, nil)
}

// Register creates a table or a view from its metadata file. The argument overwrite is ignored for a view.
func (c *Client) Register(ctx context.Context, kind Kind, name Name, metadataLocation string, overwrite bool) error {
	namespace, last := name.Split()
	body := map[string]any{"name": last, "metadata-location": metadataLocation}
	if kind == KindView {
		return c.PostCatalog(ctx, body, namespace, "register-view")
	}
	body["overwrite"] = overwrite
	return c.PostCatalog(ctx, body, namespace, "register")
}

// Unregister removes a table from the catalog, but does not delete the table's files. It returns the location of the last metadata file.
func (c *Client) Unregister(ctx context.Context, name Name) (metadataLocation string, err error) {
	path, err := c.entryPath(ctx, KindTable, name)
	if err != nil {
		return "", err
	}
	var last Document[struct{}]
	err = c.Post(ctx, path+"/unregister", nil, &last)
	return last.MetadataLocation, err
}

// Rename renames a table or a view, or moves it to another namespace of its warehouse. Some masks and filters might stop applying under the
// new name. In that case, the caller needs the permission to drop those masks and filters. The operation management.OpPreviewRename lists
// them.
func (c *Client) Rename(ctx context.Context, kind Kind, from, to Name) error {
	cfg, err := c.configured(ctx)
	if err != nil {
		return err
	}
	identifier := func(n Name) map[string]any {
		namespace, name := n.Split()
		return map[string]any{"namespace": namespace, "name": name}
	}
	body, err := json.Marshal(map[string]any{"source": identifier(from), "destination": identifier(to)})
	if err != nil {
		return err
	}
	header := http.Header{management.LiftRestrictionsHeader: {"true"}}
	path := "/v1" + cfg.prefix + "/" + string(kind) + "s/rename"
	return c.call(ctx, &request{method: http.MethodPost, path: path, body: body, key: c.opts.NewKey().String(), header: header}, nil)
}

// Drop removes a table, a view or an empty namespace. With purge, the server also deletes the
// files of a table.
func (c *Client) Drop(ctx context.Context, kind Kind, name Name, purge bool) error {
	path, err := c.entryPath(ctx, kind, name)
	if err != nil {
		return err
	}
	if purge {
		path += "?purgeRequested=true"
	}
	return c.Delete(ctx, path)
}
