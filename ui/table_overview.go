package ui

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz"
)

const (
	// overviewColumns and overviewOwners limit the lists of a table's overview. Other tabs have the rest.
	overviewColumns, overviewOwners = 20, 5
	grantsPerRequest                = 1000
	// overviewSnapshots limits the snapshots in the overview's plots.
	overviewSnapshots = 100
)

// dataUpdate returns the time of the last snapshot in which a writer changed the rows of the main branch. If that snapshot has expired or
// can't be found, dataUpdate returns false as its second result. In that case, the last change happened before the returned time.
func (r *request) dataUpdate(at place, current *client.Snapshot) (updated time.Time, exact bool) {
	summary := client.SummaryOf(current.Summary)
	if !isMaintenance(summary) && !mayBeEmptyAppend(summary) {
		return current.CreatedAt, true
	}
	newest, err := client.Call(r.Context(), r.api, management.OpListSnapshots.In(at.warehouse).Of(at.name))
	if err != nil {
		return current.CreatedAt, false
	}
	updated, wanted := current.CreatedAt, current.ID
	for _, s := range newest.Snapshots { // children come before their parents
		if s.ID != wanted {
			continue
		}
		child := summary
		summary = client.SummaryOf(s.Summary)
		switch {
		case !isMaintenance(child) && child.TotalRecords != summary.TotalRecords: // the child changed the row count
			return updated, true
		case s.ParentID == nil, !isMaintenance(summary) && !mayBeEmptyAppend(summary):
			return time.UnixMilli(s.TimestampMs), !isMaintenance(summary)
		}
		updated, wanted = time.UnixMilli(s.TimestampMs), *s.ParentID
	}
	return updated, false
}

// mayBeEmptyAppend reports whether a snapshot may have added no rows, like the commits of an idle streaming job. It is
// also true if the engine writes only totals into the summary.
func mayBeEmptyAppend(s *client.Summary) bool {
	return s.Operation == "append" && s.AddedRecords.N == 0 && s.TotalRecords.Known
}

// growth returns the plots of a table's rows and size in its newest snapshots.
func (r *request) growth(at place, t *client.Table) ([]plot, error) {
	newest, _, err := r.api.NewestSnapshots(r.Context(), at.name, overviewSnapshots)
	return slices.DeleteFunc(plotsOf(t, withCurrentTotals(newest, t)), func(p plot) bool { return p.title == dataFilesPlot }), err
}

// owner is an owner of a table. The field source names the origin of this information: "label", "property", or a namespace. For an owner from a
// grant, source is the kind of the grant's holder.
type owner struct{ name, source string }

// ownersOf returns the owners of a table. It looks for the label "owner" on the table, then for the property "owner" on the table, and then
// for that property on the enclosing namespaces. If the user may see grants, ownersOf adds the holders of grants with the level "own".
func (r *request) ownersOf(at place, t *client.Table) (owners []owner, _ error) {
	if name := t.Labels.Labels["owner"]; name != "" {
		owners = append(owners, owner{name, "label"})
	} else if name := t.Properties["owner"]; name != "" {
		owners = append(owners, owner{name, "property"})
	} else {
		owners = r.namespaceOwner(at.parent())
	}
	query := r.accessQuery(at, grantsPerRequest)
	for more := r.mayAt(authz.ActionShowGrants, at); more; {
		list, err := client.Call(r.Context(), r.api, management.OpListGrants.In(at.warehouse).With(query))
		if err != nil {
			return owners, err
		}
		for _, g := range list.Grants {
			holder := owner{cmp.Or(g.Holder.KeyName, g.Holder.Name, g.Holder.ID), g.Holder.Kind}
			if g.Level == string(authz.LevelOwn) && !slices.Contains(owners, holder) {
				repeats := func(o owner) bool { return o.name == holder.name && strings.HasPrefix(o.source, "namespace ") }
				owners = append(slices.DeleteFunc(owners, repeats), holder)
			}
		}
		query.Set("page_token", list.NextPageToken)
		more = list.NextPageToken != "" && len(owners) <= overviewOwners
	}
	return owners, nil
}

// namespaceOwner searches a namespace and then its ancestors for the property "owner". It stops at the first namespace
// that the user may not load, and returns nil if it finds no owner.
func (r *request) namespaceOwner(at place) []owner {
	for ; len(at.name) > 0 && r.mayAt(authz.ActionLoadNamespace, at); at = at.parent() {
		if properties, err := r.api.Namespace(r.Context(), at.name); err == nil && properties["owner"] != "" {
			return []owner{{properties["owner"], "namespace " + shortened(titleOf(at))}}
		}
	}
	return nil
}
