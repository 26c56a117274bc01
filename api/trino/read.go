package trino

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/restriction"
)

// isMetadataTable reports whether a name has the form of orders$partitions.
func isMetadataTable(table string) bool { return strings.Contains(table, "$") }

// describe is the rule for showing the name and the columns of a table or a view.
func (q *request) describe(n name) error {
	if isMetadataTable(n.Table) {
		return q.read(n)
	}
	o, err := q.existing(n)
	if err != nil {
		return err
	}
	return q.need(o.Kind.LoadAction(), o.Resource)
}

// read is the rule for reading rows. It denies the read if the restrictions can't be applied.
func (q *request) read(n name) error {
	_, err := q.restrictions(n)
	return err
}

// readMetadataTable is the rule for metadata tables such as orders$files. It requires unrestricted access to the base table,
// because metadata tables expose the partitions and column bounds of all rows, and the base table's row filters can't be applied
// to a metadata table.
func (q *request) readMetadataTable(n name) error {
	if o, err := q.relation(n); err != nil {
		return err
	} else if o.exists {
		return deniedName // A real table has this name, and Trino might read either it or the metadata table.
	}
	n.Table, _, _ = strings.Cut(n.Table, "$")
	o, err := q.existing(n)
	if err != nil {
		return err
	}
	if o.isView() {
		return deniedMissing
	}
	return q.readWhole(o.Resource)
}

// readWhole requires unrestricted access to a table's rows. RequireUnrestricted ignores the source of a clone, because renames and drops do.
func (q *request) readWhole(table authz.Resource) error {
	return inOrder(func() error { return q.RequireUnrestricted(table) }, func() error { return q.requireSource(table) })
}

// readRows returns the restrictions with which the user may read the rows of a table or view. Trino reads a table's files for the
// user, so the user also needs read access to the files.
func (q *request) readRows(on authz.Resource) (set, inapplicable restriction.Set, err error) {
	load, err := q.needAccess(on.Kind.LoadAction(), on, authz.AccessNone)
	var files authz.Decision
	if err == nil && on.Kind == authz.KindTable {
		files, err = q.needAccess(authz.ActionLoadTable, on, authz.AccessRead)
	}
	if err != nil {
		return nil, nil, err
	}
	set, inapplicable, err = q.user.Split(q.state, on, slices.Concat(load.Restrictions, files.Restrictions))
	if len(inapplicable) > 0 {
		q.audited.Decision.Restrictions = set
	}
	return set, inapplicable, err
}

// RequireUnrestricted implements authz.Checker. It also requires that the user may read the table, because Trino runs the operation with
// its own API key.
func (q *request) RequireUnrestricted(table authz.Resource) error {
	if table.Kind == authz.KindView { // it has no rows that a change could reveal
		if load, err := q.Decide(authz.ActionLoadView, table); err != nil || !load.Allowed {
			return err
		}
	}
	set, _, err := q.readRows(table)
	if err == nil && len(set) > 0 {
		q.audited.Decision.Restrictions, err = set, deniedRestricted
	}
	return err
}
