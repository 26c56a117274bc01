package rest

import (
	"bytes"
	"context"
	"net/http"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

func (a *api) listViews(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	if p.Filter, err = c.Filter(ctx, authz.ActionLoadView, onNamespace(c), authz.KindView); err != nil {
		return nil, err
	}
	list, err := a.Catalog.ListViews(ctx, c.Read, c.Warehouse, c.Namespace, p)
	if err != nil {
		return nil, err
	}
	return identifiers(c, list), nil
}

func (a *api) createView(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req, err := wire.ParseCreateView(c.Body)
	if err != nil {
		return nil, err
	}
	id := catalog.Identifier{Namespace: c.Namespace, Name: req.Name}
	if err := requireNew(ctx, c, authz.OpCreate.On(viewResource(c, id))); err != nil {
		return nil, err
	}
	v, err := a.Catalog.CreateView(ctx, c.Change(), c.Warehouse, catalog.CreateView{
		Identifier: id,
		Location:   usertext.Location(req.Location), Schema: req.Schema, Version: req.Version, Properties: req.Properties,
	})
	if err != nil {
		return nil, err
	}
	return viewReply(c, v)
}

func (a *api) registerView(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req, err := wire.ParseRegisterView(c.Body)
	if err != nil {
		return nil, err
	}
	id := catalog.Identifier{Namespace: c.Namespace, Name: req.Name}
	if err := requireNew(ctx, c, authz.OpRegister.On(viewResource(c, id))); err != nil {
		return nil, err
	}
	v, err := a.Catalog.RegisterView(ctx, c.Change(), c.Warehouse, catalog.RegisterView{
		Identifier: id, MetadataLocation: usertext.Location(req.MetadataLocation),
	})
	if err != nil {
		return nil, err
	}
	return viewReply(c, v)
}

func (a *api) loadView(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	v, err := a.Catalog.LoadView(ctx, c.Read, c.Warehouse, c.Identifier())
	if err != nil {
		return nil, err
	}
	if c.Read.Revision != 0 && c.UsesJava() {
		return pastViewReply(c, *v)
	}
	if tag := viewTag(c, v); serve.MatchesETag(c.Request.Header, tag) {
		return &serve.Reply{Status: http.StatusNotModified, ETag: tag, Index: v.Index}, nil
	}
	return viewReply(c, v)
}

// pastViewReply returns a past version of a view, modified so that a query of the view fails in Trino. The unmodified view would read the
// current tables instead of the past ones, because a Trino view names the Trino catalog in which it was created.
//
// An error response is not an option: Trino would not show the message, and every listing of the catalog's columns would fail.
func pastViewReply(c *serve.Call, v catalog.View) (*serve.Reply, error) {
	view, err := iceberg.ParseView(bytes.Join(v.Metadata, nil))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if failing := view.FailingIn("trino", "a view of the past would read the current tables: run its query on the tables of this catalog"); failing != nil {
		v.Metadata = [][]byte{failing}
	}
	return viewReply(c, &v)
}

func viewReply(c *serve.Call, v *catalog.View) (*serve.Reply, error) {
	shown := wire.Loaded{MetadataLocation: v.MetadataLocation, Metadata: v.Metadata, Access: &wire.Access{Config: map[string]string{}}, Labels: labelsOf(&v.Labels)}
	body, err := shown.Pieces()
	if err != nil {
		return nil, err
	}
	return &serve.Reply{Status: http.StatusOK, Body: body, ETag: viewTag(c, v), Index: v.Index}, nil
}

func (a *api) viewExists(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Catalog.ViewExists(ctx, c.Read, c.Warehouse, c.Identifier()))
}

func (a *api) replaceView(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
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
	v, err := a.Catalog.ReplaceView(ctx, c.Change(), c.Warehouse, catalog.ReplaceView{
		Identifier: c.Identifier(), Requirements: requirements, Updates: updates,
	})
	if err != nil {
		return nil, err
	}
	return viewReply(c, v)
}

func (a *api) dropView(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Catalog.DropView(ctx, c.Change(), c.Warehouse, c.Identifier()))
}
