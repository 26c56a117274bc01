package catalog

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sort"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

const (
	// protectedAge is the age below which a change is protected from the size limit. Such a change is deleted only if the history of its own
	// warehouse is too large.
	protectedAge = timetext.Day
	// Shortening the history of individual warehouses needs a scan of the whole timeline. To make such scans rare, each one frees more
	// than necessary: it leaves 1/spareShare of the size limit unused.
	spareShare = 16
)

// trimming plans the deletion of history, based on one view of the state. If history exceeds the size limit, the oldest
// changes are deleted first. Changes of the last day are deleted only from the warehouses that have the most history.
type trimming struct {
	v      *state.View
	limits *state.HistorySettings
	nowMs  uint64
}

// isYoung reports whether a change is no older than the given age.
func (t *trimming) isYoung(changeMs, ageMs uint64) bool {
	return t.v.Calendar.Gaps.End(changeMs, ageMs) >= t.nowMs
}

// beyondLimits returns the next transactions that delete history, or nil.
func (h *History) beyondLimits(ctx context.Context) ([]*command.Transaction, error) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if v.History.Bytes == 0 {
		return nil, nil
	}
	t := &trimming{v: v, nowMs: h.ledger.NowIn(v)}
	if t.limits, _, err = HistoryLimits(v); err != nil {
		return nil, err
	}
	deletions, err := t.oldest()
	if err != nil || deletions != nil || v.History.Bytes <= t.limits.MaxBytes {
		return deletions, err
	}
	return t.largest(ctx)
}

// oldest returns a transaction that deletes up to trimPage of the oldest timeline entries, across all warehouses. It returns nil if the limits
// require no such deletion.
func (t *trimming) oldest() ([]*command.Transaction, error) {
	warehouses := 0
	if err := t.v.Scan(state.SpaceRange(state.SpaceWarehouse), func([]byte, state.Value) bool { warehouses++; return warehouses < 2 }); err != nil {
		return nil, err
	}
	tx, left, read := &command.Transaction{}, t.v.History.Bytes, 0
	var lastMs uint64
	err := t.v.Timeline(0, func(e *state.TimelineEntry) bool {
		protected := warehouses > 1 && t.isYoung(e.TimeMs, uint64(protectedAge.Milliseconds()))
		if (left <= t.limits.MaxBytes || protected) && t.isYoung(e.TimeMs, t.limits.MaxAgeMs) {
			return false
		}
		tx.ForgetThrough, lastMs, left, read = e.Revision, e.TimeMs, left-e.Bytes(), read+1
		return read < trimPage
	})
	if err != nil || read == 0 {
		return nil, err
	}
	return []*command.Transaction{tx}, t.markCut(tx, lastMs)
}

// markCut writes state.HistoryCutKey in tx if tx deletes a change that is younger than the maximum age. The key shows that the size
// limit has shortened history. It expires when the deleted change would have reached the maximum age.
func (t *trimming) markCut(tx *command.Transaction, changeMs uint64) error {
	if !t.isYoung(changeMs, t.limits.MaxAgeMs) {
		return nil
	}
	horizons, err := t.v.Horizons()
	for _, h := range horizons {
		changeMs = max(changeMs, h.OldestMs)
	}
	tx.Writes = []*command.Write{command.PutExpiring(state.HistoryCutKey(), nil, t.v.Calendar.Steady(t.v.Calendar.Gaps.End(changeMs, t.limits.MaxAgeMs)))}
	return err
}

// largest returns transactions that delete the oldest changes of the warehouses with the most history. The transactions cut these warehouses
// down to one common size, at which the total fits the size limit.
func (t *trimming) largest(ctx context.Context) ([]*command.Transaction, error) {
	sizes := map[historyOwner]uint64{}
	if err := t.eachEntry(ctx, func(owner historyOwner, e *state.TimelineEntry) bool { sizes[owner] += e.Bytes(); return true }); err != nil {
		return nil, err
	}
	share := largestShare(slices.Collect(maps.Values(sizes)), t.limits.MaxBytes-t.limits.MaxBytes/spareShare)
	maps.DeleteFunc(sizes, func(_ historyOwner, size uint64) bool { return size <= share })
	cluster, _, err := t.v.Get(state.ClusterKey())
	if err != nil {
		return nil, err
	}
	var deletions []*command.Transaction
	var lastMs uint64
	open, rows := map[historyOwner]*command.Transaction{}, map[historyOwner]int{}
	err = t.eachEntry(ctx, func(owner historyOwner, e *state.TimelineEntry) bool {
		if sizes[owner] == 0 {
			return true
		}
		if open[owner] == nil || rows[owner] >= trimPage {
			// After a restore, the same revision number may belong to another warehouse. A restore rewrites the cluster's record, so
			// require that this record is unchanged.
			open[owner], rows[owner] = &command.Transaction{Preconditions: []*command.Precondition{command.KeyUnchanged(state.ClusterKey(), cluster.Revision)}}, 0
			deletions = append(deletions, open[owner])
		}
		if tx := open[owner]; owner.unknown {
			tx.ForgetThrough = e.Revision
		} else {
			tx.Shorten = &command.Shorten{Warehouse: owner.warehouse, Revisions: append(tx.GetShorten().GetRevisions(), e.Revision)}
		}
		lastMs, rows[owner] = e.TimeMs, rows[owner]+1+len(e.Replaced)
		if sizes[owner] -= e.Bytes(); sizes[owner] <= share {
			delete(sizes, owner)
		}
		return len(sizes) > 0
	})
	if err != nil || deletions == nil {
		return nil, err
	}
	return deletions, t.markCut(deletions[0], lastMs)
}

// largestShare returns the highest limit per warehouse at which the whole history fits into total. Each of the sizes counts only up to that
// limit.
func largestShare(sizes []uint64, total uint64) uint64 {
	return uint64(sort.Search(int(total), func(share int) bool {
		sum := uint64(0)
		for _, size := range sizes {
			sum += min(size, uint64(share)+1)
		}
		return sum > total
	}))
}

// eachEntry calls fn for each timeline entry, until fn returns false.
func (t *trimming) eachEntry(ctx context.Context, fn func(historyOwner, *state.TimelineEntry) bool) error {
	var failed error
	err := t.v.Timeline(0, func(e *state.TimelineEntry) bool {
		owner, err := ownerOf(e)
		failed = cmp.Or(err, ctx.Err())
		return failed == nil && fn(owner, e)
	})
	return cmp.Or(err, failed)
}

// historyOwner identifies the warehouse to whose history a timeline entry belongs. The zero value means that the entry belongs to no
// warehouse. Examples are changes of API keys and failed uploads.
type historyOwner struct {
	warehouse string
	// unknown is true if any warehouse may need the entry. Such an entry can be deleted only together with all older entries.
	unknown bool
}

func ownerOf(e *state.TimelineEntry) (historyOwner, error) {
	var named []string
	for _, payload := range e.Events {
		event := &state.Event{}
		if err := state.Decode(state.Value{Data: payload}, event); err != nil {
			return historyOwner{}, err
		}
		if event.Warehouse != "" {
			named = append(named, event.Warehouse)
		}
	}
	ofTable := false // Each change of a table's parts replaces its head.
	for _, key := range e.Replaced {
		if warehouse, ok := state.KeyWarehouse(key); ok {
			named = append(named, warehouse)
		}
		ofTable = ofTable || state.Space(key[0]) == state.SpaceHead
	}
	if named = slices.Compact(named); len(named) == 1 {
		return historyOwner{warehouse: named[0]}, nil
	}
	return historyOwner{unknown: named != nil || ofTable || e.LostFrom != 0}, nil
}
