package catalog

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/ledger"
)

// PointInTime is a time, an age or a revision, as users write it: 2026-12-01T06:00Z, 10m or r1234.
type PointInTime string

// AtRevision returns the point in time of a revision.
func AtRevision(revision uint64) PointInTime {
	return PointInTime("r" + strconv.FormatUint(revision, 10))
}

// revision resolves m to a revision, using the history in v. The result may lie outside the retained history.
func (m PointInTime) revision(v *state.View, nowMs uint64) (uint64, error) {
	if revision, ok := timetext.ParseRevision(string(m)); ok {
		return revision, nil
	}
	at, err := m.time(state.Time(max(nowMs, v.TimeMs)))
	if err != nil {
		return 0, err
	}
	if at.UnixMilli() < int64(v.History.OldestMs) {
		return 0, ledger.Forgotten(v)
	}
	revision, err := v.RevisionAt(uint64(at.UnixMilli()))
	if err != nil {
		return 0, ledger.Unreadable(err)
	}
	return revision, nil
}

// time returns the timestamp of a point in time that is given as a time or an age.
func (m PointInTime) time(now time.Time) (time.Time, error) {
	at, err := timetext.ParsePointInTime(string(m), now)
	if i := strings.LastIndexByte(string(m), ' '); err != nil && i > len(time.DateOnly) {
		// The plus sign of a zone arrives as a space if a client does not escape it.
		at, err = timetext.ParsePointInTime(string(m[:i]+"+"+m[i+1:]), now)
	}
	switch {
	case err != nil:
		return at, ledger.Refuse(ledger.KindInvalid, "Invalid point in time: %s; a revision such as r1234 is possible too", err)
	case at.After(now):
		return at, ledger.Refuse(ledger.KindInvalid, "Invalid point in time: %s is in the future; the cluster's time is %s", m, now.Format(time.RFC3339Nano))
	}
	return at, nil
}

// Resolve returns the revision of a point in time in the history of a warehouse. The revision is never 0.
func (h *History) Resolve(ctx context.Context, warehouse string, m PointInTime) (uint64, error) {
	v, wh, err := h.viewOf(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	return h.resolve(v, wh, m)
}

func (h *History) resolve(v *state.View, wh *WarehouseInfo, m PointInTime) (uint64, error) {
	v, err := ledger.InWarehouse(v, wh.Name)
	if err != nil {
		return 0, err
	}
	revision, err := m.revision(v, h.ledger.NowMs())
	if err == nil {
		err = ledger.CheckRevision(v, revision)
	}
	if err != nil {
		return 0, err
	}
	created, err := createdAt(v, wh.Name)
	if err == nil && revision < max(created, 1) {
		err = ledger.Refuse(ledger.KindGone, "The point in time is before warehouse %s was created", wh.Name)
	}
	return revision, err
}

// createdAt returns the revision at which a warehouse was created. Earlier history under its name belongs to another
// warehouse.
func createdAt(v *state.View, warehouse string) (uint64, error) {
	mark, _, err := v.Get(state.WarehouseCreatedKey(warehouse))
	if err != nil {
		return 0, ledger.Unreadable(err)
	}
	return mark.Revision, nil
}
