package management

import (
	"time"
)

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
