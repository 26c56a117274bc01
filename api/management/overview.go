package management

import (
	"context"
	"maps"
	"time"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/catalog"
)

// OverviewList is one page of the tables or of the views in a namespace.
type OverviewList struct {
	Entries       []Overview `json:"entries"`
	NextPageToken string     `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

// Overview is a table or a view in a list.
type Overview struct {
	Name       string            `json:"name"`
	Labels     map[string]string `json:"labels"`
	Restricted bool              `json:"restricted" doc:"True if policies hide rows or columns from the caller. The fields below are then null."`
	UpdatedAt  *time.Time        `json:"updated_at" doc:"The last change of the metadata."`
	Counts     map[string]string `json:"counts" nullable:"true" doc:"The numbers whose names begin with total- or added- in the summary of a table's current snapshot. Null if it has none."`
}

func onNamespace(c *serve.Call) authz.Resource {
	return authz.Resource{Kind: authz.KindNamespace, Warehouse: c.Param("warehouse"), Namespace: c.Namespace}
}

// maxOverviews limits the work and the memory of one page.
const maxOverviews = 100

// listOverviews returns the handler that lists the entries of a kind that the caller may load.
func (a *api) listOverviews(kind authz.Kind) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		p, err := page(c)
		if err != nil {
			return nil, err
		}
		if p.Size == 0 || p.Size > maxOverviews {
			p.Size = maxOverviews
		}
		in := onNamespace(c)
		if p.Filter, err = c.Filter(ctx, kind.LoadAction(), in, kind); err != nil {
			return nil, err
		}
		list, err := a.Catalog.ListOverviews(ctx, c.Read, in.Warehouse, in.Namespace, kind == authz.KindView, p)
		if err != nil {
			return nil, err
		}
		defer list.Close()
		out := OverviewList{Entries: []Overview{}}
		out.NextPageToken, err = list.Each(ctx, func(found catalog.Overview) error {
			entry := Overview{Name: found.Name, Labels: map[string]string{}}
			maps.Copy(entry.Labels, found.Labels)
			entry.Restricted = kind == authz.KindTable && c.Restricted(ctx, authz.Resource{Kind: kind, Warehouse: in.Warehouse, Namespace: in.Namespace, Name: found.Name})
			if !entry.Restricted {
				updated := time.UnixMilli(found.UpdatedMs).UTC()
				if entry.Counts = found.Counts; updated.Year() >= 0 && updated.Year() <= 9999 { // JSON has no other years
					entry.UpdatedAt = &updated
				}
			}
			out.Entries = append(out.Entries, entry)
			return nil
		})
		if err != nil {
			return nil, err
		}
		return serve.JSON(list.Index, out)
	}
}
