package serve

import (
	"context"
	"slices"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// RestrictedColumns returns the fields of a table that are restricted for the caller. If the caller may see the table's
// grants, the result also includes the fields that masks and filters restrict for other principals.
func (c *Call) RestrictedColumns(ctx context.Context, table authz.Resource) (out []management.RestrictedColumn, _ error) {
	set, _, err := c.restrictions(ctx, table)
	if err != nil {
		return nil, err
	}
	if c.Sees(ctx, authz.ActionShowGrants, table) {
		v, err := c.server.opts.Ledger.View(ctx, c.Read)
		if err != nil {
			return nil, err
		}
		rules, _, err := authz.RulesOver(v, table)
		v.Close()
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		set = slices.Clip(set)
		for _, r := range rules {
			set = append(set, r.Restriction())
		}
	}
	if len(set) == 0 {
		return nil, nil
	}
	schemas, err := c.SchemaHistory(ctx, table)
	if schemas == nil {
		return nil, err
	}
	for _, r := range set {
		for _, column := range restrictedColumnsOf(r, schemas) {
			if !slices.Contains(out, column) {
				out = append(out, column)
			}
		}
	}
	return out, nil
}

// restrictedColumnsOf returns the fields that a restriction masks or uses in a row filter. If the restriction does not fit the table's schema,
// the result is empty. The client gets an error for that mismatch when it reads the table.
func restrictedColumnsOf(r *restriction.Restriction, l *types.SchemaHistory) (out []management.RestrictedColumn) {
	bound, _ := restriction.Set{r}.Bind(l)
	for _, id := range bound.Masked() {
		out = append(out, management.RestrictedColumn{FieldID: id, Mask: string(bound.MaskOf(id))})
	}
	if !r.IsRule || bound.Filter() == nil { // Readers may not see the condition of a policy.
		return out
	}
	for _, name := range r.Columns() {
		columns, _ := l.ColumnsLike(name)
		for _, column := range columns {
			out = append(out, management.RestrictedColumn{FieldID: column.ID})
		}
	}
	return out
}
