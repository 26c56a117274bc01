package trino

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/ledger"
)

// batch returns the indexes of those listing entries that the user may see. Like other listings, a batch is not audited.
func (q *request) batch() (any, error) {
	operation, batch := q.action.Operation, q.action.Batch
	if !strings.HasPrefix(operation, "Filter") {
		return nil, serve.BadRequest("This address is for opa.policy.batched-uri, and Trino asked for %q", operation)
	}
	if operation == "FilterColumns" {
		return q.columns()
	}
	if operation == "FilterSchemas" && len(batch) > 1 {
		q.children = map[string]foldedNames{}
	}
	out := []int{}
	for _, group := range q.groups() {
		shows, err := q.listing(batch[group[0]].subject(), len(group))
		if err != nil {
			return nil, err
		}
		for _, i := range group {
			if ok, err := shows(&batch[i]); err != nil {
				return nil, err
			} else if ok {
				out = append(out, i)
			}
		}
	}
	slices.Sort(out)
	return out, nil
}

// columns handles FilterColumns. The returned indexes refer to the columns of one table. Masked columns are listed too.
func (q *request) columns() ([]int, error) {
	if len(q.action.Batch) != 1 {
		return nil, serve.BadRequest("FilterColumns must have one table")
	}
	out, table := []int{}, &q.action.Batch[0]
	ok, err := allowed(q.check(q.action.Operation, table))
	for i := 0; ok && i < len(table.subject().Columns); i++ {
		out = append(out, i)
	}
	return out, err
}

// groups returns the indexes of the batch's entries, grouped by catalog and schema.
func (q *request) groups() map[[2]string][]int {
	out := map[[2]string][]int{}
	for i := range q.action.Batch {
		n := q.action.Batch[i].subject()
		key := [2]string{n.Catalog, n.Schema}
		out[key] = append(out[key], i)
	}
	return out
}

// listing returns a function that authorizes one batch entry in the Trino schema n.Schema. The parameter entries is the number of batch
// entries in that schema. For a batch of several tables, listing scans the schema once instead of looking up each table.
func (q *request) listing(n name, entries int) (func(*resource) (bool, error), error) {
	single := func(r *resource) (bool, error) {
		if err := q.ctx.Err(); err != nil {
			return false, err
		}
		return allowed(q.check(q.action.Operation, r))
	}
	if q.action.Operation != "FilterTables" || entries == 1 || q.mapping.Warehouses[n.Catalog] == "" || n.Schema == informationSchema {
		return single, nil
	}
	var visible map[string]bool
	in, err := q.namespace(n)
	if err == nil {
		visible, err = q.visibleIn(in.Resource, entries)
	}
	_, err = allowed(err)
	return func(r *resource) (bool, error) {
		if table := r.subject().Table; !isMetadataTable(table) {
			return visible[strings.Map(types.FoldRune, table)], nil
		}
		return single(r)
	}, err
}

// visibleIn maps the case-folded name of each table and view in a namespace to whether the user may see it. Names that
// collide after case folding are hidden.
func (q *request) visibleIn(in authz.Resource, size int) (map[string]bool, error) {
	filters := map[authz.Kind]authz.Filter{}
	for _, kind := range []authz.Kind{authz.KindTable, authz.KindView} {
		filter, err := q.user.Filter(q.ctx, kind.LoadAction(), in, kind)
		if err != nil {
			return nil, err
		}
		if f, ok := filter.(ledger.StateFilter); ok {
			f.SetState(q.state)
		}
		filters[kind] = filter
	}
	out := make(map[string]bool, size)
	return out, q.eachRelation(in, func(kind authz.Kind, name string) error {
		folded := strings.Map(types.FoldRune, name)
		_, ambiguous := out[folded]
		out[folded] = !ambiguous && filters[kind].Allows(name)
		return q.ctx.Err()
	})
}
