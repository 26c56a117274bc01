package rest

import (
	"context"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
)

func (a *api) registerTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req, err := serve.Parsed(c, wire.ParseRegisterTable)
	if err != nil {
		return nil, err
	}
	id := catalog.Identifier{Namespace: c.Namespace, Name: req.Name}
	reading, err := serve.CheckRegister(ctx, c, tableResource(c, id), req.Overwrite)
	if err != nil {
		return nil, err
	}
	t, err := a.Catalog.RegisterTable(ctx, c.Change(), c.Warehouse, catalog.RegisterTable{
		Identifier: id, MetadataLocation: usertext.Location(req.MetadataLocation), Overwrite: req.Overwrite,
	})
	if err != nil {
		return nil, err
	}
	if visible, ok := c.LimitReading(ctx, reading, t.Source).Outline(); ok {
		return outlineReply(t, visible, "")
	}
	access, _ := a.accessAfter(ctx, c, tableResource(c, id), t) // the client can load the table for its credentials
	return tableReply(ctx, c, t, reading, access)
}

func (a *api) unregisterTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	reading, err := c.ReadingOrOutline(ctx, onTable(c))
	if err != nil {
		return nil, err
	}
	// Require access to the table's files. The response contains the metadata location. With that location, the caller could register the
	// table under a name that no policy protects, and then read the files.
	switch access, err := c.FileAccess(ctx, onTable(c)); {
	case err != nil:
		return nil, err
	case access == authz.AccessNone:
		return nil, &authz.Denial{Action: authz.ActionLoadTable, Resource: onTable(c), Access: authz.AccessRead}
	}
	if err := c.RequireSourceOf(ctx, onTable(c)); err != nil {
		return nil, err
	}
	t, err := a.Catalog.UnregisterTable(ctx, c.Change(), c.Warehouse, c.Identifier())
	if err != nil {
		return nil, err
	}
	if visible, ok := c.LimitReading(ctx, reading, t.Source).Outline(); ok { // Without the file, the table would be lost.
		return outlineReply(t, visible, t.MetadataLocation)
	}
	rep, err := tableReply(ctx, c, t, reading, nil)
	if err == nil {
		// The table can't be loaded any more, so the response gets no ETag and is not cached.
		rep.ETag, rep.Document = "", serve.Document{}
	}
	return rep, err
}
