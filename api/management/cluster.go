package management

import (
	"context"
	"net"
	"time"

	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Cluster shows and changes the cluster. Changes are idempotent.
type Cluster interface {
	// Status returns the state of the cluster and its members. It works without a
	// leader.
	Status(ctx context.Context) (*ClusterStatus, error)
	// CatchUp waits until this node has everything that was acknowledged before the
	// call.
	CatchUp(ctx context.Context) error
	// Join makes this node join the cluster at some gossip addresses.
	Join(ctx context.Context, addresses []string) error
	// Leave removes this node from its cluster permanently.
	Leave(ctx context.Context) error
	// Transfer makes a voter the leader, or any voter if id is "".
	Transfer(ctx context.Context, id string) error
	// Remove removes a node from the cluster permanently.
	Remove(ctx context.Context, id string) error
	// Promote makes a node a voter.
	Promote(ctx context.Context, id string) error
	// Demote makes a node a nonvoter.
	Demote(ctx context.Context, id string) error
	// FinishUpgrade makes an upgrade final, and returns the command version in use.
	FinishUpgrade(ctx context.Context) (uint32, error)
	// Keep makes a cluster that has met its successor take changes again.
	Keep(ctx context.Context) error
	// Verify compares the states of all nodes. If deep is true, they also read their
	// disks.
	Verify(ctx context.Context, deep bool) (*ClusterVerification, error)
	// NodeID returns this node's ID.
	NodeID() string

	Keyring
	Timekeeping
	LogLevels
	Support
}

// ClusterStatus is the state of a cluster.
type ClusterStatus struct {
	ClusterID          *string      `json:"cluster_id" doc:"Null until the first election."`
	Leader             *string      `json:"leader" doc:"The leader's id. Null if there is none."`
	Term               uint64       `json:"term"`
	CommitIndex        uint64       `json:"commit_index"`
	FailureTolerance   int          `json:"failure_tolerance" schema:"minimum: 0" doc:"Number of voters that can still fail before writes stop. 0 without a leader."`
	Successor          string       `json:"successor,omitempty" doc:"The cluster that was restored or recovered from this one, which takes no changes therefore. Missing if there is none."`
	Drill              bool         `json:"drill,omitempty" doc:"True if the cluster is a restore drill, which is read only. Missing otherwise."`
	SnapshotAgeSeconds *float64     `json:"snapshot_age_seconds" doc:"Age of the newest backup. Null if none is known."`
	Warnings           []string     `json:"warnings" doc:"Problems that an operator should fix, one line each."`
	Members            []Member     `json:"members"`
	Leaders            []Leadership `json:"leaders" doc:"The last leaders that the answering node has known since its start, the latest first."`
	History            *History     `json:"history" doc:"As the answering node knows it. Null until all members keep history."`
}

// Leadership is the time from which on a node knew a leader.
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

// KeptCluster is the result of keeping a cluster.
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

// recheckRights wraps the handler of a change that is no transaction and so can't carry
// the evidence for the right to it. It checks the evidence again in a state with
// everything that was acknowledged before.
func (a *api) recheckRights(change serve.Handler) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		if err := a.Cluster.CatchUp(ctx); err != nil {
			return nil, err
		}
		if err := c.Recheck(ctx); err != nil {
			return nil, err
		}
		return change(ctx, c)
	}
}

func (a *api) clusterStatus(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	status, err := a.Cluster.Status(ctx)
	if err != nil {
		return nil, err
	}
	if history, err := a.History.Status(ctx, ledger.Read{Consistency: cluster.Local}); err == nil { // the status matters most if the state is unreadable
		if status.History = historyOf(history); history.PurgesOnHold && !status.Drill {
			status.Warnings = append(status.Warnings, "all purges are on hold since a restore, recovery or revert: if this cluster is production and not a copy, run floeberg cluster activate")
		}
	}
	return serve.JSON(0, status)
}

func (a *api) listMembers(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	status, err := a.Cluster.Status(ctx)
	if err != nil {
		return nil, err
	}
	return serve.JSON(0, MemberList{Members: status.Members})
}

func (a *api) join(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var raw struct {
		Addresses []*string `json:"addresses"`
	}
	if err := jsonbody.Decode(c.Body, &raw); err != nil {
		return nil, err
	}
	addresses, err := jsonbody.Names("addresses", raw.Addresses)
	if err != nil {
		return nil, err
	}
	if len(addresses) == 0 {
		return nil, jsonbody.Fault("addresses", "must name at least one gossip address of the cluster, such as 10.0.0.1:8183")
	}
	for _, address := range addresses {
		if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
			return nil, jsonbody.Fault("addresses", "must be gossip addresses such as 10.0.0.1:8183, not %q", address)
		}
	}
	if err := a.Cluster.Join(ctx, addresses); err != nil {
		return nil, err
	}
	return serve.JSON(0, MembershipChange{ID: a.Cluster.NodeID(), Result: "joined"})
}

func (a *api) leave(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	if err := a.Cluster.Leave(ctx); err != nil {
		return nil, err
	}
	return serve.JSON(0, MembershipChange{ID: a.Cluster.NodeID(), Result: "left"})
}

func (a *api) transfer(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	var to TransferRequest
	if len(c.Body) > 0 {
		if err := jsonbody.Decode(c.Body, &to); err != nil {
			return nil, err
		}
	}
	if err := a.Cluster.Transfer(ctx, to.To); err != nil {
		return nil, err
	}
	leader := to.To
	if leader == "" {
		// This node knows the new leader once it has heard from it.
		if err := a.Cluster.CatchUp(ctx); err != nil {
			return nil, err
		}
		status, err := a.Cluster.Status(ctx)
		if err != nil {
			return nil, err
		}
		if status.Leader != nil {
			leader = *status.Leader
		}
	}
	c.Target().Object.Name = leader
	return serve.JSON(0, MembershipChange{ID: leader, Result: "leads"})
}

func (a *api) finishUpgrade(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	version, err := a.Cluster.FinishUpgrade(ctx)
	return jsonReply(&FinishedUpgrade{CommandVersion: version}, err)
}

func (a *api) keepCluster(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	return jsonReply(&KeptCluster{TakesChanges: true}, a.Cluster.Keep(ctx))
}

func (a *api) activateCluster(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	index, err := a.Maintenance.Activate(ctx, c.Change())
	if err != nil {
		return nil, err
	}
	status, err := a.Maintenance.Status(ctx, ledger.Read{}, nil)
	if err != nil {
		return nil, err
	}
	done := ActivatedCluster{MaintenancePaused: status.Paused != ""}
	if a.Supersede != nil {
		if err := a.Supersede(ctx); err != nil {
			done.Warnings = []string{"the old cluster will not stop by itself; erase its machines, or fix its backup store and run floeberg cluster activate again: " + err.Error()}
		}
	}
	return serve.JSON(index, done)
}

// onMember returns the handler for a change of the node in the path.
func (a *api) onMember(result string, change func(context.Context, string) error) serve.Handler {
	return func(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
		id := c.Param("node")
		if err := change(ctx, id); err != nil {
			return nil, err
		}
		return serve.JSON(0, MembershipChange{ID: id, Result: result})
	}
}
