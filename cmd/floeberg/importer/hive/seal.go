package hive

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// A fenced entry must stay. Two statements delete files after they have dropped it, whatever it says: DROP DATABASE CASCADE
// deletes the database's folder, and Spark's DROP TABLE PURGE deletes the files of the table in its cache. No one way keeps
// all metastores from a drop:
//
//	        without listeners       with listeners
//	Hive 2  empty location          index type
//	Hive 3  empty location          guard
//	Hive 4  empty location, guard   guard

// seal is a change of a fenced entry with which the metastore refuses to drop it.
type seal int

const (
	noSeal seal = iota
	// emptyLocation is no valid path. Hive 4 looks at it only if the client asks to delete the table's folder.
	emptyLocation
	// indexType makes the entry the table of an index, which Hive 2 drops only with its index.
	indexType
)

// chooseSeal returns the seal that suits the metastore. A listener is a plugin that checks requests. It may fail on an empty
// location in each later request, and then the fence could not be undone.
func (c *Client) chooseSeal(ctx context.Context) (seal, error) {
	args := thrift.Struct{1: thrift.Text("hive.metastore.pre.event.listeners"), 2: thrift.Text("")}
	switch listeners, err := c.call(ctx, request{method: "get_config_value", args: args, result: thrift.TypeText}); {
	case err == nil && listeners.Text() == "":
		return emptyLocation, nil
	case err != nil && !IsRefusal(err):
		return noSeal, err
	}
	switch _, err := c.call(ctx, request{method: "get_catalogs"}); {
	case errors.Is(err, errUnknownMethod): // Hive 3 has added catalogs, and removed indexes.
		return indexType, nil
	case err != nil && !IsRefusal(err):
		return noSeal, err
	}
	return noSeal, nil
}

// needsGuards reports whether the metastore may drop a fenced entry in spite of its seal.
func (c *Client) needsGuards(ctx context.Context) (bool, error) {
	if s, err := c.chooseSeal(ctx); err != nil || s != emptyLocation {
		return s == noSeal, err
	}
	version, err := c.call(ctx, request{method: "getVersion", result: thrift.TypeText})
	if IsRefusal(err) {
		return true, nil
	}
	return version.Text() != "3.0", err // the answer of both Hive 2 and 3
}

// withSeal returns a fenced entry with a seal, or nil if it has that seal or can't take it.
func (e *entry) withSeal(s seal) *entry {
	f := e.clone()
	switch {
	case s == emptyLocation && !e.hasLocation():
		f.storage[fieldLocation], f.parameters[purgeKey] = thrift.Text(""), "true"
	case s == indexType && e.parameters[savedTypeKey] == "":
		f.fields[fieldType], f.parameters[savedTypeKey] = thrift.Text("INDEX_TABLE"), e.fields[fieldType].Text()
	default:
		return nil
	}
	return f
}

// hasLocation reports whether the entry has a location, even an empty one.
func (e *entry) hasLocation() bool { return e.storage[fieldLocation].Type != 0 }

func (e *entry) hasEmptyLocation() bool {
	return e.hasLocation() && e.storage[fieldLocation].Text() == ""
}
