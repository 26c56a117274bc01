package tables

import (
	"cmp"
	"context"
	"strconv"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
)

// previewRows returns the first rows of a table. It reads only the locations that vended credentials would give access to, and it is
// audited like a request for such credentials.
func (a *API) previewRows(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.TableRows], error) {
	limit, err := strconv.Atoi(cmp.Or(c.Query.Get("limit"), strconv.Itoa(management.DefaultPreviewRows)))
	if err != nil || limit < 1 || limit > management.MaxPreviewRows {
		return nil, serve.BadRequest("Invalid query: limit must be a number from 1 to %d", management.MaxPreviewRows)
	}
	t, err := a.Catalog.LoadTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: true})
	if err != nil {
		return nil, err
	}
	if err := c.AuthorizeRows(ctx, route.OnTable(c)); err != nil {
		return nil, err
	}
	locations, err := a.previewLocations(ctx, c, t)
	if err != nil {
		return nil, err
	}
	if a.Previews == nil {
		return nil, serve.Unsupported("This node previews no rows")
	}
	if err := c.Credentials(ctx, "preview", route.OnTable(c), map[string]any{"metadata_location": t.MetadataLocation, "limit": limit}); err != nil {
		return nil, err
	}
	preview, err := a.Previews.Read(ctx, t, locations, limit)
	if err != nil {
		return nil, err
	}
	// A permission may have been revoked, or a mask created, during the read.
	if err := c.Recheck(ctx); err != nil {
		return nil, err
	}
	out := management.TableRows{SnapshotID: preview.SnapshotID, Rows: preview.Rows, Truncated: preview.Truncated}
	for _, column := range preview.Columns {
		out.Columns = append(out.Columns, management.RowColumn(column))
	}
	reply, err := route.JSON(t.Index, out)
	if err == nil {
		reply.Secret = true
	}
	return reply, err
}

// previewLocations returns the directories in which a preview may read. For a clone, they include those of its source.
func (a *API) previewLocations(ctx context.Context, c *serve.Call, t *catalog.Table) ([]string, error) {
	all, err := a.Catalog.Folders(ctx, c.Read, t, c.Permissions())
	if err != nil {
		return nil, err
	}
	ofSource, err := a.Catalog.SourceFolders(ctx, t, c.Permissions())
	return append(all.Own().Locations(), ofSource...), err
}
