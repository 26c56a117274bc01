package catalog

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// purgeOnDrop applies the property floeberg.purge-on-drop to an object that is dropped without a purge request. It returns the
// resulting purge and its delay. The delay is 0 if the files are not to be purged. If a check fails with an error, there is no purge
// either, because the drop itself must not fail.
func (p *plan) purgeOnDrop(o *object) (_ purgeOptions, delayMs uint64) {
	if o.kind != TableObject {
		return purgeOptions{}, 0
	}
	c, err := p.storedChain(o)
	if err != nil || !c.Get(inherit.PurgeOnDrop).IsTrue() || purgeExemption(o.asTable().record, c) != "" {
		return purgeOptions{}, 0
	}
	own, err := p.purgedFolders(o.path.Identifier(), o.asTable().record)
	history, _, errHistory := HistoryLimits(p.View)
	settings, _, errSettings := p.View.MaintenanceSettings()
	if cmp.Or(err, errHistory, errSettings) != nil {
		return purgeOptions{}, 0
	}
	return purgeOptions{purged: own, implied: true}, uint64(purgeOnDropDelay(p.wh, history, settings).Duration.Milliseconds())
}

// purgeOnDropDelay returns the delay of a purge that no client has requested. The files stay at least as long as those of expired snapshots.
// Only a stored purge delay replaces the age of the history, which may be longer than the default delay.
func purgeOnDropDelay(wh *WarehouseInfo, history *state.HistorySettings, settings *state.MaintenanceSettings) UndoLimit {
	delay := undoLimit(history.MaxAgeMs, LimitHistoryAge)
	if wh.PurgeDelayMs != 0 && !wh.PurgeDelayIsDefault {
		delay = undoLimit(wh.PurgeDelayMs, LimitPurgeDelay)
	}
	if expired := deleteDelay(history, settings); expired.Duration > delay.Duration {
		return expired
	}
	return delay
}

// purgeExemption returns the reason why purge on drop does not apply to a table, or "".
func purgeExemption(rec *state.Table, c inherit.Chain) string {
	switch maintenance := c.Get(PropMaintenance); {
	case rec.Origin == state.TableOrigin_TABLE_ORIGIN_REGISTERED:
		return "the table was registered or imported"
	case rec.Origin != state.TableOrigin_TABLE_ORIGIN_CREATED:
		return "the table's origin is unknown"
	case maintenance.Origin != inherit.FromDefault && strings.EqualFold(strings.TrimSpace(maintenance.Value), "off"):
		return PropMaintenance + " is off"
	case rec.Source != nil: // A clone has gc.enabled=false and a name mapping only for the files of its source.
	case !c.Get(inherit.GCEnabled).IsTrue():
		return inherit.GCEnabled + " is not true"
	case hasNameMapping(c.Table):
		return sharingReasons[state.Sharing_SHARING_NAME_MAPPING]
	}
	return ""
}

// backupListingLasts is how long the time of the oldest backup is cached.
const backupListingLasts = time.Minute

// backupHorizon caches the time of the oldest backup. The backups are listed only while a purge waits for them.
type backupHorizon struct {
	mu               sync.Mutex
	wanted           bool
	oldest, listedAt time.Time
	// failure is the error of the last listing.
	failure error
}

// waitsForBackups reports whether a purge must wait until older backups have expired. If the maintenance settings have a delete delay,
// that delay applies instead, as it does for the files of expired snapshots.
func waitsForBackups(v *state.View, rec *state.Dropped) (bool, error) {
	if !rec.PurgeImplied {
		return false, nil
	}
	settings, _, err := v.MaintenanceSettings()
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	waits, err := claims.PurgeWaits(v, rec)
	return waits && settings.DeleteDelayMs == nil, err
}

// backupsNeed reports whether a purge must wait, because a backup from before the drop may still refer to the table's files. Only an implied
// purge waits, that is, a purge that the client has not requested.
func (h *History) backupsNeed(v *state.View, rec *state.Dropped) (bool, error) {
	if waits, err := waitsForBackups(v, rec); err != nil || !waits || h.opts.OldestBackup == nil {
		return false, err
	}
	b := &h.backups
	b.mu.Lock()
	defer b.mu.Unlock()
	needed := !b.oldest.After(state.Time(rec.DroppedMs))
	b.wanted = b.wanted || needed
	return needed, nil
}

// whyBackupsRemain explains why a due purge is still waiting for backups that should have expired by now. It returns "" if the wait is
// still normal.
func (h *History) whyBackupsRemain(late time.Duration) string {
	b, span := &h.backups, h.opts.BackupSpan
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.failure != nil:
		return b.failure.Error()
	case late > searchTimeout+span+span/4:
		return "a backup from before the drop still exists; check that new backups are written, and that --backup-keep or --backup-max-age deletes old ones"
	}
	return ""
}

// listBackups refreshes the cached time of the oldest backup, if a purge is waiting for backups to expire.
func (h *History) listBackups(ctx context.Context) error {
	b, now := &h.backups, state.Time(h.ledger.NowMs())
	b.mu.Lock()
	due := b.wanted && now.Sub(b.listedAt).Abs() >= backupListingLasts
	if due {
		b.wanted, b.listedAt = false, now
	}
	b.mu.Unlock()
	if !due {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, backupListingLasts/2)
	defer cancel()
	oldest, err := h.opts.OldestBackup(ctx)
	var unchanged error
	if err == nil && !oldest.IsZero() && h.opts.BackupSpan > 0 {
		// Make a dummy change. An old backup is deleted only after a new one is written, and a new one is written only after a change.
		// Without this write, an idle catalog would never purge.
		_, unchanged = h.ledger.Apply(ctx, &command.Transaction{Writes: []*command.Write{command.PutValue(state.PurgesEndedKey(), nil)}})
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failure = nil; err != nil {
		b.failure = fmt.Errorf("listing the backups, which may need the files of dropped tables: %w", err)
		return b.failure
	}
	b.oldest = oldest
	if oldest.IsZero() { // There is no backup. Don't cache that, or later purges would wait.
		b.oldest, b.listedAt = now, time.Time{}
	}
	return unchanged
}
