package management

import (
	"cmp"
	"context"
	"time"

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
	// Heads returns up to which record the log of each node is known to be complete.
	Heads(ctx context.Context, read ledger.Read) ([]audit.Head, error)
	// VerifyAll makes every node check its own files against the heads.
	VerifyAll(ctx context.Context) ([]audit.NodeVerification, error)
}

// AuditRecord is an entry of the audit log.
type AuditRecord = audit.Record

// AuditList is a page of the audit log.
type AuditList struct {
	Records          []AuditRecord       `json:"records"`
	Missing          []audit.MissingNode `json:"missing" doc:"Nodes that did not respond. Their records are missing."`
	DefaultWarehouse string              `json:"default_warehouse,omitempty" doc:"The name of the default warehouse, if a record of the page is about it."`
	Warnings         []string            `json:"warnings,omitempty" doc:"On the first page: former nodes, which are not searched, and possible mistakes in the filter if the page has no records."`
	NextPageToken    string              `json:"next_page_token,omitempty" doc:"Token of the next page. Missing on the last page."`
}

const (
	// verifyAuditTimeout allows for gigabytes of records.
	verifyAuditTimeout = 10 * time.Minute
	// Default and maximum page size.
	defaultRecords, maxRecords = 100, 1000
)

func (a *api) listAudit(ctx context.Context, c *serve.Call) (*serve.Reply, error) {
	p, err := page(c)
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
	out := AuditList{Records: []AuditRecord{}, Missing: []audit.MissingNode{}}
	// A principal with a tenant only sees the records of that tenant.
	q.Tenant = cmp.Or(q.Tenant, c.Principal.Tenant)
	if !c.Principal.Knows(q.Tenant) {
		out.Warnings = []string{"members of the tenant " + c.Principal.Tenant + " see only that tenant's records"}
		return serve.JSON(0, out)
	}
	if a.Audit == nil {
		return serve.JSON(0, out)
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
	return serve.JSON(0, out)
}

// defaultWarehouseIn returns the name of the default warehouse if the records have it anyway, and otherwise "": the
// caller may have no right to see that warehouse.
func defaultWarehouseIn(c *serve.Call, records []AuditRecord) string {
	name := c.AuditResource(authz.Resource{Kind: authz.KindWarehouse}).Warehouse
	for i := range records {
		if of := records[i].Subject(); of != nil && of.Warehouse == name {
			return name
		}
	}
	return ""
}

// AuditHeads has the known length of each node's log.
type AuditHeads struct {
	Heads []audit.Head `json:"heads"`
}

func (a *api) listAuditHeads(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	out := AuditHeads{Heads: []audit.Head{}}
	if a.Audit == nil {
		return serve.JSON(0, out)
	}
	heads, err := a.Audit.Heads(ctx, ledger.Read{})
	if err != nil {
		return nil, err
	}
	out.Heads = append(out.Heads, heads...)
	return serve.JSON(0, out)
}

// AuditVerification has the result of each node's check.
type AuditVerification struct {
	OK    bool                     `json:"ok" doc:"All nodes verified their logs and found no problem."`
	Nodes []audit.NodeVerification `json:"nodes"`
}

func (a *api) verifyAudit(ctx context.Context, _ *serve.Call) (*serve.Reply, error) {
	out := AuditVerification{OK: true, Nodes: []audit.NodeVerification{}}
	if a.Audit == nil {
		return serve.JSON(0, out)
	}
	nodes, err := a.Audit.VerifyAll(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range nodes {
		out.OK = out.OK && n.Verification != nil && n.Verification.OK
	}
	out.Nodes = append(out.Nodes, nodes...)
	return serve.JSON(0, out)
}
