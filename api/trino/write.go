package trino

import (
	"cmp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
)

// inOrder runs the checks one after another, and returns the first error.
func inOrder(checks ...func() error) error {
	for _, check := range checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// change authorizes a change to an existing table or view.
func (q *request) change(n name) error {
	o, err := q.existing(n)
	switch {
	case err != nil:
		return err
	case isMetadataTable(n.Table):
		return deniedName
	case o.isView():
		return authz.OpUpdate.On(o.Resource).Check(q)
	}
	// Require unrestricted access. A restricted user could otherwise change hidden rows, count them, or copy a masked column into
	// an unmasked column.
	return inOrder(func() error { return q.commit(o.Resource) }, func() error { return q.readWhole(o.Resource) })
}

// commit returns a denial unless the user may commit to a table and write its files.
func (q *request) commit(table authz.Resource) error {
	if err := authz.OpUpdate.On(table).Check(q); err != nil {
		return err
	}
	_, err := q.needAccess(authz.ActionCommitTable, table, authz.AccessWrite)
	return err
}

// claim returns a denial unless the user may create a table or view under an unused name, or rename a table or view to that name.
func (q *request) claim(change authz.Change) error {
	return cmp.Or(change.Check(q), checkNew(change.To.Name))
}

// replace authorizes creating a table or view whose name is taken. It requires the permission to change the existing
// object, because Trino makes no further check for CREATE OR REPLACE.
func (q *request) replace(kind authz.Kind, o object, n name) error {
	if err := q.change(n); err != nil || o.Name == n.Table {
		return err
	}
	// The names differ in case, so a Trino that matches names case-sensitively would create a second table or view. Authorize that too.
	o.Name = n.Table
	return q.claim(authz.OpCreate.On(o.as(kind)))
}

func (q *request) createTable(n name) error {
	o, err := q.relation(n)
	switch {
	case err != nil:
	case o.exists:
		err = q.replace(authz.KindTable, o, n)
	default:
		err = inOrder(func() error { return q.claim(authz.OpCreate.On(o.as(authz.KindTable))) }, func() error { return q.commit(o.Resource) })
	}
	if err != nil {
		return err
	}
	return q.checkTableProperties(n)
}

func (q *request) createView(n name) error {
	o, err := q.relation(n)
	switch {
	case err != nil:
		return err
	case o.exists:
		return q.replace(authz.KindView, o, n)
	}
	return q.claim(authz.OpCreate.On(o.as(authz.KindView)))
}

func rename(kind authz.Kind) rule {
	return onRelation(kind, func(q *request, n name, from authz.Resource) error {
		target := q.action.Target.subject()
		if target.Catalog != n.Catalog {
			return deniedCatalog
		}
		to, err := q.relation(target)
		switch {
		case err != nil:
			return err
		case to.exists:
			return deniedAmbiguous
		}
		return q.claim(authz.OpRename.Move(from, to.as(kind)))
	})
}

func (q *request) setProperties(n name) error {
	return inOrder(func() error { return q.change(n) }, func() error { return q.checkTableProperties(n) })
}

func (q *request) checkTableProperties(n name) error {
	return inOrder(func() error { return q.checkProperties(n) }, func() error { return q.checkDeadline(n) })
}

// plainProperties are the table properties that every user may set, because they name no storage location.
var plainProperties = []string{
	"compression_codec", "delete_after_commit_enabled", "format", "format_version", "max_commit_retry", "max_previous_versions", "object_store_layout_enabled",
	"orc_bloom_filter_columns", "orc_bloom_filter_fpp", "parquet_bloom_filter_columns", "parquet_writer_row_group_size", "partitioning", "sorted_by",
	"target_max_file_size",
}

// checkProperties lets ordinary users set only plainProperties and extra_properties. The extra_properties must not set a storage location
// or row retention. Other properties are unsafe, because the catalog would check them against the permissions of Trino's API key instead of
// the user's permissions.
func (q *request) checkProperties(n name) error {
	for property, value := range n.Properties {
		if !slices.Contains(plainProperties, property) && (property != "extra_properties" || needsPermission(value)) {
			return q.actAsEngine(n)
		}
	}
	return nil
}

// needsPermission reports whether the Iceberg properties in extra_properties might set a storage location or a row retention.
func needsPermission(properties any) bool {
	all, ok := properties.(map[string]any)
	for key := range all {
		has := func(word string) bool { return strings.Contains(strings.ToLower(key), word) }
		if slices.ContainsFunc([]string{"path", "location", "folder", "floeberg.retain-"}, has) {
			return true
		}
	}
	return !ok
}

// ownProcedures are the procedures that touch only the files of their table. Others, such as add_files, read any location.
var ownProcedures = []string{"drop_extended_stats", "expire_snapshots", "optimize", "optimize_manifests", "remove_orphan_files", "rollback_to_snapshot"}

func (q *request) tableProcedure(n name) error {
	if err := q.change(n); err != nil || slices.Contains(ownProcedures, strings.ToLower(q.action.Resource.functionName())) {
		return err
	}
	return q.actAsEngine(n)
}

func (q *request) createSchema(n name) error {
	o, err := q.namespace(n)
	if err == nil {
		// Check the properties even if the schema exists, because another user may drop the schema before Trino runs the statement.
		err = q.checkProperties(n)
	}
	if err != nil {
		return err
	}
	if o.exists {
		if strings.Join(o.Namespace, ".") != n.Schema {
			return deniedAmbiguous
		}
		// The schema exists, so nothing will be created. Allow the statement if the user may create tables in the schema, because tools
		// send CREATE SCHEMA IF NOT EXISTS before they write.
		if ok, err := allowed(q.need(authz.ActionCreateTable, o.Resource)); ok || err != nil {
			return err
		}
		q.audited = serve.DelegatedCheck{}
	}
	return cmp.Or(authz.OpCreate.On(o.Resource).Check(q), checkNew(o.Namespace[len(o.Namespace)-1]))
}

// dropSchema also requires the permission to drop everything in the schema, because Trino makes no further check for CASCADE.
func (q *request) dropSchema(n name) error {
	o, err := q.namespace(n)
	if err == nil {
		err = authz.OpDrop.On(o.Resource).Check(q)
	}
	if err != nil {
		return err
	}
	return q.eachRelation(o.Resource, func(kind authz.Kind, name string) error {
		return inOrder(q.ctx.Err, func() error {
			return authz.OpDrop.On(authz.Resource{Kind: kind, Warehouse: o.Warehouse, Namespace: o.Namespace, Name: name}).Check(q)
		})
	})
}

func drop(kind authz.Kind) rule {
	return onRelation(kind, func(q *request, _ name, r authz.Resource) error { return authz.OpDrop.On(r).Check(q) })
}

// onRelation returns a rule that looks up the named table or view and passes it to check. The rule denies the request
// if the object is missing or has a different kind.
func onRelation(kind authz.Kind, check func(*request, name, authz.Resource) error) rule {
	return func(q *request, n name) error {
		o, err := q.existing(n)
		if err != nil {
			return err
		}
		if o.Kind != kind {
			return deniedMissing
		}
		return check(q, n, o.Resource)
	}
}
