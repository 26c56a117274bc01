package tables

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
)

// listReports returns the metrics reports that engines have sent to this node about a table. Reports are not replicated. They reveal the
// queries of other users, so the permission to load the table is not enough.
func (a *API) listReports(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.Reports], error) {
	if err := c.AuthorizeFileNames(ctx, route.OnTable(c)); err != nil {
		return nil, err
	}
	list, err := a.Catalog.TableReports(ctx, c.Read, c.Param("warehouse"), c.Identifier())
	if err != nil {
		return nil, err
	}
	out := management.Reports{Reports: make([]management.Report, len(list))}
	for i, r := range list {
		timers := make(map[string]management.Timer, len(r.Timers))
		for name, timer := range r.Timers {
			timers[name] = management.Timer{Count: timer.Count, Seconds: timer.Total.Seconds()}
		}
		out.Reports[i] = management.Report{
			Kind: r.Kind, ReceivedAt: time.UnixMilli(int64(r.ReceivedMs)).UTC(), SnapshotID: r.SnapshotID, Operation: r.Operation,
			Counters: r.Counters, Timers: timers, Sent: r.Body,
		}
	}
	return route.JSON(0, out)
}
