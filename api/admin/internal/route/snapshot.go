package route

import (
	"maps"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// ListedSnapshot describes a snapshot of a table. Its summary lacks the entries that a mask or filter hides.
func ListedSnapshot(t *iceberg.Table, s *iceberg.Snapshot, visible catalog.Visibility) management.ListedSnapshot {
	summary := t.SnapshotSummary(s.ID)
	if visible != catalog.Whole {
		maps.DeleteFunc(summary, func(name, _ string) bool { return visible.Outline().HidesInSummary(name) })
	}
	return management.ListedSnapshot{ID: s.ID, ParentID: s.ParentID, TimestampMs: s.TimestampMs, Summary: summary}
}
