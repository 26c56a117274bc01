package node

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/inherit"
)

// deletionFields returns lines that say when a warehouse's files are deleted. It can't assume the defaults, because a
// restored warehouse can have any settings.
func deletionFields(wh *management.Warehouse, deleteDelaySeconds int64) []cli.Field {
	after := func(n int64, unit time.Duration) string {
		return " after " + timetext.FormatDuration(time.Duration(n)*unit)
	}
	snapshots, purged, dropped := "are kept", "are deleted at once", "keep their files until you run floeberg reclaim"
	if wh.Maintenance == "all" || slices.Contains(strings.Split(wh.Maintenance, ","), "expire") {
		age, _ := strconv.ParseInt(cmp.Or(wh.Properties[inherit.MaxSnapshotAge], inherit.DefaultMaxSnapshotAge), 10, 64)
		snapshots = "expire" + after(age, time.Millisecond) + "; unused files are deleted" + after(deleteDelaySeconds, time.Second) + " or more"
	}
	if wh.PurgeDelaySeconds > 0 {
		purged = "are deleted" + after(wh.PurgeDelaySeconds, time.Second)
	}
	if (inherit.Chain{Warehouse: wh.Properties}).Get(inherit.PurgeOnDrop).IsTrue() {
		dropped = "are deleted" + after(max(wh.PurgeDelaySeconds, deleteDelaySeconds), time.Second) + ", because of " + inherit.PurgeOnDrop
	}
	maintenance := wh.Maintenance
	if maintenance == "off" {
		maintenance += "; to turn it on, run: " + management.MaintenanceCommand(wh.Name)
	}
	return []cli.Field{
		{"maintenance", maintenance}, {"old snapshots", snapshots},
		{"purged tables", purged + " (Trino's DROP TABLE is a purge)"}, {"other dropped tables", dropped},
	}
}
