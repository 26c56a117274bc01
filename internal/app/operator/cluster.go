// Package operator lets operators see and change the cluster: it implements the part of the
// management API that is about nodes.
package operator

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"

	"github.com/floeberg/floeberg/api/admin/operate"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/app/collector"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/ledger/timerepair"
)

// Cluster implements operate.Cluster.
type Cluster struct {
	*Support
	// Drill reports whether the cluster is a restore drill.
	Drill      func() bool
	TimeRepair *timerepair.Repair
	// LogLevel is the log level of this node, which HandleLogLevel changes.
	LogLevel *slog.LevelVar
	Logger   *slog.Logger
	Health   *collector.Collector
}

var _ operate.Cluster = (*Cluster)(nil)

// NodeID implements operate.Cluster.
func (c *Cluster) NodeID() string { return c.Node.ID() }

// Status implements operate.Cluster.
func (c *Cluster) Status(ctx context.Context) (*management.ClusterStatus, error) {
	o, err := c.Node.Overview(ctx)
	if err != nil {
		return nil, membershipError(c.NodeID(), err)
	}
	status := &management.ClusterStatus{
		ClusterID: optional(o.ClusterID), Leader: optional(o.Leader), Term: o.Term, CommitIndex: o.CommitIndex,
		FailureTolerance: o.FailureTolerance, Successor: o.Successor, Drill: c.Drill(),
		Members: make([]management.Member, 0, len(o.Members)), Leaders: []management.Leadership{},
	}
	for _, l := range c.Node.Leaders() {
		status.Leaders = append(status.Leaders, management.Leadership{Leader: optional(l.ID), Term: l.Term, Since: l.Since})
	}
	for i := range o.Members {
		status.Members = append(status.Members, memberOf(&o.Members[i]))
	}
	c.Health.Complete(ctx, status, o.Problems)
	return status, nil
}

// optional returns a pointer to text, or nil if text is empty, so that it is encoded as null in JSON.
func optional(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

func memberOf(m *cluster.MemberInfo) management.Member {
	out := management.Member{
		ID: m.ID, Role: m.Role, Health: m.Health, HTTP: m.HTTP, Cluster: m.Cluster, Gossip: m.Gossip, Version: m.Version,
	}
	if m.Health != cluster.HealthUnreachable {
		out.AppliedIndex, out.Lag = &m.AppliedIndex, &m.Lag
	}
	if m.DiskFreeBytes != 0 {
		out.DiskFreeBytes = &m.DiskFreeBytes
	}
	if m.LastContact != nil {
		ms := m.LastContact.Milliseconds()
		out.LastContactMs = &ms
	}
	return out
}

// CatchUp implements operate.Cluster.
func (c *Cluster) CatchUp(ctx context.Context) error {
	return membershipError(c.NodeID(), c.Node.CatchUp(ctx))
}

// Join implements operate.Cluster.
func (c *Cluster) Join(ctx context.Context, addresses []string) error {
	return membershipError(c.NodeID(), c.Node.Join(ctx, addresses))
}

// Leave implements operate.Cluster.
func (c *Cluster) Leave(ctx context.Context) error {
	return membershipError(c.NodeID(), c.Node.Leave(ctx))
}

// Transfer implements operate.Cluster.
func (c *Cluster) Transfer(ctx context.Context, id string) error {
	return membershipError(id, c.Node.Transfer(ctx, id))
}

// Remove implements operate.Cluster.
func (c *Cluster) Remove(ctx context.Context, id string) error {
	return membershipError(id, c.Node.Remove(ctx, id))
}

// Promote implements operate.Cluster.
func (c *Cluster) Promote(ctx context.Context, id string) error {
	return membershipError(id, c.Node.Promote(ctx, id))
}

// Demote implements operate.Cluster.
func (c *Cluster) Demote(ctx context.Context, id string) error {
	return membershipError(id, c.Node.Demote(ctx, id))
}

// FinishUpgrade implements operate.Cluster.
func (c *Cluster) FinishUpgrade(ctx context.Context) (uint32, error) {
	version, err := c.Node.FinishUpgrade(ctx)
	return version, membershipError(c.NodeID(), err)
}

// Keep implements operate.Cluster.
func (c *Cluster) Keep(ctx context.Context) error {
	return membershipError(c.NodeID(), c.Node.Keep(ctx))
}

// Verify implements operate.Cluster.
func (c *Cluster) Verify(ctx context.Context, deep bool) (*management.ClusterVerification, error) {
	v, err := c.Node.Verify(ctx, deep)
	if err != nil {
		return nil, &ledger.Error{Kind: ledger.KindUnavailable, Message: "Nothing was compared: " + err.Error()}
	}
	out := &management.ClusterVerification{
		OK: v.OK(), Index: v.Index, Checksum: optional(hex.EncodeToString(v.Checksum)), Deep: v.Deep,
		Nodes: make([]management.VerifiedNode, 0, len(v.Nodes)),
	}
	for _, n := range v.Nodes {
		node := management.VerifiedNode{
			ID: n.ID, Checksum: optional(hex.EncodeToString(n.Checksum)), Result: string(n.Result), Reason: optional(n.Why),
		}
		if len(n.Checksum) > 0 {
			node.Index = &v.Index
		}
		out.Nodes = append(out.Nodes, node)
	}
	return out, nil
}

// membershipError converts the error of a membership change to an API error.
func membershipError(id string, err error) error {
	var refusal *cluster.Refusal
	switch {
	case err == nil:
		return nil
	case errors.As(err, &refusal):
		return &ledger.Error{Kind: ledger.KindMembershipRefused, Message: "Refused: " + refusal.Reason}
	case errors.Is(err, cluster.ErrNoSuchNode):
		return &ledger.Error{Kind: ledger.KindNoSuchNode, Message: fmt.Sprintf("No such node: %s is not a member of this cluster", id)}
	case errors.Is(err, cluster.ErrRemoved):
		return &ledger.Error{Kind: ledger.KindUnavailable, Message: "This node was removed from its cluster; ask another one", Cause: err}
	case errors.Is(err, cluster.ErrUnavailable):
		return &ledger.Error{Kind: ledger.KindUnavailable, Message: "Nothing was changed: " + err.Error()}
	case errors.Is(err, cluster.ErrUnknown):
		return &ledger.Error{Kind: ledger.KindCommitUnknown, Message: "The outcome of the change is unknown; check the members, and retry if it was not made: " + err.Error()}
	}
	return err
}
