package management

import (
	"time"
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

// TrafficInterval has the requests that were completed in one interval.
type TrafficInterval struct {
	Start        time.Time `json:"start"`
	Nodes        int       `json:"nodes" schema:"minimum: 1" doc:"The number of nodes whose requests are counted."`
	Requests     uint64    `json:"requests"`
	ClientErrors uint64    `json:"client_errors" doc:"Responses with a status from 400 to 499."`
	ServerErrors uint64    `json:"server_errors" doc:"Responses with a status from 500."`
	P50Seconds   *float64  `json:"p50_seconds" doc:"An estimate of the median latency. Null without requests."`
	P99Seconds   *float64  `json:"p99_seconds" doc:"An estimate of the 99th percentile. Null without requests."`
}
