package worker

import (
	"context"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/storage"
)

// A worker measures at most maxLanes tables at once, and at most one for each laneBytes of its memory limit.
const maxLanes, laneBytes = 8, 96 << 20

// measureInLanes carries out an order without parts. It measures several tables at once, because a small table mostly waits for the store.
// Each lane is a worker of its own, so that a table is confined to its own directories.
func measureInLanes(ctx context.Context, order *Order, node Node, store storage.Store) error {
	lanes := []int{0}
	for len(lanes) < int(min(memoryLimit()/laneBytes, maxLanes)) {
		reply, err := node(ctx, &Call{Op: OpLane})
		if err != nil {
			return err
		}
		if reply.Lane == 0 {
			break
		}
		lanes = append(lanes, reply.Lane)
	}
	node = oneAtATime(node)
	return parallel.Each(ctx, parallel.AtOnce(len(lanes)), lanes, func(ctx context.Context, _, lane int) error {
		inLane := func(ctx context.Context, c *Call) (*Reply, error) {
			c.Lane = lane
			return node(ctx, c)
		}
		return newWorker(order, inLane, newManifestCache(store, cacheBytes()/int64(len(lanes))), 1).measureTables(ctx)
	})
}

// oneAtATime makes a Node safe for concurrent use. After an error, or after the context of a call has ended, no call reaches the node.
// So a table is not reported as unreadable because another lane has failed.
func oneAtATime(node Node) Node {
	busy := make(chan struct{}, 1)
	var lost error
	return func(ctx context.Context, c *Call) (reply *Reply, _ error) {
		busy <- struct{}{}
		defer func() { <-busy }()
		if lost == nil {
			lost = ctx.Err()
		}
		if lost == nil {
			reply, lost = node(ctx, c)
		}
		return reply, lost
	}
}
