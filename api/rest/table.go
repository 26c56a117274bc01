package rest

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
)

func (a *api) listTables(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	if p.Filter, err = c.Filter(ctx, authz.ActionLoadTable, onNamespace(c), authz.KindTable); err != nil {
		return nil, err
	}
	list, err := a.Catalog.ListTables(ctx, c.Read, c.Warehouse, c.Namespace, p)
	if err != nil {
		return nil, err
	}
	return identifiers(c, list), nil
}

func (a *api) createTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req, err := serve.Parsed(c, wire.ParseCreateTable)
	if err != nil {
		return nil, err
	}
	id := catalog.Identifier{Namespace: c.Namespace, Name: req.Name}
	if err := requireNew(ctx, c, authz.OpCreate.On(tableResource(c, id))); err != nil {
		return nil, err
	}
	reading, err := c.Reading(ctx, tableResource(c, id))
	if err != nil {
		return nil, err
	}
	t, err := a.Catalog.CreateTable(ctx, c.Change(), c.Warehouse, catalog.CreateTable{
		Identifier: id,
		Location:   usertext.Location(req.Location), Schema: req.Schema, PartitionSpec: req.PartitionSpec,
		SortOrder: req.WriteOrder, Properties: req.Properties, Stage: req.StageCreate,
	})
	if err != nil {
		return nil, err
	}
	access, err := a.accessAfter(ctx, c, tableResource(c, id), t)
	if err != nil && req.StageCreate {
		return nil, err // nothing was changed yet, and the client can't get the credentials later by loading a staged table
	}
	rep, err := tableReply(ctx, c, t, reading, access)
	if err == nil && req.StageCreate {
		// A staged table can't be loaded yet, so the response gets no ETag and is not cached.
		rep.ETag, rep.Document = "", serve.Document{}
	}
	return rep, err
}

// tableReply returns the response to a change of a table. access is nil if the client already has its storage settings
// and credentials. If the caller may not read a clone's source, it gets an outline instead of an error, because the change was made.
func tableReply(ctx context.Context, c *serve.Call, t *catalog.Table, reading serve.Reading, access *wire.Access) (*serve.Reply, error) {
	if visible, ok := c.LimitReading(ctx, reading, t.Source).Outline(); ok {
		return outlineReply(t, visible, "")
	}
	restrictions, err := reading.RestrictionsAfter(t.Metadata, document(t, false))
	if err != nil {
		return nil, err
	}
	if access == nil {
		t.Labels = catalog.Labels{} // a commit response has no labels, so its ETag must differ from that of a response with labels
	}
	rep := &serve.Reply{Status: http.StatusOK, Document: document(t, false), ETag: etag(c, t, false, reading, ""), Index: t.Index, Secret: access.HasSecrets()}
	shown := wire.Loaded{MetadataLocation: t.MetadataLocation, Metadata: t.Metadata, Access: access, Restrictions: restrictions, Labels: labelsOf(&t.Labels)}
	rep.Body, err = shown.Pieces()
	return rep, err
}

func (a *api) loadTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	refs, err := refsOnly(c)
	if err != nil {
		return nil, err
	}
	reading, err := c.ReadingOrOutline(ctx, onTable(c))
	if err != nil {
		return nil, err
	}
	if visible, ok := reading.Outline(); ok {
		t, err := a.Catalog.LoadTable(ctx, c.Warehouse, c.Identifier(), catalog.LoadOptions{Read: c.Read, RefsOnly: refs})
		if err != nil {
			return nil, err
		}
		return outlineReply(t, min(visible, c.SourceVisibility(ctx, t.Source)), "")
	}
	// Choose the file access once, after the node has caught up for the read. Before that, the node's state may lack a new grant.
	var chosen *fileAccess
	chooseFiles := func(t *catalog.Table) (fileAccess, error) {
		if chosen != nil {
			return *chosen, nil
		}
		files, err := a.chooseAccess(ctx, c, onTable(c), t, accessDelegation(c.Request.Header))
		if err == nil {
			chosen = &files
		}
		return files, err
	}
	held := "" // the client's ETag, if it is current
	opts := catalog.LoadOptions{Read: c.Read, RefsOnly: refs, WithToday: reading.Identity() != ""}
	if len(c.Request.Header.Values("If-None-Match")) > 0 {
		opts.Unless = func(t *catalog.Table) bool {
			files, err := chooseFiles(t)
			if tag := etag(c, t, refs, reading, files.identity(t)); err == nil && serve.MatchesETag(c.Request.Header, tag) {
				held = tag
			}
			return held != "" && t.Source == nil // A clone's outline needs the document.
		}
	}
	t, err := a.Catalog.LoadTable(ctx, c.Warehouse, c.Identifier(), opts)
	if err != nil {
		return nil, err
	}
	if c.AcceptsOutline() {
		if visible := c.SourceVisibility(ctx, t.Source); visible != catalog.Whole {
			return outlineReply(t, visible, "")
		}
	}
	if err := c.RequireSource(ctx, t.Source); err != nil {
		return nil, err
	}
	c.RecordRead(ctx, onTable(c))
	rep := &serve.Reply{Status: http.StatusOK, Index: t.Index}
	if held != "" {
		rep.Status, rep.ETag = http.StatusNotModified, held
		return rep, nil
	}
	limits, err := reading.Bind(t.Metadata, document(t, false), t.Today)
	if err != nil {
		return nil, err
	}
	files, err := chooseFiles(t)
	if err != nil {
		return nil, err
	}
	access, err := a.access(ctx, c, onTable(c), t, files)
	if err != nil {
		return nil, err
	}
	if len(limits.Masked()) > 0 {
		delete(access.Config, planningMode) // a server-side plan can't mask the values of identity partitions
	}
	rep.Document, rep.Secret = document(t, refs), access.HasSecrets()
	// Compute the ETag after vending the credentials. The ETag depends on the lifetime of the credentials, and new credentials may have a
	// different lifetime than earlier ones.
	rep.ETag = etag(c, t, refs, reading, files.identity(t))
	shown := wire.Loaded{MetadataLocation: t.MetadataLocation, Metadata: t.Metadata, Access: access, Restrictions: limits.JSON(), Labels: labelsOf(&t.Labels)}
	rep.Body, err = shown.Pieces()
	return rep, err
}

// outlineReply returns a reply that contains a restricted table's outline. The reply omits the metadata location if
// metadataLocation is empty.
func outlineReply(t *catalog.Table, visible catalog.Visibility, metadataLocation string) (*serve.Reply, error) {
	outline, err := visible.Outline().Table(t.Metadata)
	if err != nil {
		return nil, err
	}
	shown := wire.Loaded{MetadataLocation: metadataLocation, Metadata: [][]byte{outline}, Labels: labelsOf(&t.Labels), Hidden: hiddenAt(visible)}
	body, err := shown.Pieces()
	return &serve.Reply{Status: http.StatusOK, Index: t.Index, Body: body, CacheControl: "no-store"}, err
}

// hiddenAt returns the API's keyword for the table details that are hidden at visibility v, or "" if no details are hidden.
func hiddenAt(v catalog.Visibility) string {
	return map[catalog.Visibility]string{catalog.WithoutFiles: management.HiddenFiles, catalog.WithoutCounts: management.HiddenCounts}[v]
}

func labelsOf(l *catalog.Labels) wire.Labels {
	out := wire.Labels{Object: l.Object}
	for id, labels := range l.Fields {
		out.Fields = append(out.Fields, wire.FieldLabels{ID: id, Labels: labels})
	}
	slices.SortFunc(out.Fields, func(a, b wire.FieldLabels) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

func (a *api) tableExists(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Catalog.TableExists(ctx, c.Read, c.Warehouse, c.Identifier()))
}

func (a *api) commitTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	body, err := wire.ParseCommit(c.Body)
	if err != nil {
		return nil, err
	}
	req, reading, err := checkCommit(ctx, c, c.Identifier(), body.Requirements, body.Updates)
	if err != nil {
		return nil, err
	}
	if req.Rebase, err = rebaseChoice(c.Request.Header); err != nil {
		return nil, err
	}
	req.Body = c.Body
	t, err := a.Catalog.CommitTable(ctx, c.Change(), c.Warehouse, req)
	if err != nil {
		return nil, err
	}
	return tableReply(ctx, c, t, reading, nil)
}

// checkCommit parses a commit to one table. The commit may be part of a transaction. Some commits need more permissions than authz.OpUpdate,
// and checkCommit checks those additional permissions.
func checkCommit(ctx context.Context, c *serve.Call, id catalog.Identifier, requirements, updates []byte) (req catalog.CommitTable, reading serve.Reading, err error) {
	req.Identifier = id
	if req.Requirements, err = iceberg.ParseRequirements(requirements); err != nil {
		return req, reading, err
	}
	if req.Updates, err = iceberg.ParseUpdates(ctx, updates); err != nil {
		return req, reading, err
	}
	table := tableResource(c, id)
	switch {
	case iceberg.IsCreate(req.Requirements):
		err = requireNew(ctx, c, authz.OpCreate.On(table))
	case slices.ContainsFunc(req.Updates, func(u iceberg.Update) bool { return u.Action() == "remove-schemas" }):
		err = c.Require(ctx, authz.OpRemoveSchemas.On(table))
	}
	if err == nil && !iceberg.IsCreate(req.Requirements) {
		err = c.RequireSourceOf(ctx, table) // A commit could have the clone's metadata written to another table's directory.
	}
	if err == nil {
		reading, err = c.ReadingOrOutline(ctx, table)
	}
	return req, reading, err
}

func (a *api) dropTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	purge, err := purgeRequested(c)
	if err != nil {
		return nil, err
	}
	if err := refuseClickHouseDrop(c.Request.UserAgent()); err != nil {
		return nil, err
	}
	return serve.NoContent(a.Catalog.DropTable(ctx, c.Change(), c.Warehouse, c.Identifier(), purge))
}
