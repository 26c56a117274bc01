package access

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/ops/audit"
)

// Audit reads the audit logs of all nodes.
type Audit interface {
	// Find returns the records after a position, newest first.
	Find(ctx context.Context, q audit.Query, after audit.Position, most int) (*audit.Page, error)
	// Nodes returns the ids of the nodes whose logs are searched.
	Nodes() []string
	// Heads returns the head of each node's audit log. A head is the position up to which the log is known to be complete.
	Heads(ctx context.Context, read ledger.Read) ([]audit.Head, error)
	// VerifyAll makes every node verify its audit files. The files form hash chains, and each chain is compared with the chain head that
	// the cluster has stored (see audit.Head).
	VerifyAll(ctx context.Context) ([]audit.NodeVerification, error)
}

const (
	// verifyAuditTimeout is long enough to verify gigabytes of records.
	verifyAuditTimeout = 10 * time.Minute
	// Default and maximum page size.
	defaultRecords, maxRecords = 100, 1000
)

func (a *API) listAudit(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.AuditList], error) {
	p, err := route.Page(c)
	if err != nil {
		return nil, err
	}
	size := min(p.Size, maxRecords)
	if size == 0 {
		size = defaultRecords
	}
	after, err := audit.ParsePosition(p.Token)
	if err != nil {
		return nil, serve.BadRequest("Invalid query: page_token does not belong to this listing")
	}
	q, err := a.readAuditQuery(ctx, c)
	if err != nil {
		return nil, err
	}
	out := management.AuditList{Records: []management.AuditRecord{}, Missing: []audit.MissingNode{}}
	// A principal with a tenant only sees the records of that tenant.
	q.Tenant = cmp.Or(q.Tenant, c.Principal.Tenant)
	if !c.Principal.Knows(q.Tenant) {
		out.Warnings = []string{"members of the tenant " + c.Principal.Tenant + " see only that tenant's records"}
		return route.JSON(0, out)
	}
	if a.Audit == nil {
		return route.JSON(0, out)
	}
	found, err := a.Audit.Find(ctx, q, after, size)
	if err != nil {
		return nil, err
	}
	out.Records, out.Missing = found.Records, found.Missing
	out.DefaultWarehouse = defaultWarehouseIn(c, out.Records)
	if p.Token == "" {
		out.Warnings = a.formerNodes(ctx, &q)
		if len(out.Records) == 0 {
			out.Warnings = append(out.Warnings, a.emptyReasons(ctx, c, &q)...)
		}
	}
	if found.Next != nil {
		out.NextPageToken = found.Next.String()
	}
	return route.JSON(0, out)
}

// defaultWarehouseIn returns the name of the default warehouse if that name already appears in one of the records. Otherwise it returns "",
// because the caller may have no permission to see that warehouse.
func defaultWarehouseIn(c *serve.Call, records []management.AuditRecord) string {
	name := c.AuditResource(authz.Resource{Kind: authz.KindWarehouse}).Warehouse
	for i := range records {
		if of := records[i].Subject(); of != nil && of.Warehouse == name {
			return name
		}
	}
	return ""
}

func (a *API) listAuditHeads(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.AuditHeads], error) {
	out := management.AuditHeads{Heads: []audit.Head{}}
	if a.Audit == nil {
		return route.JSON(0, out)
	}
	heads, err := a.Audit.Heads(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	out.Heads = append(out.Heads, heads...)
	return route.JSON(0, out)
}

func (a *API) verifyAudit(ctx context.Context, _ *serve.Call, _ route.NoBody) (*route.Reply[management.AuditVerification], error) {
	out := management.AuditVerification{OK: true, Nodes: []audit.NodeVerification{}}
	if a.Audit == nil {
		return route.JSON(0, out)
	}
	nodes, err := a.Audit.VerifyAll(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		out.OK = out.OK && n.Verification != nil && n.Verification.OK
	}
	out.Nodes = append(out.Nodes, nodes...)
	return route.JSON(0, out)
}
