package catalog

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
)

const (
	// A warehouse is reported if tables that were dropped at least forgottenDays ago have forgottenBytes. The age leaves a weekly
	// reclaim with its default of 30 days room for one failure.
	forgottenDays, forgottenBytes = 45, 10_000_000_000
	// A result is kept for reusePerThousand for each full thousand of remains, so that the scan takes little of a node's time.
	reusePerThousand = 3 * time.Second
)

// ReclaimWarning returns a function for the status of the cluster. It warns of the warehouse in which reclaim would free the most.
func (h *History) ReclaimWarning() func(context.Context) []string {
	var mu sync.Mutex
	var warnings []string
	var until time.Time
	return func(context.Context) []string {
		mu.Lock()
		defer mu.Unlock()
		if !time.Now().Before(until) {
			var read int
			warnings, read = h.forgottenTables()
			until = time.Now().Add(time.Duration(read/1000) * reusePerThousand)
		}
		return warnings
	}
}

// forgottenTables ignores errors, because the status of the cluster reports an unreadable state by itself.
func (h *History) forgottenTables() (warnings []string, read int) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, 0
	}
	defer v.Close()
	before, most := state.Time(h.ledger.NowIn(v)).AddDate(0, 0, -forgottenDays), int64(forgottenBytes)
	for wh, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			break
		}
		var size int64
		_ = eachRemains(v, wh.Record.Name, func(e state.Entry[*state.Remains]) error {
			read++
			reclaimable, err := IsReclaimable(v, e.Record)
			if reclaimable && e.Record.Sharing == state.Sharing_SHARING_NONE && state.Time(e.Record.Dropped.DroppedMs).Before(before) {
				size += e.Record.Bytes
			}
			return err
		})
		if size >= most {
			most, warnings = size, []string{fmt.Sprintf("tables that were dropped over %d days ago still hold %d GB in warehouse %s: "+
				"list and purge them with floeberg reclaim --warehouse %[3]s", forgottenDays, size/1e9, wh.Record.Name)}
		}
	}
	return warnings, read
}
