package catalog

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/background"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// trimPage bounds the timeline entries and the dropped objects that are read from one state.
const trimPage = 1000

// KeepTrimming calls Trim while this node leads, until the context ends.
func (h *History) KeepTrimming(ctx context.Context) {
	background.WhileLeading(ctx, h.opts.Leads, h.opts.Logger, h.Trim, "failed to delete history beyond its limits; retrying")
}

// Trim deletes the history beyond the limits, and removes a batch of expired dropped objects.
func (h *History) Trim(ctx context.Context) error {
	for {
		deletions, err := h.beyondLimits(ctx)
		if err != nil {
			return err
		}
		if deletions == nil {
			failed := h.endDue(ctx)
			h.endFailure.Store(&failed)
			return errors.Join(failed, h.listBackups(ctx), h.forgetEnded(ctx))
		}
		for _, tx := range deletions {
			if _, err := h.ledger.Apply(ctx, tx); err != nil {
				return err
			}
		}
	}
}

// forgetEnded deletes the LastName records of the tables and views that no longer appear in history.
func (h *History) forgetEnded(ctx context.Context) error {
	for {
		v, err := h.ledger.Local()
		if err != nil {
			return err
		}
		var writes []*command.Write
		var failed error
		err = v.Scan(state.SpaceRange(state.SpaceEnded), func(key []byte, value state.Value) bool {
			var first *state.TimelineEntry
			if first, failed = v.EntryAfter(0); failed != nil || first != nil && first.Revision <= value.Revision {
				return false
			}
			writes = append(writes, command.DeleteKey(bytes.Clone(key)), command.DeleteKey(state.LastNameKey(state.EndedID(key))))
			return len(writes) < trimPage
		})
		v.Close()
		if err = cmp.Or(err, failed); err != nil || writes == nil {
			return err
		}
		if _, err := h.ledger.Apply(ctx, &command.Transaction{Writes: writes}); err != nil {
			return err
		}
	}
}

// endDue removes one page of expired dropped objects. If a purge fails, the warehouse's store may be down. So endDue skips the other
// purges of that warehouse until its next call, and continues with other objects.
func (h *History) endDue(ctx context.Context) (failed error) {
	now := binary.BigEndian.AppendUint64([]byte{byte(state.SpaceDroppedDue)}, h.ledger.NowMs())
	failing, purgeIn := map[string]bool{}, map[string]string{}
	for start := []byte{byte(state.SpaceDroppedDue)}; ; {
		due, rest, err := h.endable(state.KeyRange{Start: start, End: now}, func(v *state.View, o *object) (bool, error) {
			if len(o.dropped.PurgeFolders) > 0 {
				purgeIn[string(o.key)] = o.dropped.Warehouse
			}
			_, over, err := h.isOver(v, o)
			return over && !h.awaitsMigration(v, o.dropped), err
		})
		failed = errors.Join(failed, err)
		for _, key := range due {
			warehouse, purges := purgeIn[string(key)]
			if purges && failing[warehouse] {
				continue
			}
			if err := h.endDropped(ctx, ledger.Change{}, key); err != nil {
				failed, failing[warehouse] = errors.Join(failed, err), true
			}
		}
		if start = rest; failed == nil || rest == nil {
			return failed
		}
	}
}

// endable scans a range of SpaceDroppedDue and returns the keys of one page of dropped objects that pass test. rest is
// the key at which to continue, or nil at the end.
func (h *History) endable(due state.KeyRange, test func(*state.View, *object) (bool, error)) (keys [][]byte, rest []byte, failed error) {
	v, err := h.ledger.Local()
	if err != nil {
		return nil, nil, err
	}
	defer v.Close()
	err = v.Scan(due, func(dueKey []byte, _ state.Value) bool {
		if len(keys) == trimPage {
			rest = bytes.Clone(dueKey)
			return false
		}
		var o *object
		if o, failed = findDropped(v, state.DroppedKeyIn(dueKey)); o != nil {
			var passes bool
			if passes, failed = test(v, o); passes {
				keys = append(keys, o.key)
			}
		}
		return failed == nil
	})
	return keys, rest, cmp.Or(failed, err)
}

// isOver reports whether the record of a dropped object expires now. It also returns the hold that blocks the object's purge, if there is one.
// If the record expires despite a hold, the purge is canceled.
func (h *History) isOver(v *state.View, o *object) (*deletion.Hold, bool, error) {
	hold, untilMs, err := purgeHold(v, o)
	switch {
	case err != nil || untilMs > h.ledger.NowIn(v):
		return hold, false, err
	case hold != nil:
		return hold, hold.Scope() == deletion.TableScope, nil
	}
	needed, err := h.backupsNeed(v, o.dropped)
	return nil, err == nil && !needed, err
}

// endDropped permanently removes a dropped object, unless it has a pending purge that can't start yet.
func (h *History) endDropped(ctx context.Context, ch ledger.Change, key []byte) error {
	_, err := h.ledger.Transact(ctx, ch, func(ctx context.Context, lp *ledger.Plan) error {
		o, err := findDropped(lp.View, key)
		if err != nil || o == nil {
			lp.Nothing = true
			return err
		}
		waits, err := claims.PurgeWaits(lp.View, o.dropped)
		if err != nil {
			return err
		}
		if waits {
			switch err := h.purgeIfDue(ctx, lp, o); ledger.KindOf(err) {
			case ledger.KindNoSuchWarehouse, ledger.KindInvalid, ledger.KindForbiddenLocation, ledger.KindUnprocessable:
				lp.OnApplied(func(ledger.Result) {
					h.opts.Logger.Warn("the files of a dropped table are not purged", "warehouse", o.dropped.Warehouse, "table", o.path.String(), "reason", ledger.MessageOf(err))
				})
			default:
				return err
			}
		}
		p := h.newPlan(lp, &WarehouseInfo{}) // the warehouse may be gone
		p.deleteDropped(o)
		hasTombstone, err := p.cancelPurge(o)
		if err != nil {
			return err
		}
		return p.erase(o, hasTombstone)
	})
	return err
}

// purgeIfDue begins a waiting purge, or records why it is blocked (a deletion.Hold). It returns a refusal if the files will never be purged.
func (h *History) purgeIfDue(ctx context.Context, lp *ledger.Plan, o *object) error {
	rec := o.dropped
	switch hold, over, err := h.isOver(lp.View, o); {
	case !over:
		lp.Nothing = true
		return err
	case hold != nil:
		return ledger.Refuse(ledger.KindUnprocessable, "%s", hold.Reason)
	}
	if created, err := createdAt(lp.View, rec.Warehouse); err != nil || o.revision < created {
		return cmp.Or(err, ledger.NoSuchWarehouse(rec.Warehouse))
	}
	p, err := h.plan(lp, rec.Warehouse)
	if err != nil {
		return err
	}
	hold, err := p.purgeDropped(ctx, rec.Principal, o, false)
	if hold != nil {
		p.Require(command.KeyUnchanged(o.key, o.revision))
		p.Write(dueEntry(o.key, rec, hold))
	}
	return err
}
