package tables

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/search"
)

func (a *API) search(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.SearchResult], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	query := search.Query{Text: c.Query.Get("q"), Warehouse: c.Query.Get(route.WarehouseQuery), Token: p.Token, Size: p.Size}
	byNamespace := c.ByNamespace()
	found, err := a.Search.Find(ctx, c.Read, query, func(h *search.Hit) bool {
		on := serve.Resource(catalog.ObjectKind(h.Kind), h.Warehouse, catalog.LabelledName{Path: h.Path()})
		possible, err := byNamespace.MightAllow(on.Kind.LoadAction(), on)
		return (possible || err != nil) && c.Sees(ctx, on.Kind.LoadAction(), on)
	})
	if err != nil {
		return nil, err
	}
	out := management.SearchResult{Hits: []management.SearchHit{}, OnlyNames: found.OnlyNames, NextPageToken: found.Next}
	for _, h := range found.Hits {
		hit := management.SearchHit{Kind: string(h.Kind), Warehouse: h.Warehouse, Namespace: h.Namespace, Name: h.Name, Matches: []management.SearchMatch{}}
		hit.Restricted = h.Kind == search.Table && c.Visibility(ctx, authz.Resource{Kind: authz.KindTable, Warehouse: h.Warehouse, Namespace: h.Namespace, Name: h.Name}) != catalog.Whole
		for _, m := range h.Matches {
			hit.Matches = append(hit.Matches, management.SearchMatch{In: string(m.Place), Column: m.Column, Text: m.Text})
		}
		out.Hits = append(out.Hits, hit)
	}
	return route.JSON(found.Index, out)
}
