package hive

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// A fenced entry must not be dropped, because two SQL statements would then go on to delete the table's files. DROP DATABASE
// CASCADE deletes the database's directory, and Spark's DROP TABLE PURGE deletes the files of the table that Spark has cached.
//
// A guard prevents such drops. It is an empty materialized view whose source tables are the fenced tables of one database. The
// metastore refuses to drop a source of such a view: Hive 4 checks that, and Hive 3 has a foreign key. One view for each table
// would be simpler, but Hive 4 reads all materialized views in each drop.

// GuardDatabase is the database that contains the guards. Each guard is named after the database that it protects. A guard can't be in the
// protected database, because DROP DATABASE CASCADE drops the materialized views first.
const GuardDatabase = "moved_to_floeberg"

const guardComment = "Keeps the metastore from dropping tables that have moved to floeberg"

// ErrNoGuards is returned by Guard for Hive 2. Hive 2 does not record the source tables of a materialized view, so a guard can't work there.
var ErrNoGuards = errors.New("the metastore is older than Hive 3")

// Guard prevents the metastore from dropping the tables in guarded, and removes this protection from the database's other tables. Only
// one call may run at a time.
func (c *Client) Guard(ctx context.Context, database string, guarded []string) error {
	if _, err := c.call(ctx, request{method: "get_catalogs"}); errors.Is(err, errUnknownMethod) { // Catalogs came with Hive 3 too.
		return ErrNoGuards
	}
	guards, err := c.TableNames(ctx, GuardDatabase)
	if err != nil && !IsRefusal(err) {
		return err
	}
	switch exists := slices.Contains(guards, database); {
	case len(guarded) > 0 && exists:
		args := thrift.Struct{1: c.catalogName(), 2: thrift.Text(GuardDatabase), 3: thrift.Text(database), 4: c.sources(database, guarded)}
		_, err = c.call(ctx, request{method: "update_creation_metadata", args: args})
	case len(guarded) > 0:
		err = c.createGuard(ctx, database, guarded)
	case exists:
		err = c.dropGuard(ctx, database, len(guards) == 1)
	default:
		return nil
	}
	return err
}

func (c *Client) catalogName() thrift.Value { return thrift.Text(cmp.Or(c.catalog, defaultCatalog)) }

// sources returns the CreationMetadata struct, which names the source tables of a materialized view. The struct has the tables
// twice: as a set of names, which Hive 3 reads, and as a list, which Hive 4 prefers. In the list, a name may contain dots.
func (c *Client) sources(database string, names []string) thrift.Value {
	var qualified []string
	var tables []thrift.Value
	for _, name := range names {
		table, noRows := thrift.Struct{fieldName: thrift.Text(name), fieldDatabase: thrift.Text(database)}, thrift.I64(0)
		qualified = append(qualified, database+"."+name)
		tables = append(tables, thrift.Struct{1: table.Value(), 2: noRows, 3: noRows, 4: noRows}.Value())
	}
	return thrift.Struct{
		1: c.catalogName(), 2: thrift.Text(GuardDatabase), 3: thrift.Text(database),
		4: thrift.TextSet(qualified), 7: thrift.List(thrift.TypeStruct, tables...),
	}.Value()
}

func (c *Client) createGuard(ctx context.Context, database string, names []string) error {
	_, err := c.Database(ctx, GuardDatabase)
	if errors.Is(err, ErrNotFound) {
		fields := thrift.Struct{1: thrift.Text(GuardDatabase), 2: thrift.Text(guardComment), 4: thrift.Map(nil), 8: c.catalogName()}
		_, err = c.call(ctx, request{method: "create_database", args: thrift.Struct{1: fields.Value()}})
	}
	if err != nil {
		return err
	}
	// Clients that list all tables expect a column, a query and a serializer.
	query, column := thrift.Text("SELECT 1 AS moved"), thrift.Struct{1: thrift.Text("moved"), 2: thrift.Text("int")}
	serializer := thrift.Struct{2: thrift.Text("org.apache.hadoop.hive.serde2.lazy.LazySimpleSerDe"), 3: thrift.Map(nil)}
	view := thrift.Struct{
		fieldName: thrift.Text(database), fieldDatabase: thrift.Text(GuardDatabase), fieldCatalog: c.catalogName(), fieldOwner: thrift.Text("floeberg"),
		fieldType: thrift.Text("MATERIALIZED_VIEW"), fieldViewText: query, fieldExpandedViewText: query, fieldSources: c.sources(database, names),
		fieldStorage:    thrift.Struct{1: thrift.List(thrift.TypeStruct, column.Value()), 7: serializer.Value()}.Value(),
		fieldParameters: thrift.Map(map[string]string{"comment": guardComment}),
	}
	_, err = c.call(ctx, request{method: "create_table", args: thrift.Struct{1: view.Value()}})
	return err
}

// dropGuard drops a database's guard. After the last guard it also drops GuardDatabase, unless an administrator has created that
// database. The omitted Thrift arguments default to false, so no directory is deleted.
func (c *Client) dropGuard(ctx context.Context, database string, isLast bool) error {
	_, err := c.call(ctx, request{method: "drop_table", args: thrift.Struct{1: c.inCatalog(GuardDatabase), 2: thrift.Text(database)}})
	if err != nil || !isLast {
		return err
	}
	d, err := c.Database(ctx, GuardDatabase)
	if err == nil && d.Comment == guardComment {
		_, err = c.call(ctx, request{method: "drop_database", args: thrift.Struct{1: c.inCatalog(GuardDatabase)}})
	}
	if IsRefusal(err) {
		return nil // An empty database does no harm.
	}
	return err
}
