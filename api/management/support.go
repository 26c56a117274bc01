package management

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/serve"
)

// Support collects diagnostic data.
type Support interface {
	// Gather collects the data of every node, without secrets. For a node that does not
	// answer it returns the reason.
	Gather(ctx context.Context) ([]NodeSupport, error)
}

// NodeSupport is the data of one node.
type NodeSupport struct {
	Node    string           `json:"node" doc:"The id."`
	Files   []SupportFile    `json:"files"`
	Missing []MissingSupport `json:"missing" doc:"Files that could not be collected, with the reasons."`
}

// SupportFile is one file of a node's data.
type SupportFile struct {
	Name string `json:"name"`
	// Data is base64 in JSON.
	Data []byte `json:"data"`
}

// MissingSupport is a file that could not be collected.
type MissingSupport struct {
	Name   string `json:"name" doc:"The name of the file. Empty if all data of the node is missing."`
	Reason string `json:"reason"`
}

// SupportBundle is the data of all nodes.
type SupportBundle struct {
	GatheredAt time.Time     `json:"gathered_at"`
	Nodes      []NodeSupport `json:"nodes"`
}

func (a *api) gatherSupport(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	begun := time.Now().UTC()
	nodes, err := a.Cluster.Gather(ctx)
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, SupportBundle{GatheredAt: begun, Nodes: nodes})
}
