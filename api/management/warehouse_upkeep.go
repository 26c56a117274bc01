package management

import (
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// PurgeDelayText describes the purge delay to people.
func (wh *Warehouse) PurgeDelayText() string {
	if wh.PurgeDelaySeconds == 0 {
		return "off (a drop with purge, such as Trino's DROP TABLE, can't be undone)"
	}
	return timetext.FormatDuration(time.Duration(wh.PurgeDelaySeconds) * time.Second)
}

// MaintenanceText describes the scheduled maintenance to people, with the parts that are off.
func (wh *Warehouse) MaintenanceText() string {
	on, err := worker.ParseParts(wh.Maintenance)
	off := slices.DeleteFunc(worker.AllParts(), func(part worker.Part) bool { return slices.Contains(on, part) })
	switch {
	case err != nil || len(off) == 0:
		return wh.Maintenance
	case len(on) == 0:
		return "off (small files and old snapshots pile up)"
	}
	return wh.Maintenance + " (off: " + strings.ReplaceAll(worker.FormatParts(off), ",", ", ") + ")"
}

// The recommended settings of a warehouse, besides RecommendedProperties.
const (
	RecommendedMaintenance = "all"
	RecommendedPurgeDelay  = 7 * 24 * time.Hour
)

// RecommendedProperties returns the properties that a new warehouse should have.
func RecommendedProperties() map[string]string {
	return map[string]string{inherit.MetadataCodec: "gzip"}
}
