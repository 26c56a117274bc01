package iceberg

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Outline reduces a table's metadata to the information that no mask or filter hides: the columns, the layout, the properties and
// the times of changes. It leaves out files, statistics, keys, default values, and the partitions in snapshot summaries.
type Outline struct {
	// Counts keeps the numbers of rows, files and bytes.
	Counts bool
}

// The members that an outline keeps. All other members are left out, including those of later format versions.
var (
	outlineOfTable = strings.Fields(`format-version table-uuid location last-sequence-number last-updated-ms last-column-id schemas current-schema-id
		partition-specs default-spec-id last-partition-id sort-orders default-sort-order-id properties current-snapshot-id refs snapshots`)
	outlineOfSnapshot = strings.Fields(`snapshot-id parent-snapshot-id sequence-number timestamp-ms schema-id summary`)
	outlineOfSummary  = []string{"operation", "engine-name", "engine-version", MaintenanceKey}
	outlineOfUpdates  = strings.Fields(`assign-uuid upgrade-format-version add-schema set-current-schema remove-schemas add-spec set-default-spec
		remove-partition-specs add-sort-order set-default-sort-order set-location set-properties remove-properties add-snapshot remove-snapshots
		set-snapshot-ref remove-snapshot-ref`)

	countInSummary = regexp.MustCompile(`^(total|added|deleted|removed)-[a-z-]+$`)
	// countInProperty matches the statistics of Hive, Spark and Trino.
	countInProperty = regexp.MustCompile(`^(numRows|numFiles|totalSize|rawDataSize)$|^trino\.stats\.`)
	// boundInProperty matches Spark's statistics, which can have the minimum and maximum of a column.
	boundInProperty = regexp.MustCompile(`^spark\.sql\.statistics\.`)
	// storagePath matches a text that starts with a slash or with a URI scheme. The scheme may contain dots, so a dotted property name that ends
	// with a location also matches.
	storagePath = regexp.MustCompile(`^(/|[\w.+-]+:/)`)
)

type jsonObject = map[string]any

// Table returns the outline of a metadata document.
func (o Outline) Table(document [][]byte) ([]byte, error) {
	table, err := decodeObject(slices.Concat(document...))
	if err != nil {
		return nil, err
	}
	keepOnly(table, outlineOfTable)
	removeDefaults(table["schemas"])
	o.properties(table["properties"])
	snapshots, _ := table["snapshots"].([]any)
	for _, s := range snapshots {
		o.snapshot(s)
	}
	return json.Marshal(table)
}

// Delta reduces the description of a table's change to its outline.
func (o Outline) Delta(d *Delta) error {
	var updates []json.RawMessage
	for _, raw := range d.Updates {
		u, err := decodeObject(raw)
		if err != nil {
			return err
		}
		if action, _ := u["action"].(string); !slices.Contains(outlineOfUpdates, action) {
			continue
		}
		removeDefaults(u["schema"])
		o.properties(u["updates"])
		o.snapshot(u["snapshot"])
		if removals, ok := u["removals"].([]any); ok {
			u["removals"] = slices.DeleteFunc(removals, func(name any) bool { text, _ := name.(string); return isPath(text) })
		}
		if raw, err = json.Marshal(u); err != nil {
			return err
		}
		updates = append(updates, raw)
	}
	d.Updates = updates
	o.reduceDetails(d)
	return nil
}

func (o Outline) snapshot(value any) {
	snapshot, _ := value.(jsonObject)
	keepOnly(snapshot, outlineOfSnapshot)
	summary, _ := snapshot["summary"].(jsonObject)
	maps.DeleteFunc(summary, func(name string, _ any) bool { return o.HidesInSummary(name) })
}

// HidesInSummary reports whether the outline leaves out an entry of a snapshot's summary.
func (o Outline) HidesInSummary(name string) bool {
	return !slices.Contains(outlineOfSummary, name) && (!o.Counts || !countInSummary.MatchString(name))
}

func (o Outline) properties(value any) {
	properties, _ := value.(jsonObject)
	maps.DeleteFunc(properties, func(name string, value any) bool {
		text, _ := value.(string)
		return isPath(name) || name != "comment" && isPath(text) || boundInProperty.MatchString(name) || !o.Counts && countInProperty.MatchString(name)
	})
}

// IsStatistic reports whether a table's property holds a count or a bound that is derived from the table's rows.
func IsStatistic(property string) bool {
	return countInProperty.MatchString(property) || boundInProperty.MatchString(property)
}

func isPath(text string) bool {
	return storagePath.MatchString(text) && !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://")
}

// removeDefaults removes the default values from schemas. A column's initial default is its value in all older rows.
func removeDefaults(value any) {
	switch v := value.(type) {
	case []any:
		for _, element := range v {
			removeDefaults(element)
		}
	case jsonObject:
		delete(v, "initial-default")
		delete(v, "write-default")
		for _, member := range v {
			removeDefaults(member)
		}
	}
}

func keepOnly(object jsonObject, names []string) {
	maps.DeleteFunc(object, func(name string, _ any) bool { return !slices.Contains(names, name) })
}

func decodeObject(text []byte) (object jsonObject, err error) {
	in := json.NewDecoder(bytes.NewReader(text))
	in.UseNumber()
	err = in.Decode(&object)
	return object, err
}
