// Package inherit resolves and validates the properties that a table inherits from its namespaces and its warehouse: those that the
// catalog itself acts on in maintenance, drops and metadata files.
package inherit

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/internal/iceberg"
)

// The properties that other packages read by name.
const (
	Maintenance       = "floeberg.maintenance"
	PurgeOnDrop       = iceberg.PropPurgeOnDrop
	EraseWithin       = iceberg.PropEraseWithin
	GCEnabled         = "gc.enabled"
	MaxSnapshotAge    = "history.expire.max-snapshot-age-ms"
	MaxRefAge         = "history.expire.max-ref-age-ms"
	MinSnapshots      = "history.expire.min-snapshots-to-keep"
	MetadataCodec     = "write.metadata.compression-codec"
	DeleteOldMetadata = "write.metadata.delete-after-commit.enabled"
	MetadataLogSize   = "write.metadata.previous-versions-max"
)

// DefaultMaxSnapshotAge is five days, as in Iceberg.
const DefaultMaxSnapshotAge = "432000000"

const allowFilterChanges = Maintenance + ".allow-filter-changes"

// property is an inherited property.
type property struct {
	name string
	// byDefault is the value that has the same effect as none, or "".
	byDefault string
	// check is nil if any value is valid.
	check func(value string) error
}

const partPattern = `\s*(compact|manifests|expire|orphans)\s*`

var boolean = matching("true|false", "true or false")

var properties = []property{
	{Maintenance, "off", matching(`\s*(all|off)\s*|`+partPattern+`(,`+partPattern+`)*`, "all, off or a list of expire, orphans, manifests and compact with commas")},
	{allowFilterChanges, "", boolean},
	{Maintenance + ".ignore-summary-keys", "", nil},
	{PurgeOnDrop, "false", boolean},
	{EraseWithin, "", nil},
	{GCEnabled, "true", boolean},
	{MaxSnapshotAge, DefaultMaxSnapshotAge, atLeast(0)},
	{MinSnapshots, "", atLeast(1)},
	{MaxRefAge, "", atLeast(0)},
	{MetadataCodec, "none", matching("none|gzip", "none or gzip")},
	{DeleteOldMetadata, "false", boolean},
	{MetadataLogSize, "100", atLeast(0)},
	{"commit.manifest.target-size-bytes", "8388608", atLeast(1)},
	{"write.target-file-size-bytes", "536870912", atLeast(1)},
	{"write.parquet.row-group-limit", "", atLeast(1)},
	{"write.parquet.row-group-size-bytes", "", atLeast(1)},
	{"write.parquet.page-size-bytes", "", atLeast(1)},
	{"write.parquet.page-row-limit", "", atLeast(1)},
	{"write.parquet.dict-size-bytes", "", atLeast(1)},
}

// Names returns the names of all inherited properties.
func Names() (names []string) {
	for _, p := range properties {
		names = append(names, p.name)
	}
	return names
}

// Applies reports whether a property is inherited.
func Applies(name string) bool { return find(name).name != "" }

// IsNew reports whether a property is inherited, and a namespace must list it in Inherited to pass it down.
func IsNew(name string) bool {
	return name != Maintenance && name != allowFilterChanges && Applies(name)
}

func find(name string) property {
	if i := slices.IndexFunc(properties, func(p property) bool { return p.name == name }); i >= 0 {
		return properties[i]
	}
	return property{}
}

func matching(pattern, expected string) func(string) error {
	valid := regexp.MustCompile("(?i)^(" + pattern + ")$")
	return func(value string) error {
		if !valid.MatchString(value) {
			return errors.New("expected " + expected)
		}
		return nil
	}
}

func atLeast(least int64) func(string) error {
	return func(value string) error {
		if n, err := strconv.ParseInt(value, 10, 64); err != nil || n < least {
			return fmt.Errorf("expected a whole number of at least %d, without a unit", least)
		}
		return nil
	}
}
