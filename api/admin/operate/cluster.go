package operate

import (
	"context"
	"net"

	"github.com/floeberg/floeberg/api/admin/history"
	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/jsonbody"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// Cluster shows and changes the cluster. Changes are idempotent.
type Cluster interface {
	// Status returns the state of the cluster and its members. It works without a
	// leader.
	Status(ctx context.Context) (*management.ClusterStatus, error)
	// CatchUp waits until this node has applied every change that was acknowledged before the call.
	CatchUp(ctx context.Context) error
	// Join makes this node join the cluster through the given gossip addresses.
	Join(ctx context.Context, addresses []string) error
	// Leave removes this node from its cluster permanently.
	Leave(ctx context.Context) error
	// Transfer transfers leadership to the voter with the id, or to any voter if id is "".
	Transfer(ctx context.Context, id string) error
	// Remove removes a node from the cluster permanently.
	Remove(ctx context.Context, id string) error
	// Promote makes a node a voter.
	Promote(ctx context.Context, id string) error
	// Demote makes a node a nonvoter.
	Demote(ctx context.Context, id string) error
	// FinishUpgrade makes an upgrade final, and returns the command version in use.
	FinishUpgrade(ctx context.Context) (uint32, error)
	// Keep makes this cluster accept changes again. A cluster stops accepting changes when it detects a successor: another cluster that was
	// restored or recovered from this one. After Keep, this cluster ignores that successor.
	Keep(ctx context.Context) error
	// Verify compares the states of all nodes. If deep is true, the nodes also read their disks.
	Verify(ctx context.Context, deep bool) (*management.ClusterVerification, error)
	// NodeID returns this node's ID.
	NodeID() string

	Keyring
	Timekeeping
	LogLevels
	Support
}

func (a *API) clusterStatus(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.ClusterStatus], error) {
	status, err := a.Cluster.Status(ctx)
	if err != nil {
		return nil, err
	}
	if s, err := a.History.Status(ctx, ledger.Read{Consistency: cluster.Local}); err == nil { // on error, still return the cluster's status
		status.History = history.Extent(s)
	}
	return route.JSON(0, *status)
}

func (a *API) listMembers(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.MemberList], error) {
	status, err := a.Cluster.Status(ctx)
	if err != nil {
		return nil, err
	}
	return route.JSON(0, management.MemberList{Members: status.Members})
}

func (a *API) join(ctx context.Context, _ *serve.Call, payload route.Body[management.JoinRequest]) (*route.Reply[management.MembershipChange], error) {
	var raw struct {
		management.JoinRequest
		Addresses []*string `json:"addresses"`
	}
	if err := payload.DecodeEmbedded(&raw, &raw.JoinRequest); err != nil {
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
	return route.JSON(0, management.MembershipChange{ID: a.Cluster.NodeID(), Result: "joined"})
}

func (a *API) leave(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.MembershipChange], error) {
	if err := a.Cluster.Leave(ctx); err != nil {
		return nil, err
	}
	return route.JSON(0, management.MembershipChange{ID: a.Cluster.NodeID(), Result: "left"})
}

func (a *API) transfer(ctx context.Context, c *serve.Call, payload route.Body[management.TransferRequest]) (*route.Reply[management.MembershipChange], error) {
	var to management.TransferRequest
	if len(c.Body) > 0 {
		if err := payload.Decode(&to); err != nil {
			return nil, err
		}
	}
	if err := a.Cluster.Transfer(ctx, to.To); err != nil {
		return nil, err
	}
	leader := to.To
	if leader == "" {
		// Wait until this node has heard from the new leader, so that the response names that leader.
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
	return route.JSON(0, management.MembershipChange{ID: leader, Result: "leads"})
}

func (a *API) finishUpgrade(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.FinishedUpgrade], error) {
	version, err := a.Cluster.FinishUpgrade(ctx)
	return route.JSONReply(&management.FinishedUpgrade{CommandVersion: version}, err)
}

func (a *API) keepCluster(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.KeptCluster], error) {
	return route.JSONReply(&management.KeptCluster{TakesChanges: true}, a.Cluster.Keep(ctx))
}

func (a *API) activateCluster(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ActivatedCluster], error) {
	index, err := a.Maintenance.Activate(ctx, c.Change())
	if err != nil {
		return nil, err
	}
	status, err := a.Maintenance.Status(ctx, ledger.Read{}, nil)
	if err != nil {
		return nil, err
	}
	done := management.ActivatedCluster{MaintenancePaused: status.Paused != ""}
	if a.Supersede != nil {
		if err := a.Supersede(ctx); err != nil {
			done.Warnings = []string{"the old cluster will not stop by itself; erase its machines, or fix its backup store and run floeberg cluster activate again: " + err.Error()}
		}
	}
	return route.JSON(index, done)
}

// onMember returns a handler that applies a membership change to the node named in the URL path.
func (a *API) onMember(result string, change func(context.Context, string) error) route.Handler[management.None, management.MembershipChange] {
	return func(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.MembershipChange], error) {
		id := c.Param("node")
		if err := change(ctx, id); err != nil {
			return nil, err
		}
		return route.JSON(0, management.MembershipChange{ID: id, Result: result})
	}
}

func thisNode(c *serve.Call) []serve.Target {
	return route.Target(audit.Resource{Kind: audit.KindNode, Name: c.NodeID()})
}

func newLeader(c *serve.Call) []serve.Target {
	return route.Target(audit.Resource{Kind: audit.KindNode, Name: route.LenientBody[management.TransferRequest](c).To})
}
