package operate

import (
	"context"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/ops/audit"
)

// LogLevels shows and changes the log level of running nodes.
type LogLevels interface {
	// ApplyLogLevel applies a change and returns the level of each node that the change targets. An empty change returns
	// the levels of all nodes. It works without a leader.
	ApplyLogLevel(ctx context.Context, change management.LogLevelChange) ([]management.NodeLogLevel, error)
}

func (a *API) showLogLevel(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.LogLevelState], error) {
	nodes, err := a.Cluster.ApplyLogLevel(ctx, management.LogLevelChange{})
	return route.JSONReply(&management.LogLevelState{Nodes: nodes}, err)
}

func (a *API) changeLogLevel(
	ctx context.Context, _ *serve.Call, payload route.Body[management.LogLevelChange],
) (*route.Reply[management.LogLevelState], error) {
	var change management.LogLevelChange
	if err := payload.Decode(&change); err != nil {
		return nil, err
	}
	if change.Level == "" {
		return nil, jsonbody.Fault("level", "must be debug, info, warn or error")
	}
	nodes, err := a.Cluster.ApplyLogLevel(ctx, change)
	return route.JSONReply(&management.LogLevelState{Nodes: nodes}, err)
}

func loggingNodes(c *serve.Call) (out []serve.Target) {
	for _, node := range route.LenientBody[management.LogLevelChange](c).Nodes {
		out = append(out, serve.Target{Object: audit.Resource{Kind: audit.KindNode, Name: node}})
	}
	return out
}
