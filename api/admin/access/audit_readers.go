package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
	"github.com/floeberg/floeberg/ops/audit"
)

const (
	defaultReadersAge = 7 * 24 * time.Hour
	// A search for readers stops after readersSearchTime, or when it has found maxReaders entries.
	readersSearchTime, maxReaders = 5 * time.Second, 10_000
)

func (a *API) listReaders(ctx context.Context, c *serve.Call, _ route.NoBody) (*route.Reply[management.ReaderList], error) {
	since, err := route.TimeParam(c, "since")
	if err != nil {
		return nil, err
	}
	path := serve.SplitNamespace(c.Query.Get("path"))
	readings, err := a.readings(ctx, c, c.Read, path, "", "")
	if err != nil {
		return nil, err
	}
	on, _ := chooseReading(ctx, c, readings, false) // If a namespace and a table share the name, the search covers both.
	if err := c.Authorize(ctx, authz.ActionManageGrants, on); err != nil {
		return nil, err
	}
	if _, err := a.Catalog.Warehouse(ctx, localState, on.Warehouse); err != nil {
		return nil, err
	}
	out := management.ReaderList{Readers: []management.TableReader{}, Warnings: []string{}}
	if !slices.ContainsFunc(readings, func(r grant.Reading) bool { return seesGranted(ctx, c, r.Place) }) {
		out.Warnings = append(out.Warnings, "no namespace, table or view that you may see has this name")
	}
	if tenant := c.Principal.Tenant; tenant != "" {
		out.Warnings = append(out.Warnings, "members of the tenant "+tenant+" see only that tenant's readers")
	}
	if a.Audit != nil {
		err = a.findReaders(ctx, c, &out, audit.Query{
			Action: string(authz.ActionLoadTable), Decision: audit.Allow, Tenant: c.Principal.Tenant,
			Warehouse: on.Warehouse, Resource: path, Since: cmp.Or(since, time.Now().Add(-defaultReadersAge)),
		})
	}
	return route.JSONReply(&out, err)
}

// findReaders searches the audit log for reads of the tables that the caller owns. For each pair of principal and table, it appends the
// latest read to out.Readers. It returns no page token, because a token is a position in the log, and would reveal the time of an unrelated
// record.
func (a *API) findReaders(ctx context.Context, c *serve.Call, out *management.ReaderList, q audit.Query) error {
	seen, incomplete, start := map[string]bool{}, len(a.formerNodes(ctx, &q)) > 0, time.Now()
	for after := new(audit.Position); after != nil; {
		if time.Since(start) > readersSearchTime || len(out.Readers) >= maxReaders {
			out.Warnings = append(out.Warnings, fmt.Sprintf("the search went back only to %s; ask for one table to get further", after.Time.UTC().Format("2006-01-02 15:04 MST")))
			break
		}
		page, err := a.Audit.Find(ctx, q, *after, maxRecords)
		if err != nil {
			return err
		}
		after, incomplete = page.Next, incomplete || len(page.Missing) > 0
		for i := range page.Records {
			r := &page.Records[i]
			// Skip two kinds of records: changes, and requests about a whole namespace. Both kinds can check the read permission, but neither reads
			// a table.
			if r.Operation != "" || r.Resource == nil || r.Resource.Kind != string(authz.KindTable) || r.Resource.Name == "" {
				continue
			}
			table := authz.Resource{Kind: authz.KindTable, Warehouse: q.Warehouse, Namespace: r.Resource.Namespace, Name: r.Resource.Name}
			key := fmt.Sprintf("%q %q", r.Principal, r.Resource.Path())
			if !seen[key] && c.May(ctx, authz.ActionManageGrants, table) {
				out.Readers = append(out.Readers, management.TableReader{
					Table: r.Resource.Path(), Principal: r.Principal, Name: cmp.Or(r.VerifiedName, r.PrincipalName), LastReadAt: r.Time,
				})
			}
			seen[key] = true
		}
	}
	if incomplete {
		out.Warnings = append(out.Warnings, "the reads of a node are missing, because it did not respond or has left the cluster")
	}
	return nil
}
