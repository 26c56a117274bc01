package tables

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
)

// maxOverviews limits the work and the memory of one page.
const maxOverviews = 100

// overviewPage returns the requested page of a list. Its filter admits the objects that the caller may load.
func overviewPage(ctx context.Context, c *serve.Call, in authz.Resource, kind authz.Kind) (ledger.Page, error) {
	p, err := route.Page(c)
	if err != nil {
		return p, err
	}
	if p.Size == 0 || p.Size > maxOverviews {
		p.Size = maxOverviews
	}
	p.Filter, err = c.Filter(ctx, kind.LoadAction(), in, kind)
	return p, err
}

// overviewOf returns an entry with the fields that no mask or filter hides.
func overviewOf(found *catalog.Overview) management.Overview {
	comment := strings.ToValidUTF8(usertext.Excerpt(found.Comment), "") // Excerpt can cut a character in two.
	entry := management.Overview{Name: found.Name, Comment: comment, Labels: map[string]string{}}
	maps.Copy(entry.Labels, found.Labels)
	return entry
}

// onParent returns the namespace in the parameter "parent", or else the warehouse.
func onParent(c *serve.Call) authz.Resource {
	on := route.OnWarehouse(c)
	if parent := serve.SplitNamespace(c.Query.Get("parent")); len(parent) > 0 {
		on.Kind, on.Namespace = authz.KindNamespace, parent
	}
	return on
}

func (a *API) listNamespaces(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.OverviewList], error) {
	in := onParent(c)
	p, err := overviewPage(ctx, c, in, authz.KindNamespace)
	if err != nil {
		return nil, err
	}
	list, err := a.Catalog.ListNamespaceOverviews(ctx, c.Read, in.Warehouse, in.Namespace, p)
	if err != nil {
		return nil, err
	}
	defer list.Close()
	out := management.OverviewList{Entries: []management.Overview{}}
	out.NextPageToken, err = list.Each(ctx, func(found catalog.Overview) error {
		out.Entries = append(out.Entries, overviewOf(&found))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return route.JSON(list.Index, out)
}

// listOverviews returns a handler that lists a namespace's tables or views, depending on kind. The list has only the objects that
// the caller may load.
func (a *API) listOverviews(kind authz.Kind) route.Handler[management.None, management.OverviewList] {
	return func(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.OverviewList], error) {
		in := route.OnNamespace(c)
		p, err := overviewPage(ctx, c, in, kind)
		if err != nil {
			return nil, err
		}
		list, err := a.Catalog.ListOverviews(ctx, c.Read, in.Warehouse, in.Namespace, kind == authz.KindView, p)
		if err != nil {
			return nil, err
		}
		defer list.Close()
		out := management.OverviewList{Entries: []management.Overview{}}
		var summaries []maintenance.SnapshotSummary
		out.NextPageToken, err = list.Each(ctx, func(found catalog.Overview) error {
			entry := overviewOf(&found)
			visible := catalog.Whole
			if kind == authz.KindTable {
				visible = c.VisibilityOf(ctx, authz.Resource{Kind: kind, Warehouse: in.Warehouse, Namespace: in.Namespace, Name: found.Name}, found.Source)
			}
			if entry.Restricted, entry.Filtered = visible != catalog.Whole, visible == catalog.WithoutCounts; !entry.Filtered {
				entry.Counts = found.Counts
				table := catalog.Identifier{Namespace: in.Namespace, Name: found.Name}
				summaries = append(summaries, maintenance.SnapshotSummary{Table: table, ManifestList: found.ManifestList, Summary: entry.Counts})
			}
			if updated := time.UnixMilli(found.UpdatedMs).UTC(); updated.Year() >= 0 && updated.Year() <= 9999 { // JSON can't encode other years
				entry.UpdatedAt = &updated
			}
			out.Entries = append(out.Entries, entry)
			return nil
		})
		if err != nil {
			return nil, err
		}
		a.Maintenance.CompleteTotals(ctx, c.Read, in.Warehouse, summaries...)
		return route.JSON(list.Index, out)
	}
}
