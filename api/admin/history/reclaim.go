package history

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/internal/catalog"
)

func (a *API) listReclaimable(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ReclaimableList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	list, next, err := a.History.ListReclaimable(ctx, c.Read, c.Param("warehouse"), serve.SplitNamespace(c.Query.Get("namespace")), p, c.Permissions())
	if err != nil {
		return nil, err
	}
	out := management.ReclaimableList{Tables: []management.Reclaimable{}, NextPageToken: next}
	for _, d := range list {
		out.Tables = append(out.Tables, management.Reclaimable{
			Path: d.Names[0].Path, ID: d.ID, Location: d.Location, DroppedAt: d.At, AgeSeconds: int64(d.Age / time.Second),
			By: management.Author{ID: d.Principal, Name: d.PrincipalName}, Bytes: d.Bytes, Undroppable: d.Undroppable, Exempt: d.Exempt,
			NeedsForce: d.NeedsForce, Measured: d.Measured, Filtered: d.Visibility == catalog.WithoutCounts,
		})
	}
	return route.JSON(0, out)
}
