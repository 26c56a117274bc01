package trino

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

// inOrder returns the first error of checks.
func inOrder(checks ...func() error) error {
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// needs returns the check of a right, for inOrder.
func (q *question) needs(action authz.Action, on authz.Resource) func() error {
	return func() error { return q.need(action, on) }
}

// change is the rule for changing a table or a view.
func (q *question) change(n name) error {
	o, err := q.existing(n)
	switch {
	case err != nil:
		return err
	case isMetadataTable(n.Table):
		return deniedName
	case o.isView():
		return q.need(authz.ActionReplaceView, o.Resource)
	}
	// A restricted user could change hidden rows, count them, or copy a masked column into another one.
	return inOrder(func() error { return q.commit(o.Resource) }, func() error { return q.readWhole(o.Resource) })
}

// commit returns a denial unless the user may commit to a table and write its files.
func (q *question) commit(table authz.Resource) error {
	if err := q.need(authz.ActionCommitTable, table); err != nil {
		return err
	}
	_, err := q.decide(authz.ActionCommitTable, table, authz.AccessWrite)
	return err
}

// claim returns a denial unless the user may give a free name to a table or a view, as in the REST protocol.
func (q *question) claim(create authz.Action, o object) error {
	if o.exists {
		return deniedAmbiguous
	}
	return inOrder(
		q.needs(create, parent(o.Resource)), func() error { return checkNew(o.Name) },
		q.needs(authz.ActionLoadTable, o.as(authz.KindTable)), q.needs(authz.ActionLoadView, o.as(authz.KindView)),
	)
}

// replace is the rule for creating a table or a view whose name is taken, because Trino asks no more for CREATE OR REPLACE.
func (q *question) replace(create authz.Action, o object, n name) error {
	if err := q.change(n); err != nil || o.Name == n.Table {
		return err
	}
	// A Trino that matches names with case creates a second one.
	o.Name, o.exists = n.Table, false
	return q.claim(create, o)
}

func (q *question) createTable(n name) error {
	o, err := q.relation(n)
	switch {
	case err != nil:
	case o.exists:
		err = q.replace(authz.ActionCreateTable, o, n)
	default:
		err = inOrder(func() error { return q.claim(authz.ActionCreateTable, o) }, func() error { return q.commit(o.Resource) })
	}
	if err != nil {
		return err
	}
	return q.checkProperties(n)
}

func (q *question) createView(n name) error {
	o, err := q.relation(n)
	switch {
	case err != nil:
		return err
	case o.exists:
		return q.replace(authz.ActionCreateView, o, n)
	}
	return q.claim(authz.ActionCreateView, o)
}

func (q *question) renameTable(n name) error {
	if err := q.rename(n, authz.KindTable, authz.ActionRenameTable, authz.ActionCreateTable); err != nil {
		return err
	}
	// Restrictions follow names, so another name could have none.
	o, err := q.existing(n)
	if err != nil {
		return err
	}
	return q.readWhole(o.Resource)
}

func (q *question) renameView(n name) error {
	return q.rename(n, authz.KindView, authz.ActionRenameView, authz.ActionCreateView)
}

func (q *question) rename(n name, kind authz.Kind, rename, create authz.Action) error {
	if err := onRelation(kind, rename)(q, n); err != nil {
		return err
	}
	to := q.action.Target.subject()
	if to.Catalog != n.Catalog {
		return deniedCatalog
	}
	o, err := q.relation(to)
	if err != nil {
		return err
	}
	from, err := q.existing(n)
	if err != nil {
		return err
	}
	return inOrder(func() error { return q.claim(create, o) }, func() error { return q.keepOwners(from.Resource, o.as(kind), rename, create) })
}

// keepOwners is serve.Call.AuthorizeMove for the user: grants must not make a writer the owner of a renamed object.
func (q *question) keepOwners(from, to authz.Resource, rename, create authz.Action) error {
	if slices.Equal(from.Namespace, to.Namespace) {
		return nil
	}
	granted := false
	for action, on := range map[authz.Action]authz.Resource{authz.ActionManageGrants: to, rename: from, create: parent(to)} {
		ruling, err := q.user.Decide(q.ctx, action, on, authz.AccessNone)
		if err != nil || action == authz.ActionManageGrants && !ruling.Allowed {
			return err
		}
		granted = granted || ruling.Granted
	}
	if !granted {
		return nil
	}
	return q.need(authz.ActionManageGrants, from)
}

func (q *question) setProperties(n name) error {
	return inOrder(func() error { return q.change(n) }, func() error { return q.checkProperties(n) })
}

// plainProperties are the properties of tables that name no location.
var plainProperties = []string{
	"compression_codec", "delete_after_commit_enabled", "format", "format_version", "max_commit_retry", "max_previous_versions", "object_store_layout_enabled",
	"orc_bloom_filter_columns", "orc_bloom_filter_fpp", "parquet_bloom_filter_columns", "partitioning", "sorted_by",
}

// checkProperties keeps users from choosing locations: the catalog would check them against the rights of Trino's key.
func (q *question) checkProperties(n name) error {
	for property, value := range n.Properties {
		if !slices.Contains(plainProperties, property) && (property != "extra_properties" || namesLocation(value)) {
			return q.actAsEngine(n)
		}
	}
	return nil
}

// namesLocation reports whether Iceberg's own properties may decide where files are.
func namesLocation(properties any) bool {
	all, ok := properties.(map[string]any)
	for key := range all {
		if key = strings.ToLower(key); strings.Contains(key, "path") || strings.Contains(key, "location") || strings.Contains(key, "folder") {
			return true
		}
	}
	return !ok
}

// ownProcedures are the procedures that touch only the files of their table. Others, such as add_files, read any location.
var ownProcedures = []string{"drop_extended_stats", "expire_snapshots", "optimize", "optimize_manifests", "remove_orphan_files", "rollback_to_snapshot"}

func (q *question) tableProcedure(n name) error {
	if err := q.change(n); err != nil || slices.Contains(ownProcedures, strings.ToLower(q.action.Resource.functionName())) {
		return err
	}
	return q.actAsEngine(n)
}

func (q *question) createSchema(n name) error {
	o, err := q.namespace(n)
	if err == nil {
		// Also if the schema exists: it may be gone when Trino creates it.
		err = q.checkProperties(n)
	}
	if err != nil {
		return err
	}
	if o.exists {
		if strings.Join(o.Namespace, ".") != n.Schema {
			return deniedAmbiguous
		}
		// Nothing is created. Tools send CREATE SCHEMA IF NOT EXISTS before they write into a schema.
		if ok, err := allowed(q.need(authz.ActionCreateTable, o.Resource)); ok || err != nil {
			return err
		}
		q.decision = serve.Decision{}
	}
	return inOrder(
		q.needs(authz.ActionCreateNamespace, parent(o.Resource)), q.needs(authz.ActionLoadNamespace, o.Resource),
		func() error { return checkNew(o.Namespace[len(o.Namespace)-1]) },
	)
}

var dropActions = map[authz.Kind]authz.Action{authz.KindTable: authz.ActionDropTable, authz.KindView: authz.ActionDropView}

// dropSchema also needs the right to drop all that is in the schema, because Trino asks no more for CASCADE.
func (q *question) dropSchema(n name) error {
	o, err := q.namespace(n)
	if err == nil {
		err = q.need(authz.ActionDropNamespace, o.Resource)
	}
	if err != nil {
		return err
	}
	return q.eachRelation(o.Resource, func(kind authz.Kind, name string) error {
		return inOrder(q.ctx.Err, func() error {
			return q.drop(authz.Resource{Kind: kind, Warehouse: o.Warehouse, Namespace: o.Namespace, Name: name})
		})
	})
}

func (q *question) dropTable(n name) error {
	o, err := q.existing(n)
	switch {
	case err != nil:
		return err
	case o.isView():
		return deniedMissing
	}
	return q.drop(o.Resource)
}

// drop returns a denial unless the user may drop a table or a view. Trino purges a table, also the rows that a filter hides.
func (q *question) drop(r authz.Resource) error {
	if err := q.need(dropActions[r.Kind], r); err != nil || r.Kind == authz.KindView {
		return err
	}
	return q.readWhole(r)
}
