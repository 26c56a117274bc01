package management

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/traffic"
)

// Traffic has the requests to the Iceberg API of all nodes in the last hour.
type Traffic struct {
	StepSeconds int               `json:"step_seconds" doc:"The length of an interval."`
	Intervals   []TrafficInterval `json:"intervals" doc:"The oldest is first, and the last is still running. Intervals that no node has are left out."`
	Missing     []MissingNode     `json:"missing" doc:"Nodes that did not respond."`
}

// MissingNode is a node that did not respond.
type MissingNode struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// TrafficInterval has the requests that were answered in one interval.
type TrafficInterval struct {
	Start        time.Time `json:"start"`
	Nodes        int       `json:"nodes" schema:"minimum: 1" doc:"The number of nodes whose requests are counted."`
	Requests     uint64    `json:"requests"`
	ClientErrors uint64    `json:"client_errors" doc:"Responses with a status from 400 to 499."`
	ServerErrors uint64    `json:"server_errors" doc:"Responses with a status from 500."`
	P50Seconds   *float64  `json:"p50_seconds" doc:"An estimate of the median latency. Null without requests."`
	P99Seconds   *float64  `json:"p99_seconds" doc:"An estimate of the 99th percentile. Null without requests."`
}

func (a *api) showTraffic(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	out := Traffic{StepSeconds: int(traffic.Step.Seconds()), Intervals: []TrafficInterval{}, Missing: []MissingNode{}}
	if a.Traffic == nil {
		return serve.JSON(0, out)
	}
	all := traffic.Gather(ctx, a.Traffic)
	for _, node := range all.Missing {
		out.Missing = append(out.Missing, MissingNode(node))
	}
	for i := range all.Intervals {
		sum := &all.Intervals[i]
		out.Intervals = append(out.Intervals, TrafficInterval{
			Start: sum.Start, Nodes: sum.Nodes, Requests: sum.Requests, ClientErrors: sum.ClientErrors, ServerErrors: sum.ServerErrors,
			P50Seconds: sum.Quantile(.5), P99Seconds: sum.Quantile(.99),
		})
	}
	return serve.JSON(0, out)
}
