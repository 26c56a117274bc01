package management

import (
	"context"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
)

// LogLevels shows and changes the log level of running nodes.
type LogLevels interface {
	// ApplyLogLevel applies a change and returns the level of each node that it is for. An empty
	// change returns the levels of all nodes. It works without a leader.
	ApplyLogLevel(ctx context.Context, change LogLevelChange) ([]NodeLogLevel, error)
}

// LogLevelChange sets the log level of some nodes until they restart.
type LogLevelChange struct {
	Level string   `json:"level" schema:"enum: [debug, info, warn, error]"`
	Nodes []string `json:"nodes" required:"false" nullable:"true" doc:"The ids of the nodes to change. None means all."`
}

// NodeLogLevel is the log level of one node.
type NodeLogLevel struct {
	Node  string  `json:"node" doc:"The id."`
	Level *string `json:"level" doc:"debug"`
	Error *string `json:"error" doc:"Why the node failed or does not respond."`
}

// LogLevelState has the log levels of nodes.
type LogLevelState struct {
	Nodes []NodeLogLevel `json:"nodes"`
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
