package rest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/inherit"
)

func (a *api) listNamespaces(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
	if err != nil {
		return nil, err
	}
	if p.Filter, err = c.Filter(ctx, authz.ActionLoadNamespace, onParent(c), authz.KindNamespace); err != nil {
		return nil, err
	}
	list, err := a.Catalog.ListNamespaces(ctx, c.Read, c.Warehouse, serve.SplitNamespace(c.Query.Get("parent")), p)
	if err != nil {
		return nil, err
	}
	return listing(c, list, "namespaces", func(dst []byte, path catalog.Namespace) []byte {
		return wire.AppendNamespace(dst, path)
	}), nil
}

// createNamespace creates a namespace. This handler performs the permission check, because the parent namespace is named only in the request
// body.
func (a *api) createNamespace(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req, err := serve.Parsed(c, wire.ParseCreateNamespace)
	if err != nil {
		return nil, err
	}
	if err := newNamespace(req.Namespace); err != nil {
		return nil, err
	}
	on := namespaceResource(c, req.Namespace)
	if a.existsForWriter(ctx, c, on) {
		return nil, catalog.NamespaceTaken(req.Namespace)
	}
	if err := c.Require(ctx, authz.OpCreate.On(on)); err != nil {
		return nil, err
	}
	info, err := a.Catalog.CreateNamespace(ctx, c.Change(), c.Warehouse, req.Namespace, req.Properties)
	if err != nil {
		return nil, err
	}
	return namespaceReply(info), nil
}

// existsForWriter reports whether the namespace exists and the caller is only a writer. Here, a writer is a caller that has a grant to write
// in the namespace, but no permission to create the namespace. If such a caller tries to create the existing namespace, the response must be a
// conflict instead of a denial. Jobs run "create namespace if not exists" before they write, and tolerate only a conflict.
func (a *api) existsForWriter(ctx context.Context, c *serve.Call, on authz.Resource) bool {
	if creates, err := c.Decide(ctx, authz.ActionCreateNamespace, on.Parent()); err != nil || !creates.LacksPermit() {
		return false
	}
	// Load the namespace before checking the grant. The load makes the node catch up, so the check also sees a grant that was just created.
	if _, err := a.Catalog.LoadNamespace(ctx, c.Read, c.Warehouse, on.Namespace); err != nil {
		return false
	}
	writes, err := c.Decide(ctx, authz.ActionCreateTable, on)
	return err == nil && writes.Granted && c.Sees(ctx, authz.ActionLoadNamespace, on)
}

func (a *api) loadNamespace(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	info, err := a.Catalog.LoadNamespace(ctx, c.Read, c.Warehouse, c.Namespace)
	if err != nil {
		return nil, err
	}
	return namespaceReply(info), nil
}

func (a *api) namespaceExists(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	info, err := a.Catalog.LoadNamespace(ctx, c.Read, c.Warehouse, c.Namespace)
	if err != nil {
		return nil, err
	}
	return serve.NoContent(info.Index, nil)
}

func (a *api) dropNamespace(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	return serve.NoContent(a.Catalog.DropNamespace(ctx, c.Change(), c.Warehouse, c.Namespace))
}

func (a *api) updateProperties(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	req, err := wire.ParseUpdateProperties(c.Body)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(append(slices.Collect(maps.Keys(req.Updates)), req.Removals...), inherit.IsNew) {
		if err = c.Require(ctx, authz.OpChangeInherited.On(onNamespace(c))); errors.Is(err, authz.ErrDenied) {
			err = fmt.Errorf("%w, to change a property that its tables inherit", err)
		}
		if err != nil {
			return nil, err
		}
	}
	done, err := a.Catalog.UpdateNamespaceProperties(ctx, c.Change(), c.Warehouse, c.Namespace, req.Removals, req.Updates)
	if err != nil {
		return nil, err
	}
	return serve.JSON(done.Index, wire.UpdatedProperties{
		Updated: notNull(done.Updated), Removed: notNull(done.Removed), Missing: notNull(done.Missing),
	})
}

func namespaceReply(info *catalog.NamespaceInfo) *serve.Reply {
	shown := wire.Namespace{Namespace: info.Path, Properties: info.Properties}
	return &serve.Reply{Status: http.StatusOK, Body: [][]byte{shown.JSON()}, Index: info.Index}
}

// notNull replaces a nil slice with an empty one, so that JSON encodes it as [] instead of null.
func notNull(in []string) []string {
	if in == nil {
		return []string{}
	}
	return in
}

func newNamespace(path []string) error {
	if len(path) == 0 {
		return serve.BadRequest("Invalid namespace: it must have at least one level")
	}
	for _, level := range path {
		if err := serve.NewName("namespace level", level); err != nil {
			return err
		}
	}
	return nil
}
