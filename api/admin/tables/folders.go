package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/folders"
)

// listFolders lists a table's directories. They can include partition directories, whose names reveal column values.
func (a *API) listFolders(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Folders], error) {
	if err := c.AuthorizeFileNames(ctx, route.OnTable(c)); err != nil {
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
	return route.JSON(t.Index, management.Folders{Folders: foldersOf(all)})
}

func foldersOf(all folders.Folders) (out []management.Folder) {
	for _, f := range all {
		out = append(out, management.Folder{Location: f.Location, Current: f.Current, Shared: f.Shared, Outside: f.Outside, Added: f.Added})
	}
	return out
}

func (a *API) addFolders(ctx context.Context, c *serve.Call, payload route.Body[management.AddFolders]) (*route.Reply[management.None], error) {
	var body management.AddFolders
	if err := payload.Decode(&body); err != nil {
		return nil, err
	}
	if len(body.Locations) == 0 {
		return nil, serve.BadRequest("Invalid request: locations must have a directory")
	}
	return route.NoContent(a.Catalog.AddFolders(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), locationsOf(body.Locations)))
}

func locationsOf(given []string) (locations []string) {
	for _, text := range given {
		locations = append(locations, usertext.Location(text))
	}
	return locations
}

func (a *API) releaseFolder(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.None], error) {
	return route.NoContent(a.Catalog.ReleaseFolder(ctx, c.Change(), c.Param("warehouse"), c.Identifier(), c.Query.Get("location")))
}
