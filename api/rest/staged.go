package rest

import (
	"cmp"
	"context"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The catalog stores nothing about a staged table. The client therefore sends the table's directories with each request for remote signing
// or for new credentials. The catalog checks each of these requests as if the client were staging a new table with those directories.
const (
	// stagedLocation names the query parameter and the signing property that carry the table's location.
	stagedLocation = "location"
	// stagedFolders names the query parameter and the signing property that carry the table's other directories, separated by newlines.
	stagedFolders = "folders"
)

// stagedProperties encodes a staged table's directories as properties. The client sends these properties back when it
// requests a signature or new credentials.
func stagedProperties(own folders.Folders) map[string]string {
	// Keep the location's original spelling, because clients choose a credential by comparing its prefix with their paths.
	out := map[string]string{stagedLocation: own[0].Spelling}
	if len(own) > 1 {
		out[stagedFolders] = strings.Join(own[1:].Locations(), "\n")
	}
	return out
}

// stagedPaths returns the directories that a request names in its properties or its query, the location first.
// It returns nil if the request names no location.
func stagedPaths(c *serve.Call, properties map[string]string) []string {
	location := cmp.Or(properties[stagedLocation], c.Query.Get(stagedLocation))
	if location == "" {
		return nil
	}
	more := cmp.Or(properties[stagedFolders], c.Query.Get(stagedFolders))
	return append([]string{location}, strings.FieldsFunc(more, func(r rune) bool { return r == '\n' })...)
}

// stagedTable returns the request's table as a staged table with the given directories. It fails unless the caller may create that table now.
func (a *api) stagedTable(ctx context.Context, c *serve.Call, read ledger.Read, paths []string) (*catalog.Table, error) {
	if err := c.Require(ctx, authz.OpCreate.On(onTable(c))); err != nil {
		return nil, err
	}
	return a.Catalog.StagedTable(ctx, read, c.Warehouse, c.Identifier(), paths, c.Permissions())
}
