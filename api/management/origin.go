package management

import (
	"context"
	"net/http"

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

func (a *api) originRoute(path string, kind catalog.ObjectKind, resourceKind authz.Kind) serve.Route {
	resource := func(c *serve.Call) authz.Resource {
		r := onTable(c)
		r.Kind = resourceKind
		return r
	}
	handle := func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		if kind == catalog.TableObject {
			if _, err := c.Reading(ctx, resource(c)); err != nil {
				return nil, err
			}
		}
		origin, index, err := a.Catalog.LoadOrigin(ctx, c.Read, c.Param("warehouse"), kind, c.Identifier())
		if err != nil {
			return nil, err
		}
		return serve.JSON(index, ImportState(origin))
	}
	return serve.Route{Method: http.MethodGet, Path: path + "/origin", Action: resourceKind.LoadAction(), Resource: resource, Handle: handle, Store: true}
}
