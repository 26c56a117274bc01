package management

import (
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/warehouse/defaults"
)

// PurgeDelayText describes the purge delay to people.
func (wh *Warehouse) PurgeDelayText() string {
	if wh.PurgeDelaySeconds == 0 {
		return "off (a drop with purge, such as Trino's DROP TABLE, can't be undone)"
	}
	return timetext.FormatDuration(time.Duration(wh.PurgeDelaySeconds) * time.Second)
}

// MaintenanceText returns a human-readable description of the scheduled maintenance. If only some parts are turned off, the text names them.
func (wh *Warehouse) MaintenanceText() string {
	parts, on := []string{"compact", "manifests", "expire", "orphans"}, strings.Split(wh.Maintenance, ",")
	off := slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return slices.Contains(on, part) })
	switch {
	case wh.Maintenance == "off":
		return "off (small files and old snapshots pile up)"
	case len(off) == 0 || len(on)+len(off) != len(parts): // all parts are on, or one is known only to a newer version
		return wh.Maintenance
	}
	return wh.Maintenance + " (off: " + strings.Join(off, ", ") + ")"
}

// MaintenanceCommand returns the command that turns a warehouse's maintenance on.
func MaintenanceCommand(warehouse string) string {
	return "floeberg warehouse update " + usertext.ShellWord(warehouse) + " --maintenance all"
}

// The settings of a new warehouse, unless the request has others.
const (
	DefaultMaintenance = defaults.Maintenance
	DefaultPurgeDelay  = defaults.PurgeDelay
	// DefaultMetadataCodec is the value of the property write.metadata.compression-codec.
	DefaultMetadataCodec = defaults.MetadataCodec
)
