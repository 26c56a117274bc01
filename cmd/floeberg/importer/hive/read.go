package hive

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// tablesPerCall limits the tables that one call fetches. A metastore needs minutes to return all tables of a large
// database.
const tablesPerCall = 100

// Database is a database of the metastore.
type Database struct {
	Name, Comment, Location, Owner string
	// ManagedLocation is the directory for the database's managed tables. It is optional, and exists only in Hive 4.
	ManagedLocation string
	Properties      map[string]string
}

// Databases returns the sorted names of the catalog's databases.
func (c *Client) Databases(ctx context.Context) ([]string, error) {
	if c.catalog == "" {
		names, err := c.names(ctx, "get_all_databases", nil)
		if errors.Is(err, errUnknownMethod) {
			err = fmt.Errorf("%w. This is another service with Thrift, such as HiveServer2: give the metastore's port, which is 9083 by default", err)
		}
		return names, err
	}
	// Check that the catalog exists, because an unknown catalog would look like an empty one.
	_, err := c.call(ctx, request{method: "get_catalog", args: thrift.Struct{1: thrift.Struct{1: thrift.Text(c.catalog)}.Value()}, notFound: 1})
	switch {
	case errors.Is(err, errUnknownMethod):
		return nil, fmt.Errorf("the metastore has no catalog %q: catalogs came with Hive 3. Leave out --source-warehouse", c.catalog)
	case errors.Is(err, ErrNotFound):
		return nil, fmt.Errorf("the metastore has no catalog %q. Check --source-warehouse; the default is hive", c.catalog)
	case err != nil:
		return nil, err
	}
	return c.names(ctx, "get_databases", thrift.Struct{1: c.inCatalog("")})
}

// Database returns a database, or ErrNotFound.
func (c *Client) Database(ctx context.Context, name string) (*Database, error) {
	result, err := c.call(ctx, request{method: "get_database", args: thrift.Struct{1: c.inCatalog(name)}, result: thrift.TypeStruct, notFound: 1})
	if err != nil {
		return nil, notFound(err, "database "+name)
	}
	d := result.Struct()
	return &Database{Name: d[1].Text(), Comment: d[2].Text(), Location: d[3].Text(), Properties: d[4].Map(), Owner: d[6].Text(), ManagedLocation: d[10].Text()}, nil
}

// TableNames returns the sorted names of a database's tables and views. An unknown database has none.
func (c *Client) TableNames(ctx context.Context, database string) ([]string, error) {
	return c.names(ctx, "get_all_tables", thrift.Struct{1: c.inCatalog(database)})
}

func (c *Client) names(ctx context.Context, method string, args thrift.Struct) ([]string, error) {
	result, err := c.call(ctx, request{method: method, args: args, result: thrift.TypeList})
	if err != nil {
		return nil, err
	}
	if !result.IsListOf(thrift.TypeText) {
		return nil, fmt.Errorf("the metastore's response to %s has no names", method)
	}
	names := result.Texts()
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Tables yields the tables and views with the given names, in the order of the names. It skips names that don't exist, and stops
// after an error.
func (c *Client) Tables(ctx context.Context, database string, names []string) iter.Seq2[*Table, error] {
	return func(yield func(*Table, error) bool) {
		for some := range slices.Chunk(names, tablesPerCall) {
			found, err := c.tables(ctx, database, some)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, name := range some {
				if table := found[strings.ToLower(name)]; table != nil && !yield(table, nil) {
					return
				}
			}
		}
	}
}

// tables fetches tables from a database, and returns them keyed by lowercase name.
func (c *Client) tables(ctx context.Context, database string, names []string) (map[string]*Table, error) {
	list, err := c.get(ctx, "get_table_objects_by_name", database, thrift.Texts(names), 3)
	if errors.Is(err, ErrNotFound) { // the database was dropped
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if !list.IsListOf(thrift.TypeStruct) {
		return nil, fmt.Errorf("the metastore's response for the database %s has no list of tables", database)
	}
	found := map[string]*Table{}
	for value := range list.List(thrift.TypeStruct) {
		if len(found) == len(names) {
			break
		}
		table := parseEntry(value).table()
		found[strings.ToLower(table.Name)] = table
	}
	return found, nil
}

// Table returns a table or view, or ErrNotFound.
func (c *Client) Table(ctx context.Context, database, name string) (*Table, error) {
	e, err := c.entry(ctx, database, name)
	if err != nil {
		return nil, err
	}
	return e.table(), nil
}

func (c *Client) entry(ctx context.Context, database, name string) (*entry, error) {
	value, err := c.get(ctx, "get_table", database, thrift.Text(name), 2)
	if err != nil {
		return nil, notFound(err, "table "+database+"."+name)
	}
	if value.Type != thrift.TypeStruct {
		return nil, fmt.Errorf("the metastore's response for %s.%s has no table", database, name)
	}
	return parseEntry(value), nil
}

// get reads one or several tables. It first calls the method with the suffix _req. If the metastore lacks that variant, get calls the method
// without the suffix. Hive 4.0.1 has only the _req variants, and versions before 2.3 don't have them.
func (c *Client) get(ctx context.Context, method, database string, names thrift.Value, notFound int16) (thrift.Value, error) {
	// Without this capability, Hive 3 refuses the whole call if any requested table is insert-only.
	const insertOnlyTables = 2
	capabilities := thrift.Struct{1: thrift.List(thrift.TypeI32, thrift.I32(insertOnlyTables))}
	fields := thrift.Struct{1: thrift.Text(database), 2: names, 3: capabilities.Value()}
	if c.catalog != "" {
		fields[4] = thrift.Text(c.catalog)
	}
	result, err := c.call(ctx, request{method: method + "_req", args: thrift.Struct{1: fields.Value()}, result: thrift.TypeStruct, notFound: notFound})
	if errors.Is(err, errUnknownMethod) {
		return c.call(ctx, request{method: method, args: thrift.Struct{1: c.inCatalog(database), 2: names}, notFound: notFound})
	}
	return result.Struct()[1], err
}

// inCatalog qualifies a database name with the catalog, for methods that have no separate catalog field.
func (c *Client) inCatalog(database string) thrift.Value {
	if c.catalog == "" {
		return thrift.Text(database)
	}
	return thrift.Text("@" + c.catalog + "#" + database)
}

// notFound replaces the message of an ErrNotFound, because some Hive versions send only the object's name.
func notFound(err error, object string) error {
	if errors.Is(err, ErrNotFound) {
		return &Refusal{Message: "the metastore has no " + object, cause: ErrNotFound}
	}
	return err
}
