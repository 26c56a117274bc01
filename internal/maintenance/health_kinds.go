package maintenance

import (
	"github.com/floeberg/floeberg/internal/base/health"
)

var (
	kindDamaged = health.Register(health.Kind{
		Code:     "table-damaged",
		Severity: health.Critical,
		Summary:  "A table has lost or damaged files",
		Runbook:  "second-site.md#repair-a-damaged-table",
		Alert:    "FloebergTablesDamaged",
	})
	kindStuck = health.Register(health.Kind{
		Code:     "maintenance-stuck",
		Severity: health.Warning,
		Summary:  "Maintenance of a table keeps failing, or needs a decision",
		Runbook:  "troubleshooting.md#maintenance-is-stuck",
		Alert:    "FloebergMaintenanceStuck",
	})
	kindPaused = health.Register(health.Kind{
		Code:     "maintenance-paused",
		Severity: health.Info,
		Summary:  "Maintenance is paused",
		Runbook:  "maintenance.md#the-schedule",
	})
	kindNoWorker = health.Register(health.Kind{
		Code:     "maintenance-no-worker",
		Severity: health.Warning,
		Summary:  "Maintenance is on, but no worker takes its runs",
		Runbook:  "maintenance.md#workers",
	})
	kindDeletionHeld = health.Register(health.Kind{
		Code:     "deletion-held",
		Severity: health.Warning,
		Summary:  "An unreadable table holds the deletion of files",
		Runbook:  "maintenance.md#an-unreadable-table-holds-deletion",
	})
	kindRetentionBlocked = health.Register(health.Kind{
		Code:     "row-retention-blocked",
		Severity: health.Warning,
		Summary:  "Row retention of a table waits, or can't work",
		Runbook:  "maintenance.md#row-retention-is-blocked",
		Alert:    "FloebergMaintenanceStuck",
	})
	kindErasureOverdue = health.Register(health.Kind{
		Code:     "erasure-overdue",
		Severity: health.Warning,
		Summary:  "A table has missed its erasure deadline",
		Runbook:  "maintenance.md#blockers",
		Alert:    "FloebergErasureOverdue",
	})
	kindDroppedNotErased = health.Register(health.Kind{
		Code:     "dropped-table-not-erased",
		Severity: health.Warning,
		Summary:  "A dropped table has files beyond its erasure deadline",
		Runbook:  "maintenance.md#erase-a-dropped-table",
	})
)
