package traffic

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/internal/base/peers"
)

// Service is the name of the service that History.Handle implements.
const Service = "traffic"

// gatherTimeout is short, because the console's first page waits for the result.
const gatherTimeout = time.Second

// Cluster holds the summed request counts of all nodes that responded.
type Cluster struct {
	// Intervals are sorted by time. Intervals for which no node has data are omitted.
	Intervals []Sum
	// Missing lists the nodes that did not respond, each with the reason.
	Missing []MissingNode
}

// Sum holds the request counts of one interval, summed over the nodes.
type Sum struct {
	Interval
	// Nodes is the number of nodes that reported counts for the interval. A node loses its counts when it restarts.
	Nodes int
}

// MissingNode is a node whose request counts could not be fetched.
type MissingNode struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// Gather adds up the histories of all nodes.
func Gather(ctx context.Context, all peers.Peers) Cluster {
	var out Cluster
	first := currentStart().Add(-Span)
	sums := make([]Sum, Span/Step+1)
	for _, reply := range peers.Ask[[]Interval](ctx, gatherTimeout, all, all.Nodes(), nil) {
		if reply.Err != nil {
			out.Missing = append(out.Missing, MissingNode{reply.Node, reply.Err.Error()})
			continue
		}
		for i := range reply.Response {
			one := &reply.Response[i]
			// Skip intervals outside the window, which occur if the other node's clock differs.
			if at := int(one.Start.Sub(first) / Step); at >= 0 && at < len(sums) {
				sums[at].Start = one.Start
				sums[at].Nodes++
				sums[at].addDifference(&one.Counts, &Counts{})
			}
		}
	}
	for i := range sums {
		if sums[i].Nodes > 0 {
			out.Intervals = append(out.Intervals, sums[i])
		}
	}
	return out
}
