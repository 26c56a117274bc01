package management

import (
	"cmp"
	"context"
	"strconv"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
)

// The default and the highest number of rows in a preview.
const (
	DefaultPreviewRows = 20
	MaxPreviewRows     = 1000
)

// TableRows has the first rows of a table's main branch.
type TableRows struct {
	SnapshotID *int64      `json:"snapshot_id" doc:"The snapshot that was read. Null if the table has none."`
	Columns    []RowColumn `json:"columns"`
	Rows       [][]*string `json:"rows" schema:"items: {type: array, items: {type: [string, 'null']}}" doc:"A text or null for each column. Binary values are hexadecimal; structs, lists and maps are JSON."`
	Truncated  bool        `json:"truncated" doc:"There are fewer rows than requested, because the next one would exceed 4 MiB of values."`
}

// RowColumn is a top-level column of TableRows.
type RowColumn struct {
	Name string `json:"name"`
	Type string `json:"type" doc:"A primitive type, or struct, list or map."`
}

// previewRows reads the same locations that vended credentials would reach, and is audited like them.
func (a *api) previewRows(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	limit, err := strconv.Atoi(cmp.Or(c.Query.Get("limit"), strconv.Itoa(DefaultPreviewRows)))
	if err != nil || limit < 1 || limit > MaxPreviewRows {
		return nil, serve.BadRequest("Invalid query: limit must be a number from 1 to %d", MaxPreviewRows)
	}
	t, err := a.Catalog.LoadTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: true})
	if err != nil {
		return nil, err
	}
	if err := c.AuthorizeRows(ctx, onTable(c)); err != nil {
		return nil, err
	}
	if a.Previews == nil {
		return nil, serve.Unsupported("This node previews no rows")
	}
	all, err := a.Catalog.Folders(ctx, c.Read, t, c.Permissions())
	if err != nil {
		return nil, err
	}
	if err := c.Credentials(ctx, "preview", onTable(c), map[string]any{"metadata_location": t.MetadataLocation, "limit": limit}); err != nil {
		return nil, err
	}
	preview, err := a.Previews.Read(ctx, t, all.Own().Locations(), limit)
	if err != nil {
		return nil, err
	}
	// A permission may have been revoked, or a mask created, during the read.
	if err := c.Recheck(ctx); err != nil {
		return nil, err
	}
	out := TableRows{SnapshotID: preview.SnapshotID, Rows: preview.Rows, Truncated: preview.Truncated}
	for _, column := range preview.Columns {
		out.Columns = append(out.Columns, RowColumn(column))
	}
	reply, err := serve.JSON(t.Index, out)
	if err == nil {
		reply.Secret = true
	}
	return reply, err
}
