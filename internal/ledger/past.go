package ledger

import (
	"context"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
)

// RequireHistory refuses a read of history if the state has none. The kind is KindUnsupported, so that clients don't retry.
func RequireHistory(v *state.View) error {
	if v.HasHistory() {
		return nil
	}
	return Refuse(KindUnsupported, "History begins when the upgrade is final; floeberg cluster status has the next step")
}

// Forgotten returns the refusal for a point in time that history does not reach.
func Forgotten(v *state.View) error { return forgotten(v.History) }

func forgotten(h state.History) error {
	of := ""
	if h.Warehouse != "" {
		of = " of warehouse " + h.Warehouse
	}
	return Refuse(KindGone, "The point in time is before the oldest one that is kept%s, which is %s (r%d); floeberg history show has the limits",
		of, state.Time(h.OldestMs).Format(time.RFC3339Nano), h.Oldest)
}

// InWarehouse returns a view whose History field describes the history of the given warehouse. Closing the result
// closes v.
func InWarehouse(v *state.View, warehouse string) (*state.View, error) {
	in, err := v.In(warehouse)
	if err != nil {
		return nil, Unreadable(err)
	}
	return in, nil
}

// CheckRevision returns a refusal if the view's history does not contain a revision. To check against one warehouse's
// history, pass a view from InWarehouse.
func CheckRevision(v *state.View, revision uint64) error {
	if err := RequireHistory(v); err != nil {
		return err
	}
	switch {
	case revision < v.History.Oldest:
		return Forgotten(v)
	case revision > v.Present().Revision:
		return Refuse(KindGone, "Revision %d does not exist: the newest one is %d", revision, v.Present().Revision)
	}
	next, err := v.EntryAfter(revision)
	if err != nil {
		return Unreadable(err)
	}
	if next != nil && next.LostFrom != 0 && revision >= next.LostFrom {
		return Refuse(KindGone, "Revision %d is not of this cluster's history: a restore or a recovery has continued it after revision %d", revision, next.LostFrom-1)
	}
	return nil
}

// ViewWith is like View, but falls back to a linearizable read if the state has not reached the given revision.
func (l *Ledger) ViewWith(ctx context.Context, read Read, revision uint64) (*state.View, error) {
	read.Revision = 0
	v, err := l.View(ctx, read)
	if err != nil || v.Revision >= revision {
		return v, err
	}
	v.Close()
	return l.View(ctx, Read{})
}

func (l *Ledger) pastView(ctx context.Context, read Read) (*state.View, error) {
	v, err := l.ViewWith(ctx, read, read.Revision)
	if err != nil {
		return nil, err
	}
	if err := CheckRevision(v, read.Revision); err != nil {
		v.Close()
		return nil, err
	}
	return v.At(read.Revision), nil
}
