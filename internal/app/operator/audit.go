package operator

import (
	"context"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/ops/audit/heads"
)

// AuditService is the name of the service that the audit log's Handle method serves.
const AuditService = "audit"

// Audit implements access.Audit.
type Audit struct {
	*audit.Trail
	ledger *ledger.Ledger
}

// NewAudit returns an Audit that reads the audit logs of all nodes.
func NewAudit(node *cluster.Node, l *ledger.Ledger) *Audit {
	return &Audit{&audit.Trail{Peers: cluster.ServicePeers{Node: node, Service: AuditService}}, l}
}

// Heads implements access.Audit.
func (a *Audit) Heads(ctx context.Context, read ledger.Read) ([]audit.Head, error) {
	return heads.Read(ctx, a.ledger, read)
}

// VerifyAll implements access.Audit.
func (a *Audit) VerifyAll(ctx context.Context) ([]audit.NodeVerification, error) {
	heads, err := a.Heads(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	return a.Trail.VerifyAll(ctx, heads)
}
