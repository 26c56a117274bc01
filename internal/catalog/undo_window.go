package catalog

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// LimitingSetting is a setting that limits an undo window.
type LimitingSetting int

// The settings that can limit an undo window.
const (
	LimitHistoryAge LimitingSetting = iota
	LimitHistorySize
	LimitPurgeDelay
	LimitDeleteDelay
	// LimitExpiry is the sum of the snapshot retention and the delete delay.
	LimitExpiry
)

// UndoLimit is the time for which one kind of change can be taken back, and the setting that limits it.
type UndoLimit struct {
	Duration time.Duration
	Setting  LimitingSetting
}

// UndoWindow says how long the changes in a warehouse can be taken back, with the current settings.
type UndoWindow struct {
	// Drop applies to a drop without a purge, and PurgeOnDrop to such a drop if floeberg.purge-on-drop applies. The record of a dropped
	// object is no part of the history, so the history's size limit does not shorten these two, nor Purge.
	Drop, PurgeOnDrop, Purge UndoLimit
	// Commit applies to a table that inherits the warehouse's snapshot retention and maintenance.
	Commit UndoLimit
	// DeleteDelay is how long a snapshot can return after its expiry. If it is below Commit, a table's own retention can shorten Commit to it.
	DeleteDelay UndoLimit
}

// UndoWindow returns the undo window of a warehouse, from this node's state.
func (h *History) UndoWindow(warehouse string) (*UndoWindow, error) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := ledger.RequireHistory(v); err != nil {
		return nil, err
	}
	wh, err := h.warehouse(v, warehouse)
	if err != nil {
		return nil, err
	}
	history, _, err := HistoryLimits(v)
	if err != nil {
		return nil, err
	}
	settings, _, err := v.MaintenanceSettings()
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	w := &UndoWindow{
		Drop:        undoLimit(history.MaxAgeMs, LimitHistoryAge),
		PurgeOnDrop: purgeOnDropDelay(wh, history, settings),
		Purge:       undoLimit(wh.PurgeDelayMs, LimitPurgeDelay),
		Commit:      undoLimit(history.MaxAgeMs, LimitHistoryAge),
		DeleteDelay: deleteDelay(history, settings),
	}
	reach, isCut, err := h.reachAfterCut(v, wh.Name)
	if err != nil {
		return nil, err
	}
	if isCut && reach < w.Commit.Duration {
		w.Commit = UndoLimit{reach, LimitHistorySize}
	}
	retention, expires := snapshotRetention(wh)
	if expires && retention < w.Commit.Duration-w.DeleteDelay.Duration {
		w.Commit = UndoLimit{retention + w.DeleteDelay.Duration, LimitExpiry}
	}
	return w, nil
}

func undoLimit(ms uint64, setting LimitingSetting) UndoLimit {
	return UndoLimit{time.Duration(min(ms, math.MaxInt64/uint64(time.Millisecond))) * time.Millisecond, setting}
}

// deleteDelay returns how long the files of an expired snapshot stay.
func deleteDelay(history *state.HistorySettings, settings *state.MaintenanceSettings) UndoLimit {
	if settings.DeleteDelayMs == nil {
		return undoLimit(history.MaxAgeMs, LimitHistoryAge)
	}
	return undoLimit(*settings.DeleteDelayMs, LimitDeleteDelay)
}

// reachAfterCut returns the age of a warehouse's oldest point in time, and reports whether the size limit has deleted the older ones.
func (h *History) reachAfterCut(v *state.View, warehouse string) (reach time.Duration, isCut bool, err error) {
	_, isCut, err = v.Get(state.HistoryCutKey())
	if err != nil {
		return 0, false, ledger.Unreadable(err)
	}
	in, err := ledger.InWarehouse(v, warehouse)
	if err != nil {
		return 0, false, err
	}
	nowMs := max(h.ledger.NowMs(), v.TimeMs, in.History.OldestMs)
	hasLostChanges := in.History.Oldest > 0 // The size limit may have shortened only other warehouses.
	return time.Duration(nowMs-in.History.OldestMs) * time.Millisecond, isCut && hasLostChanges, nil
}

// snapshotRetention returns how long a warehouse's tables keep a replaced snapshot, and reports whether scheduled maintenance expires it then.
func snapshotRetention(wh *WarehouseInfo) (retention time.Duration, expires bool) {
	c := inherit.Chain{Warehouse: wh.Properties}
	ms, err := strconv.ParseUint(c.Get(inherit.MaxSnapshotAge).Value, 10, 64)
	if err != nil || !c.Get(inherit.GCEnabled).IsTrue() {
		return 0, false
	}
	return undoLimit(ms, LimitExpiry).Duration, inherit.HasPart(c.Parts(cmp.Or(wh.Maintenance, "off")), "expire")
}
