package management

import (
	"context"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// ImportState tells an import whether it may replace or remove a table or a view.
type ImportState struct {
	MetadataLocation string `json:"metadata_location" doc:"The current metadata file."`
	Unmarked         bool   `json:"unmarked" doc:"A client has registered the table, and it is neither marked as imported nor adopted."`
	Adopted          bool   `json:"adopted" doc:"The table was created here, or adopted for maintenance."`
	Unchanged        bool   `json:"unchanged" doc:"It was registered, and has had no commit in this catalog."`
	FilesGone        bool   `json:"files_gone" doc:"It is unchanged, and its metadata directory has no metadata files."`
}

func onView(c *serve.Call) authz.Resource {
	view := onTable(c)
	view.Kind = authz.KindView
	return view
}

func (a *api) showTableOrigin(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if _, err := c.Reading(ctx, onTable(c)); err != nil {
		return nil, err
	}
	return a.originReply(ctx, c, catalog.TableObject)
}

func (a *api) showViewOrigin(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return a.originReply(ctx, c, catalog.ViewObject)
}

func (a *api) originReply(ctx context.Context, c *serve.Call, kind catalog.ObjectKind) (*serve.Reply, error) {
	origin, index, err := a.Catalog.LoadOrigin(ctx, c.Read, c.Param("warehouse"), kind, c.Identifier())
	if err != nil {
		return nil, err
	}
	return serve.JSON(index, ImportState(origin))
}
