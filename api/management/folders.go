package management

import (
	"context"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
)

// Folders are the folders in which a table has files, beginning with its location.
type Folders struct {
	Folders []Folder `json:"folders"`
}

// Folder is one of them. It does not name the tables that share it, which may be hidden.
type Folder struct {
	Location string `json:"location"`
	Current  bool   `json:"current" doc:"The table names the folder for new files."`
	Shared   bool   `json:"shared" doc:"Other tables have files in the folder. The catalog gives no access to it."`
	Outside  bool   `json:"outside" doc:"The warehouse does not include the folder. The catalog gives no access to it."`
}

// listFolders shows parts of the metadata, so it requires the same rights as a load.
func (a *api) listFolders(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	if _, err := c.Reading(ctx, onTable(c)); err != nil {
		return nil, err
	}
	t, err := a.Catalog.LoadTable(ctx, c.Param("warehouse"), c.Identifier(), catalog.LoadOptions{Read: c.Read})
	if err != nil {
		return nil, err
	}
	folders, err := a.Catalog.Folders(ctx, c.Read, t, c.MayTake)
	if err != nil {
		return nil, err
	}
	var out Folders
	for _, f := range folders {
		out.Folders = append(out.Folders, Folder{Location: f.Location, Current: f.Current, Shared: f.Shared, Outside: f.Outside})
	}
	return serve.JSON(t.Index, out)
}

func (a *api) releaseFolder(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Catalog.ReleaseFolder(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), c.Query.Get("location")))
}
