package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/traffic"
)

func (a *API) showTraffic(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.Traffic], error) {
	out := management.Traffic{StepSeconds: int(traffic.Step.Seconds()), Intervals: []management.TrafficInterval{}, Missing: []management.MissingNode{}}
	if a.Traffic == nil {
		return route.JSON(0, out)
	}
	all := traffic.Gather(ctx, a.Traffic)
	for _, node := range all.Missing {
		out.Missing = append(out.Missing, management.MissingNode(node))
	}
	for i := range all.Intervals {
		sum := &all.Intervals[i]
		out.Intervals = append(out.Intervals, management.TrafficInterval{
			Start: sum.Start, Nodes: sum.Nodes, Requests: sum.Requests, ClientErrors: sum.ClientErrors, ServerErrors: sum.ServerErrors,
			P50Seconds: sum.Quantile(.5), P99Seconds: sum.Quantile(.99),
		})
	}
	return route.JSON(0, out)
}
