package management

import (
	"context"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/folders"
)

// Folders are the folders in which a table has files, beginning with its location.
type Folders struct {
	Folders []Folder `json:"folders"`
}

// Folder is one of them. It does not name the tables that share it, which may be hidden.
type Folder struct {
	Location string `json:"location"`
	Current  bool   `json:"current" doc:"The table names the directory for new files."`
	Shared   bool   `json:"shared" doc:"Other tables have files in the directory. The catalog gives no access to it."`
	Outside  bool   `json:"outside" doc:"The warehouse does not include the directory. The catalog gives no access to it."`
	Added    bool   `json:"added,omitempty" doc:"The directory was added on request. The catalog deletes no file in it."`
}

// AddFolders gives a table folders in which it has files.
type AddFolders struct {
	Locations []string `json:"locations" schema:"minItems: 1"`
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
	all, err := a.Catalog.Folders(ctx, c.Read, t, c.Permissions())
	if err != nil {
		return nil, err
	}
	return serve.JSON(t.Index, Folders{foldersOf(all)})
}

func foldersOf(all folders.Folders) (out []Folder) {
	for _, f := range all {
		out = append(out, Folder{Location: f.Location, Current: f.Current, Shared: f.Shared, Outside: f.Outside, Added: f.Added})
	}
	return out
}

func (a *api) addFolders(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var body AddFolders
	if err := jsonbody.Decode(c.Body, &body); err != nil {
		return nil, err
	}
	if len(body.Locations) == 0 {
		return nil, serve.BadRequest("Invalid request: locations must have a directory")
	}
	return serve.NoContent(a.Catalog.AddFolders(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), locationsOf(body.Locations)))
}

func locationsOf(given []string) (locations []string) {
	for _, text := range given {
		locations = append(locations, usertext.Location(text))
	}
	return locations
}

func (a *api) releaseFolder(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Catalog.ReleaseFolder(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), c.Query.Get("location")))
}
