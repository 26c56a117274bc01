package trino

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/api/trino/sqltext"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/authn"
	"github.com/floeberg/floeberg/authz/restriction"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// restrictions returns the user's row filters and masks for a table or view in a warehouse, or nil if there are none.
// It returns a denial if the user may not read the object.
func (q *request) restrictions(n name) (*sqltext.Restrictions, error) {
	if isMetadataTable(n.Table) {
		return nil, q.readMetadataTable(n)
	}
	o, err := q.existing(n)
	if err != nil {
		return nil, err
	}
	set, inapplicable, err := q.readRows(o.Resource)
	if err == nil {
		err = q.requireSource(o.Resource)
	}
	if err != nil || len(set)+len(inapplicable) == 0 {
		return nil, err
	}
	if len(set) > 0 && !q.mapping.AppliesRestrictions {
		return nil, deniedNotApplied
	}
	schemas, err := q.schemaHistory(o.Resource)
	if err != nil {
		return nil, err
	}
	if q.action.Operation == "GetRowFilters" {
		if err := q.checkNoFilterLost(o.Resource, schemas, inapplicable); err != nil {
			return nil, err
		}
	}
	// Include the restrictions that don't apply to this table's columns. If two tables have just swapped names, Trino may have loaded the
	// other table, to which these restrictions do apply. Trino then asks for the masks of the other table's columns, and that request must
	// fail.
	translated, err := sqltext.Translate(slices.Concat(set, inapplicable), schemas)
	if errors.Is(err, restriction.ErrUnfit) || errors.Is(err, sqltext.ErrUntranslatable) {
		return nil, deniedUnfit
	}
	return translated, err
}

// swapWindowMs is the longest time that is assumed to pass between Trino's request for a table's masks and its request for the table's
// filters.
const swapWindowMs = 30_000

// checkNoFilterLost fails a query if a row filter does not apply to the named object now, but applied under the same name within the last
// swapWindowMs. In that case, the name belonged to an earlier table or view, and Trino may have loaded that earlier object. The node can't
// determine which object Trino loaded, because Trino's request for row filters lists no columns.
//
// A filter that has yielded to its column's old name is not lost. Trino gets it under that name, which fails on the earlier object.
func (q *request) checkNoFilterLost(on authz.Resource, schemas *types.SchemaHistory, inapplicable restriction.Set) error {
	filters := slices.DeleteFunc(slices.Clone(inapplicable), func(r *restriction.Restriction) bool { return r.Filter == nil || schemas.HasAny(r.Unless) })
	lost, err := q.appliedRecently(on, filters)
	if len(lost) > 0 {
		return serve.BadRequest("The name %s had a table or view with a row filter a moment ago, run the query again in %d seconds", on.Name, swapWindowMs/1000)
	}
	return err
}

// appliedRecently looks for restrictions that are inapplicable now, but applied to a table or view of this name within the last
// swapWindowMs. It stops at the first match, so the result may be incomplete.
func (q *request) appliedRecently(on authz.Resource, inapplicable restriction.Set) (restriction.Set, error) {
	if len(inapplicable) == 0 {
		return nil, nil
	}
	nowMs := q.opts.NowIn(q.state)
	since, err := q.state.RevisionAt(nowMs - min(swapWindowMs, nowMs))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	for kind, key := range map[authz.Kind][]byte{
		authz.KindTable: state.TableKey(on.Warehouse, on.Namespace, on.Name), authz.KindView: state.ViewKey(on.Warehouse, on.Namespace, on.Name),
	} {
		earlier, err := q.state.ReplacedAfter(key, since)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		on.Kind = kind
		for _, revision := range earlier {
			if applying, _, err := q.user.Split(q.state.At(max(revision, since)), on, inapplicable); err != nil || len(applying) > 0 {
				return applying, err
			}
		}
	}
	return nil, nil
}

// schemaHistory looks up a table or view in the request's state, and returns all of its schemas.
func (q *request) schemaHistory(table authz.Resource) (*types.SchemaHistory, error) {
	if table.Kind == authz.KindView {
		rec, _, _, err := q.state.View(table.Warehouse, table.Namespace, table.Name)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		return iceberg.ReadViewSchemaHistory(rec.GetMetadata())
	}
	rec, _, _, err := q.state.Table(table.Warehouse, table.Namespace, table.Name)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	id := catalog.Identifier{Namespace: table.Namespace, Name: table.Name}
	t, err := q.opts.Catalog.FindTable(q.ctx, table.Warehouse, id, catalog.LoadOptions{Read: ledger.Read{Consistency: cluster.Local}})
	if ledger.KindOf(err) == ledger.KindNoSuchTable || err == nil && !bytes.Equal(t.ID, rec.GetId()) {
		return nil, authn.ErrChanged // the table was removed or replaced, so restart the call
	}
	if err != nil {
		return nil, err
	}
	return q.user.SchemaHistory(t.Metadata, serve.Document{Name: "trino/" + string(t.ID), Revision: t.Revision})
}

// restrictionsAnywhere is like the method restrictions, but also accepts system tables and the tables of other catalogs. For such
// tables it only checks the read permission.
func (q *request) restrictionsAnywhere(r *resource) (*sqltext.Restrictions, error) {
	n := r.subject()
	if q.mapping.Warehouses[n.Catalog] == "" || n.Schema == informationSchema || q.isTableList(n) {
		return nil, q.check("SelectFromColumns", r)
	}
	return q.restrictions(n)
}

// rows returns the row filters of a table.
func (q *request) rows() (any, error) {
	if q.action.Operation != "GetRowFilters" {
		return nil, serve.BadRequest("This address is for opa.policy.row-filters-uri, and Trino asked for %q", q.action.Operation)
	}
	found, err := q.restrictionsAnywhere(q.action.Resource)
	if ok, failed := allowed(err); !ok {
		// Trino checks the read permission later, and the user might be granted the permission before that check. Hide all rows, or the
		// user would then read the table without the row filter that comes with the permission.
		return []expression{{"false"}}, cmp.Or(failed, unsettled(err, q.action.Resource.subject()))
	}
	out := []expression{}
	if found != nil {
		for _, filter := range found.Filters {
			out = append(out, expression{filter})
		}
	}
	return out, nil
}

// masks returns the masks for the columns of a table.
func (q *request) masks() (any, error) {
	if q.action.Operation != "GetColumnMask" || q.action.Resource != nil {
		return nil, serve.BadRequest("This address is for opa.policy.batch-column-masking-uri: remove opa.policy.column-masking-uri")
	}
	out, batch := []mask{}, q.action.Batch
	if len(batch) == 0 {
		return out, nil
	}
	table, columns := batch[0].subject(), make([]sqltext.Column, len(batch))
	for i, r := range batch {
		if c := r.Column; c == nil || c.Catalog != table.Catalog || c.Schema != table.Schema || c.Table != table.Table {
			return nil, serve.BadRequest("A batch of masks must have the columns of one table")
		}
		columns[i] = sqltext.Column{Name: r.Column.Column, Type: r.Column.Type}
	}
	found, err := q.restrictionsAnywhere(&batch[0])
	if ok, failed := allowed(err); !ok || found == nil {
		return out, cmp.Or(failed, unsettled(err, table))
	}
	values, err := found.Masks(columns)
	if err != nil {
		return nil, serve.BadRequest("Table %s.%s was replaced while Trino planned the query, run it again: %v", table.Schema, table.Table, err)
	}
	for i, sql := range values {
		if sql != "" {
			out = append(out, mask{i, expression{sql}})
		}
	}
	return out, nil
}
