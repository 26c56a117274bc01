package warehouses

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/api/admin/internal/route"
	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/inherit"
)

// UndoWindows computes how long the changes in a warehouse can be taken back.
type UndoWindows interface {
	UndoWindow(warehouse string) (*catalog.UndoWindow, error)
}

var settingNames = map[catalog.LimitingSetting]string{
	catalog.LimitHistoryAge:  "history --max-age",
	catalog.LimitHistorySize: "history --max-mb",
	catalog.LimitPurgeDelay:  "--purge-delay",
	catalog.LimitDeleteDelay: "maintenance --delete-delay",
	catalog.LimitExpiry:      inherit.MaxSnapshotAge + " + maintenance --delete-delay",
}

// undoWindow describes how long the changes in a warehouse can be taken back. It returns "" if that is unknown, as in a cluster that keeps no
// history yet. It returns no error, because the request may have changed the warehouse already.
func (a *API) undoWindow(ctx context.Context, c *serve.Call, warehouse string) string {
	w, err := a.UndoWindows.UndoWindow(warehouse)
	if err != nil {
		return ""
	}
	purge := "purge " + limitText(w.Purge)
	if !c.Sees(ctx, authz.ActionShowCluster, route.OnCluster(c)) { // The other limits are settings of the cluster.
		return purge + "; the limits of drops and commits need the permission ShowCluster"
	}
	drop := "drop " + limitText(w.Drop)
	if w.PurgeOnDrop.Duration != w.Drop.Duration {
		drop += ", or " + limitText(w.PurgeOnDrop) + " with purge on drop"
	}
	commit := "commit " + limitText(w.Commit)
	if w.DeleteDelay.Duration < w.Commit.Duration {
		commit += ", or less if a table's snapshots expire sooner"
	}
	return drop + "; " + purge + "; " + commit
}

// limitText formats a limit, such as "7d (--purge-delay)". It never rounds up.
func limitText(l catalog.UndoLimit) string {
	d := l.Duration
	if l.Setting == catalog.LimitHistorySize && d > time.Hour { // This limit is measured, and changes with each commit.
		d = d.Truncate(time.Hour)
	}
	text := timetext.FormatDuration(d.Truncate(time.Second))
	if d < time.Second {
		text = "none"
	}
	return text + " (" + settingNames[l.Setting] + ")"
}
