package catalog

import (
	"context"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
)

// A warehouse gets a warning if tables that were dropped at least forgottenDays ago still occupy forgottenBytes. By default, reclaim
// purges tables that were dropped 30 days ago. With 45 days, a weekly reclaim can fail once without causing a warning.
const forgottenDays, forgottenBytes = 45, 10_000_000_000

var kindUnreclaimed = health.Register(health.Kind{
	Code: "storage-unreclaimed", Severity: health.Warning,
	Summary: "Tables that were dropped long ago hold much storage",
	Runbook: "history.md#free-the-storage-of-dropped-tables",
})

// ForgottenTables is a health.Check for tables that were dropped long ago and still occupy much storage. It names the warehouse in which the
// reclaim command would free the most. It reads all dropped tables.
func (h *History) ForgottenTables(context.Context) (problems []health.Problem, _ error) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	before, most := state.Time(h.ledger.NowIn(v)).AddDate(0, 0, -forgottenDays), int64(forgottenBytes)
	for wh, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return problems, err
		}
		var size int64
		err = eachTombstone(v, wh.Record.Name, func(e state.Entry[*state.Tombstone]) error {
			reclaimable, err := IsReclaimable(v, e.Record)
			if reclaimable && e.Record.Sharing == state.Sharing_SHARING_NONE && state.Time(e.Record.Dropped.DroppedMs).Before(before) {
				size += e.Record.Bytes
			}
			return err
		})
		if err != nil {
			return problems, err
		}
		if size >= most {
			most = size
			problems = []health.Problem{kindUnreclaimed.Problemf("tables that were dropped over %d days ago still hold %d GB in warehouse %s: "+
				"list and purge them with floeberg reclaim --warehouse %[3]s", forgottenDays, size/1e9, wh.Record.Name)}
		}
	}
	return problems, nil
}
