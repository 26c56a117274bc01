// Package peers sends the same request to several nodes of a cluster.
package peers

import (
	"context"
	"encoding/json"
	"sync"
	"time"
)

// Peers sends requests to one component, such as the audit log, on any node of the cluster, including this node.
type Peers interface {
	// Nodes returns the ids of the nodes.
	Nodes() []string
	// Ask sends a request to that component on a node and returns the response.
	Ask(ctx context.Context, node string, request []byte) ([]byte, error)
}

// Reply is the response of a node, or the error of asking it.
type Reply[A any] struct {
	Node     string
	Response A
	Err      error
}

// Ask asks nodes concurrently and returns their replies in the given order. The request and the responses are JSON.
func Ask[A any](ctx context.Context, timeout time.Duration, p Peers, nodes []string, request any) []Reply[A] {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body, err := json.Marshal(request)
	out := make([]Reply[A], len(nodes))
	var all sync.WaitGroup
	for i, node := range nodes {
		out[i] = Reply[A]{Node: node, Err: err}
		if err != nil {
			continue
		}
		all.Go(func() {
			response, err := p.Ask(ctx, node, body)
			if err == nil {
				err = json.Unmarshal(response, &out[i].Response)
			}
			out[i].Err = err
		})
	}
	all.Wait()
	return out
}
