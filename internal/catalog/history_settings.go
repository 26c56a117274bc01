package catalog

import (
	"cmp"
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The default limits of history. Each Raft snapshot and backup reads the whole history, so the limits must suit a small node.
const (
	defaultHistoryAge   = inherit.DefaultHistoryAge
	defaultHistoryBytes = 256 << 20
)

// HistoryLimits returns the history settings, with defaults for the unset limits. It also returns the revision of the stored settings.
func HistoryLimits(v *state.View) (*state.HistorySettings, uint64, error) {
	rec, revision, err := v.HistorySettings()
	if err != nil {
		return nil, 0, ledger.Unreadable(err)
	}
	rec.MaxAgeMs, rec.MaxBytes = cmp.Or(rec.MaxAgeMs, uint64(defaultHistoryAge.Milliseconds())), cmp.Or(rec.MaxBytes, defaultHistoryBytes)
	return rec, revision, nil
}

// HistoryStatus describes the history of the cluster.
type HistoryStatus struct {
	// Oldest and Newest are the first and the last readable revision.
	Oldest, Newest  uint64
	OldestAt        time.Time
	Bytes, MaxBytes uint64
	MaxAge          time.Duration
	// Shortened lists each warehouse with a history that begins later than Oldest. The list is sorted by warehouse name.
	Shortened []state.History
	// Reach is how far back the history of all warehouses can be read. Cut is true if Reach is below MaxAge because of the size limit.
	Reach time.Duration
	Cut   bool
	// PurgesOnHold is true from a restore, a recovery or a revert until an operator activates the cluster.
	PurgesOnHold bool
	Index        uint64
}

// Status returns the extent and the limits of history.
func (h *History) Status(ctx context.Context, read ledger.Read) (*HistoryStatus, error) {
	v, err := h.ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	if err := ledger.RequireHistory(v); err != nil {
		return nil, err
	}
	limits, _, err := HistoryLimits(v)
	if err != nil {
		return nil, err
	}
	held, err := v.HoldsPurges()
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	s := &HistoryStatus{
		Oldest: v.History.Oldest, Newest: v.Revision, OldestAt: state.Time(v.History.OldestMs), Bytes: v.History.Bytes, MaxBytes: limits.MaxBytes,
		MaxAge: time.Duration(limits.MaxAgeMs) * time.Millisecond, PurgesOnHold: held, Index: v.Index,
	}
	if err := s.addReach(v, max(h.ledger.NowMs(), v.TimeMs)); err != nil {
		return nil, ledger.Unreadable(err)
	}
	return s, nil
}

func (s *HistoryStatus) addReach(v *state.View, nowMs uint64) error {
	horizons, err := v.Horizons()
	if err != nil {
		return err
	}
	fromMs := v.History.OldestMs
	for _, horizon := range horizons {
		switch _, exists, err := v.Get(state.WarehouseKey(horizon.Warehouse)); {
		case err != nil:
			return err
		case exists:
			s.Shortened, fromMs = append(s.Shortened, horizon), max(fromMs, horizon.OldestMs)
		}
	}
	_, cut, err := v.Get(state.HistoryCutKey())
	s.Reach = time.Duration(nowMs-fromMs) * time.Millisecond
	s.Cut = cut && s.Reach < s.MaxAge
	return err
}

// SetHistory is a request to change the history settings. A zero field leaves its setting unchanged.
type SetHistory struct {
	MaxAge   time.Duration
	MaxBytes uint64
}

// Configure changes the settings and returns the log index of the change. The expiry times of objects that are already
// dropped don't change.
func (h *History) Configure(ctx context.Context, ch ledger.Change, req SetHistory) (uint64, error) {
	res, err := h.ledger.Transact(ctx, ch.On(state.HistorySettingsKey()), func(_ context.Context, p *ledger.Plan) error {
		rec, revision, err := p.View.HistorySettings()
		if err != nil {
			return ledger.Unreadable(err)
		}
		if req.MaxBytes > cmp.Or(rec.MaxBytes, defaultHistoryBytes) { // With a higher limit, history is no longer cut short.
			p.Write(command.DeleteKey(state.HistoryCutKey()))
		}
		rec.MaxAgeMs, rec.MaxBytes = cmp.Or(uint64(req.MaxAge.Milliseconds()), rec.MaxAgeMs), cmp.Or(req.MaxBytes, rec.MaxBytes)
		p.Require(command.KeyUnchanged(state.HistorySettingsKey(), revision))
		return p.Put(state.HistorySettingsKey(), rec)
	})
	return res.Index, err
}

// Forget erases the history before a point in time, and the objects that were dropped before that time. Dropped tables that wait for their
// purge are kept. If the point in time is empty, Forget erases everything. Forget uses several transactions, and is safe to retry.
func (h *History) Forget(ctx context.Context, ch ledger.Change, before PointInTime) error {
	ch.Key = ""
	through, err := h.forgetThrough(ctx, before)
	if err != nil {
		return err
	}
	// Also compare by time, because an object may have been dropped before the retained history begins. If the point in time is given as a
	// revision, the variable until is the zero time.
	until, _ := before.time(state.Time(h.ledger.NowMs()))
	older := func(_ *state.View, o *object) (bool, error) {
		return o.revision <= through || state.Time(o.dropped.DroppedMs).Before(until), nil
	}
	for due := state.SpaceRange(state.SpaceDroppedDue); due.Start != nil; {
		var keys [][]byte
		keys, due.Start, err = h.endable(due, older)
		for _, key := range keys {
			if err == nil {
				err = h.endDropped(ctx, ch, key)
			}
		}
		if err != nil {
			return err
		}
	}
	if before == "" { // Removing the dropped tables has added their metadata to the history.
		if through, err = h.forgetThrough(ctx, before); err != nil {
			return err
		}
	}
	for more := true; more && err == nil; {
		_, err = h.ledger.Transact(ctx, ch, func(_ context.Context, p *ledger.Plan) error {
			first, err := p.View.EntryAfter(0)
			if err != nil {
				return ledger.Unreadable(err)
			}
			more = first != nil && first.Revision <= through
			p.Nothing, p.ForgetThrough = !more, through
			return nil
		})
	}
	if err != nil {
		return err
	}
	return h.forgetEnded(ctx)
}

// forgetThrough returns the revision of a point in time, or 0 if the retained history begins after that time.
func (h *History) forgetThrough(ctx context.Context, before PointInTime) (uint64, error) {
	v, err := h.ledger.View(ctx, ledger.Read{})
	if err != nil {
		return 0, err
	}
	defer v.Close()
	if err := ledger.RequireWritable(v); err != nil || before == "" {
		return v.Revision, err
	}
	revision, err := before.revision(v, h.ledger.NowMs())
	switch {
	case ledger.KindOf(err) == ledger.KindGone:
		return 0, nil
	case revision > v.Revision:
		return 0, ledger.CheckRevision(v, revision)
	}
	return revision, err
}
