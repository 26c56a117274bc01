package rest

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"sync"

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
	id, err := newIdentifier(ctx, c, "table name", req.Name)
	if err != nil {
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
		return nil, err // nothing was changed, and the client can't load the table for its credentials
	}
	rep, err := tableReply(c, t, reading, access)
	if err == nil && req.StageCreate {
		// A staged table can't be loaded yet.
		rep.ETag, rep.Document = "", serve.Document{}
	}
	return rep, err
}

// tableReply returns the answer to a change of a table. Access is nil if the client has it already.
func tableReply(c *serve.Call, t *catalog.Table, reading serve.Reading, access *wire.Access) (*serve.Reply, error) {
	restrictions, err := reading.RestrictionsAfter(t.Metadata, document(t, false))
	if err != nil {
		return nil, err
	}
	if access == nil {
		t.Labels = catalog.Labels{} // the answer to a commit has none, so it can't have the ETag of one with labels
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
	reading, err := c.Reading(ctx, onTable(c))
	if err != nil {
		return nil, err
	}
	// The access is chosen when the node is as current as the read. Before, it may lack a new grant.
	chooseFiles := sync.OnceValues(func() (fileAccess, error) {
		return a.chooseAccess(ctx, c, onTable(c), accessDelegation(c.Request.Header))
	})
	held := "" // the client's ETag, if it is current
	opts := catalog.LoadOptions{Read: c.Read, RefsOnly: refs, WithToday: reading.Identity() != ""}
	if len(c.Request.Header.Values("If-None-Match")) > 0 {
		opts.Unless = func(t *catalog.Table) bool {
			files, err := chooseFiles()
			if tag := etag(c, t, refs, reading, files.identity(t)); err == nil && serve.MatchesETag(c.Request.Header, tag) {
				held = tag
			}
			return held != ""
		}
	}
	t, err := a.Catalog.LoadTable(ctx, c.Warehouse, c.Identifier(), opts)
	if err != nil {
		return nil, err
	}
	rep := &serve.Reply{Status: http.StatusOK, Index: t.Index}
	if held != "" {
		rep.Status, rep.ETag = http.StatusNotModified, held
		return rep, nil
	}
	limits, err := reading.Bind(t.Metadata, document(t, false), t.Today)
	if err != nil {
		return nil, err
	}
	files, err := chooseFiles()
	if err != nil {
		return nil, err
	}
	access, err := a.access(ctx, c, onTable(c), t, files)
	if err != nil {
		return nil, err
	}
	if len(limits.Masked()) > 0 {
		delete(access.Config, planningMode) // plans can't hide the values of identity partitions
	}
	rep.Document, rep.Secret = document(t, refs), access.HasSecrets()
	// New credentials may have another lifetime, so their period is known only now.
	rep.ETag = etag(c, t, refs, reading, files.identity(t))
	shown := wire.Loaded{MetadataLocation: t.MetadataLocation, Metadata: t.Metadata, Access: access, Restrictions: limits.JSON(), Labels: labelsOf(&t.Labels)}
	rep.Body, err = shown.Pieces()
	return rep, err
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
	req, err := wire.ParseCommit(c.Body)
	if err != nil {
		return nil, err
	}
	requirements, err := iceberg.ParseRequirements(req.Requirements)
	if err != nil {
		return nil, err
	}
	updates, err := iceberg.ParseUpdates(ctx, req.Updates)
	if err != nil {
		return nil, err
	}
	if iceberg.IsCreate(requirements) {
		if err := serve.NewName("table name", c.Name); err != nil {
			return nil, err
		}
		if err := authorizeCreate(ctx, c, c.Identifier()); err != nil {
			return nil, err
		}
	}
	rebase, err := rebaseChoice(c.Request.Header)
	if err != nil {
		return nil, err
	}
	reading, err := c.Reading(ctx, onTable(c))
	if err != nil {
		return nil, err
	}
	t, err := a.Catalog.CommitTable(ctx, c.Change(), c.Warehouse, catalog.CommitTable{
		Identifier: c.Identifier(), Requirements: requirements, Updates: updates, Body: c.Body, Rebase: rebase,
	})
	if err != nil {
		return nil, err
	}
	return tableReply(c, t, reading, nil)
}

func (a *api) dropTable(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	purge, err := purgeRequested(c)
	if err != nil {
		return nil, err
	}
	return serve.NoContent(a.Catalog.DropTable(ctx, c.Change(), c.Warehouse, c.Identifier(), purge))
}
