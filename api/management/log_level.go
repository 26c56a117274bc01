package management

import (
	"context"
	"net/http"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

// LogLevels shows and changes the log level of running nodes.
type LogLevels interface {
	// ApplyLogLevel applies a change and returns the level of each node that it is for. An empty
	// change returns the levels of all nodes. It works without a leader.
	ApplyLogLevel(ctx context.Context, change LogLevelChange) ([]NodeLogLevel, error)
}

// LogLevelChange sets the log level of some nodes until they restart.
type LogLevelChange struct {
	// Level is debug, info, warn or error.
	Level string `json:"level"`
	// Nodes are the ids of the nodes; none means all.
	Nodes []string `json:"nodes"`
}

// NodeLogLevel is the log level of one node.
type NodeLogLevel struct {
	Node string `json:"node"`
	// Level is null if the node did not answer.
	Level *string `json:"level"`
	// Error explains why the node failed or did not answer; null if it succeeded.
	Error *string `json:"error"`
}

// LogLevelState has the log levels of nodes.
type LogLevelState struct {
	Nodes []NodeLogLevel `json:"nodes"`
}

func (a *api) logLevelRoutes() []serve.Route {
	return []serve.Route{
		{Method: http.MethodGet, Path: pathLogLevel, Action: authz.ActionShowCluster, Resource: onCluster, Operates: true, Handle: a.applyLogLevel},
		{Method: http.MethodPost, Path: pathLogLevel, Action: authz.ActionManageCluster, Resource: onCluster, Operates: true, Change: true, Operation: "SetLogLevel", Targets: loggingNodes, Body: true, Handle: a.applyLogLevel},
	}
}

func (a *api) applyLogLevel(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var change LogLevelChange
	if c.Route.Change {
		if err := jsonbody.Decode(c.Body, &change); err != nil {
			return nil, err
		}
		if change.Level == "" {
			return nil, jsonbody.Fault("level", "must be debug, info, warn or error")
		}
	}
	nodes, err := a.Cluster.ApplyLogLevel(ctx, change)
	return jsonReply(LogLevelState{Nodes: nodes}, err)
}
