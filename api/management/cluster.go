package management

import (
	"time"
)

// ClusterStatus is the state of a cluster.
type ClusterStatus struct {
	ClusterID          *string         `json:"cluster_id" doc:"Null until the first election."`
	Leader             *string         `json:"leader" doc:"The leader's id. Null if there is none."`
	Term               uint64          `json:"term"`
	CommitIndex        uint64          `json:"commit_index"`
	FailureTolerance   int             `json:"failure_tolerance" schema:"minimum: 0" doc:"Number of machines that can still fail before writes stop: the smaller of the spare voters and the spare proxies. 0 without a leader."`
	Successor          string          `json:"successor,omitempty" doc:"The cluster that was restored or recovered from this one, which takes no changes therefore. Missing if there is none."`
	Drill              bool            `json:"drill,omitempty" doc:"True if the cluster is a restore drill, which is read only. Missing otherwise."`
	SnapshotAgeSeconds *float64        `json:"snapshot_age_seconds" doc:"Age of the newest backup. Null if none is known."`
	Warnings           []string        `json:"warnings" doc:"The messages of the problems."`
	Problems           []HealthProblem `json:"problems" doc:"The worst first."`
	Members            []Member        `json:"members"`
	Proxies            []Proxy         `json:"proxies,omitempty" doc:"The proxies of the members that respond. Missing unless floeberg configures them."`
	VirtualIP          *VirtualIP      `json:"virtual_ip,omitempty" doc:"Missing if the proxies have none."`
	Leaders            []Leadership    `json:"leaders" doc:"The last leaders that the answering node has known since its start, the latest first."`
	History            *History        `json:"history" doc:"As the answering node knows it. Null until all members keep history."`
}

// Leadership records which leader a node knew, and since when.
type Leadership struct {
	Leader *string   `json:"leader" doc:"Null if the node knew none."`
	Term   uint64    `json:"term"`
	Since  time.Time `json:"since"`
}

// Member is a node of the cluster.
type Member struct {
	ID            string  `json:"id"`
	Role          string  `json:"role" schema:"enum: [leader, voter, nonvoter]"`
	Health        string  `json:"health" schema:"enum: [healthy, unhealthy, unreachable]" doc:"An unhealthy node answers, but is behind or has no contact to the leader. The warnings have the reason."`
	DegradedBy    string  `json:"degraded_by,omitempty" doc:"The code of a problem of this node that is critical, or has taken it out of the rotation. Missing if it has none."`
	HTTP          string  `json:"http" doc:"Address for clients."`
	Cluster       string  `json:"cluster" doc:"Address for other nodes."`
	Gossip        string  `json:"gossip"`
	Version       string  `json:"version" doc:"Version of the binary."`
	AppliedIndex  *uint64 `json:"applied_index" doc:"Null if the node does not respond."`
	Lag           *uint64 `json:"lag" doc:"Number of committed log entries that the node has not applied."`
	LastContactMs *int64  `json:"last_contact_ms" doc:"Time since the last contact with the leader. Null if there was none."`
	DiskFreeBytes *uint64 `json:"disk_free_bytes" doc:"Space that is left for the node's data. Null if unknown."`
}

// MemberList has the nodes of a cluster.
type MemberList struct {
	Members []Member `json:"members"`
}

// MembershipChange is the result of a membership change.
type MembershipChange struct {
	ID     string `json:"id" doc:"The id of the changed node."`
	Result string `json:"result" schema:"enum: [joined, left, removed, promoted, demoted, leads]"`
}

// FinishedUpgrade is the result of finishing an upgrade.
type FinishedUpgrade struct {
	CommandVersion uint32 `json:"command_version" schema:"minimum: 1" doc:"The command version in use."`
}

// KeptCluster is the response to a request that makes a cluster accept changes again. The cluster then ignores its successor. A successor is
// another cluster that was restored or recovered from this cluster.
type KeptCluster struct {
	TakesChanges bool `json:"takes_changes" doc:"Always true."`
}

// ActivatedCluster is the result of activating a cluster.
type ActivatedCluster struct {
	MaintenancePaused bool     `json:"maintenance_paused" doc:"True if an operator has paused maintenance, which activation does not change."`
	Warnings          []string `json:"warnings,omitempty" doc:"Why the old cluster will not stop by itself. Missing if nothing has failed."`
}

// JoinRequest has gossip addresses of a cluster.
type JoinRequest struct {
	Addresses []string `json:"addresses" schema:"items: {examples: ['10.0.0.1:8183']}, minItems: 1" doc:"Gossip addresses of nodes of the cluster."`
}

// TransferRequest names the new leader; "" is any voter.
type TransferRequest struct {
	To string `json:"to,omitempty" doc:"The id of the new leader. Default any voter."`
}
