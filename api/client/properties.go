package client

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// reservedProperties are the names that Iceberg's class TableProperties reserves. A commit silently ignores them.
var reservedProperties = []string{
	"format-version", "uuid", "snapshot-count", "current-snapshot-summary", "current-snapshot-id",
	"current-snapshot-timestamp-ms", "current-schema", "default-partition-spec", "default-sort-order",
}

// propertyWithUnit matches Iceberg's properties for sizes and times. Engines fail on a value such as 128MB.
var propertyWithUnit = regexp.MustCompile(`^(?:write|read|commit|history)\.[a-z.-]+-(bytes|ms)$`)

var unitNames = map[string]string{"bytes": "bytes", "ms": "milliseconds"}

// checkTableProperty returns an error for a property that would be ignored, or would make engines fail.
func checkTableProperty(key, value string) error {
	if slices.Contains(reservedProperties, key) {
		return fmt.Errorf("%s is part of a table's metadata, not a property; change it with an engine", key)
	}
	if unit := propertyWithUnit.FindStringSubmatch(key); unit != nil {
		if _, err := strconv.ParseInt(value, 10, 64); err != nil {
			return fmt.Errorf("%s must be a whole number of %s, without a unit", key, unitNames[unit[1]])
		}
	}
	return nil
}

// Properties returns the properties of a namespace or a table.
func (c *Client) Properties(ctx context.Context, kind Kind, name Name) (map[string]string, error) {
	if kind == KindNamespace {
		return c.Namespace(ctx, name)
	}
	t, err := c.TableWithoutHistory(ctx, name)
	if err != nil {
		return nil, err
	}
	return t.Properties, nil
}

// ChangeProperties sets properties of a namespace, table or view in one change, and removes those whose value is nil. Other properties are
// unchanged. If uuid is not "", the change fails unless the table or view has that UUID.
func (c *Client) ChangeProperties(ctx context.Context, kind Kind, name Name, uuid string, change map[string]*string) error {
	type object = map[string]any
	updates, removals := map[string]string{}, []string{}
	for _, key := range slices.Sorted(maps.Keys(change)) {
		if change[key] == nil {
			removals = append(removals, key)
			continue
		}
		if err := checkTableProperty(key, *change[key]); kind == KindTable && err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
		updates[key] = *change[key]
	}
	if kind == KindNamespace {
		return c.PostCatalog(ctx, object{"updates": updates, "removals": removals}, name, "properties")
	}
	requirements := []object{}
	if uuid != "" {
		requirements = append(requirements, object{"type": "assert-" + string(kind) + "-uuid", "uuid": uuid})
	}
	namespace, last := name.Split()
	return c.PostCatalog(ctx, object{"requirements": requirements, "updates": []object{
		{"action": "remove-properties", "removals": removals}, {"action": "set-properties", "updates": updates},
	}}, namespace, string(kind)+"s", last)
}
