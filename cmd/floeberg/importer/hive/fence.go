package hive

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive/thrift"
)

// maxWrites limits the attempts to change an entry while racing with writers that acquire no locks.
const maxWrites = 20

// Fence blocks all further commits to an Iceberg table or view through the metastore, and returns the fenced entry. The entry's
// MetadataLocation is final, and includes every acknowledged commit. The metastore's clients see movedTo in their error messages.
// An existing fence is left in place, but a fence from release 0.4 is converted to the current form (see isSealed).
func (c *Client) Fence(ctx context.Context, database, name, movedTo string) (*Table, error) {
	return c.change(ctx, database, name, func(e *entry) (*entry, error) {
		switch t := e.table(); {
		case t.Kind != IcebergTable && t.Kind != IcebergView:
			return nil, refuse("%s.%s can't be fenced: it is a %s", database, name, t.Kind)
		case t.MetadataLocation == "":
			return nil, refuse("%s.%s can't be fenced: the metastore names no metadata file", database, name)
		case !t.Fenced:
			return e.withFence(movedTo), nil
		case e.isSealed():
			return e.withFence(t.MovedTo), nil
		}
		return nil, nil
	})
}

// probeDirectory is the suffix of a temporary location. SetReturn writes LOCATION/floeberg-probe into an entry to test whether the metastore
// accepts LOCATION. This subdirectory contains no files, so an entry can safely point to it.
const probeDirectory = "/floeberg-probe"

// SetReturn stores in a fenced entry the metadata file and the location that Unfence will restore. The entry remains fenced. If
// the location has changed, SetReturn first tests the new location, because the metastore rejects a location in a store that it
// can't access.
func (c *Client) SetReturn(ctx context.Context, database, name, file, location string) error {
	_, err := c.change(ctx, database, name, func(e *entry) (*entry, error) {
		switch t := e.table(); {
		case !t.Fenced:
			return nil, refuse("%s.%s has lost its fence in the metastore: compare the table in both catalogs", database, name)
		case t.MetadataLocation == file:
			return nil, nil
		case t.Location == location, strings.HasSuffix(e.storage[fieldLocation].Text(), probeDirectory):
			return e.withoutFence().withMetadata(file, location).withFence(t.MovedTo), nil
		case e.isSealed():
			return e.withFence(t.MovedTo), nil
		}
		probe := e.clone()
		probe.storage[fieldLocation] = thrift.Text(location + probeDirectory)
		return probe, nil
	})
	if IsRefusal(err) && strings.Contains(err.Error(), "No FileSystem for scheme") {
		return fmt.Errorf("%w: configure the metastore for %s (for s3, set fs.s3.impl to org.apache.hadoop.fs.s3a.S3AFileSystem), and repeat the command", err, location)
	}
	return err
}

// Unfence restores the entry of a fenced table or view, and returns it. It leaves other entries alone.
func (c *Client) Unfence(ctx context.Context, database, name string) (*Table, error) {
	return c.change(ctx, database, name, func(e *entry) (*entry, error) {
		switch {
		case !e.isFenced():
			return nil, nil
		case e.isSealed(): // Hive 4 can't replace an empty location with another one.
			return e.withFence(e.parameters[movedToKey]), nil
		}
		return e.withoutFence(), nil
	})
}

// change locks a table and updates its entry in a loop: it reads the entry, passes it to next, and writes the result.
// The loop ends when next returns nil.
func (c *Client) change(ctx context.Context, database, name string, next func(*entry) (*entry, error)) (*Table, error) {
	var held *lock
	defer func() { held.release(ctx) }()
	var refused error
	var pointer string
	for range maxWrites {
		if held == nil {
			var err error
			if held, err = c.lock(ctx, database, name); err != nil {
				return nil, err
			}
		}
		e, err := c.entry(ctx, database, name)
		if err != nil {
			return nil, err
		}
		changed, err := next(e)
		switch {
		case err != nil:
			return nil, err
		case changed == nil:
			return e.table(), nil
		case refused != nil && e.parameters[pointerKey] == pointer: // no concurrent commit caused the refusal, so don't retry
			return nil, refused
		}
		if err := held.renew(ctx); errors.Is(err, ErrNotFound) {
			held = nil
			continue
		} else if err != nil {
			return nil, err
		}
		pointer = e.parameters[pointerKey]
		if refused = c.alter(ctx, database, name, pointer, changed); errors.Is(refused, errNoComparison) {
			refused = nil
		} else if refused != nil && !IsRefusal(refused) {
			held = nil // don't unlock: the write may still arrive, and would overwrite a later commit
			return nil, fmt.Errorf("%w. %s.%s may be fenced or not, and stays locked", refused, database, name)
		}
	}
	return nil, refuse("%s.%s has changed in the metastore during each of %d attempts: stop its writers, and repeat the command", database, name, maxWrites)
}

// alter replaces an entry. Hive 2.3.10 and 4 reject the write unless the entry's current metadata pointer equals the given one.
// This check protects the commits of writers that acquire no locks. alter waits for the response even if ctx is cancelled.
func (c *Client) alter(ctx context.Context, database, name, pointer string, e *entry) error {
	environment := map[string]string{"DO_NOT_UPDATE_STATS": "true"} // otherwise the metastore lists the table's directory
	compares := !c.comparesNoPointers.Load()
	if compares {
		environment["expected_parameter_key"], environment["expected_parameter_value"] = pointerKey, pointer
	}
	args := thrift.Struct{1: c.inCatalog(database), 2: thrift.Text(name), 3: e.encode(), 4: thrift.Struct{1: thrift.Map(environment)}.Value()}
	_, err := c.call(context.WithoutCancel(ctx), request{method: "alter_table_with_environment_context", args: args, once: true})
	if compares && failsAllComparisons(err) {
		c.comparesNoPointers.Store(true)
		return errNoComparison
	}
	return err
}

// errNoComparison signals that the write must be retried without a comparison of the metadata pointer.
var errNoComparison = errors.New("the metastore can't compare pointers")

// failsAllComparisons reports whether err shows that the metastore can't compare and swap the metadata pointer. This happens if
// the metastore's direct SQL feature is off. It also happens on Derby and Oracle, which store the pointer in a CLOB column that
// can't be compared. Writers without locks can't commit to such a metastore either, so the lock is enough.
func failsAllComparisons(err error) bool {
	r, ok := errors.AsType[*Refusal](err)
	return ok && (strings.Contains(r.whole, "Cannot update parameter with JDO") ||
		strings.Contains(r.Message, `update "TABLE_PARAMS"`) && strings.Contains(r.whole, "CLOB"))
}
