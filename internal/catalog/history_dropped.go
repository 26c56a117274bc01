package catalog

import (
	"bytes"
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Dropped is a namespace, table or view that can be undropped.
type Dropped struct {
	ObjectVersion
	// Visibility is how much of the object the caller may see.
	Visibility Visibility
	// ID distinguishes this object from other dropped objects. UUID comes from its metadata; a namespace has none.
	ID, UUID                 string
	Location                 string
	At, Until                time.Time
	Principal, PrincipalName string
	// Purge is true if the object's files will be deleted at the time Until. Hold, if not empty, is the reason why the purge is
	// blocked.
	Purge bool
	Hold  string
	// HoldCode identifies the kind of reason in the field Hold.
	HoldCode deletion.Code
	// WaitsForBackups is true if the purge also waits until all backups from before the drop have expired.
	WaitsForBackups bool
	// Purging is true if the table's purge has begun, so that it can't be undropped. Only ListHeldPurges returns such tables.
	Purging bool
	// Bytes, Age, Undroppable and Exempt are set only by ListReclaimable. Exempt, if not empty, is the reason why a
	// bulk purge skips this table.
	Bytes       int64
	Age         time.Duration
	Undroppable bool
	Exempt      string
	// Measured is true if Bytes comes from a measurement after the drop. Otherwise the table may have more files.
	Measured bool
	// NeedsForce is true for an exempt table that may still be registered in another catalog.
	NeedsForce bool
	// Several is set by FindDropped if it has found older matches too.
	Several bool

	key []byte
}

func describeDropped(v *state.View, o *object) (*Dropped, error) {
	rec := o.dropped
	d := &Dropped{
		ObjectVersion: ObjectVersionOf(rec),
		ID:            idText(rec.Id), Location: o.namespace.GetLocation(), key: o.key,
		At: state.Time(rec.DroppedMs), Until: state.Time(keptUntil(v, rec)), Principal: rec.Principal, PrincipalName: rec.PrincipalName,
	}
	if o.record != nil {
		d.UUID, d.Location = o.record.GetUuid(), o.record.GetLocation()
	}
	var err error
	if d.Purge, err = claims.PurgeWaits(v, rec); err != nil || !d.Purge {
		return d, err
	}
	if d.WaitsForBackups, err = waitsForBackups(v, rec); err != nil {
		return nil, err
	}
	hold, untilMs, err := purgeHold(v, o)
	if hold != nil {
		d.Hold, d.HoldCode, d.Until = explainHold(rec, hold, untilMs), hold.Code, state.Time(untilMs)
	}
	return d, err
}

func idText(id []byte) string {
	parsed, _ := uuid.FromBytes(id) // can't fail: every id has the length of a UUID
	return parsed.String()
}

// visibleDropped decodes the record of a dropped object from SpaceDropped. It returns nil if the caller may not see the object, or if
// the object belongs to an earlier warehouse with the same name.
func visibleDropped(v *state.View, key []byte, value state.Value, caller viewer) (*Dropped, error) {
	rec := &state.Dropped{}
	if err := state.Decode(value, rec); err != nil {
		return nil, ledger.Unreadable(err)
	}
	if created, err := createdAt(v, rec.Warehouse); err != nil || value.Revision < created {
		return nil, err
	}
	seen, err := caller.sees(ObjectVersionOf(rec))
	if err != nil || seen == Invisible {
		return nil, err
	}
	d, err := describeDropped(v, droppedObject(bytes.Clone(key), value.Revision, rec))
	if err == nil {
		d.Visibility = seen
	}
	return d, err
}

// ListDropped returns one page of the dropped objects of the given kind, sorted by name. It lists only the objects under the path in the
// parameter "below".
func (h *History) ListDropped(ctx context.Context, read ledger.Read, warehouse string, kind ObjectKind, below Path, page ledger.Page, may Permissions) (list []*Dropped, next string, err error) {
	v, wh, err := h.viewOf(ctx, read, warehouse)
	if err != nil {
		return nil, "", err
	}
	defer v.Close()
	caller := newViewer(may, wh.Name)
	var failed error // kept separately, because ScanPage would report it as unreadable state
	next, err = ledger.ScanPage(v, state.DroppedBelow(wh.Name, kind.space(), below), page, func(key []byte, value state.Value) (func(), error) {
		path, err := state.DroppedPath(key)
		if err != nil {
			return nil, err
		}
		var d *Dropped
		possible, err := caller.mightSee(kind, path, "")
		if failed = cmp.Or(err, ctx.Err()); failed == nil && possible {
			d, failed = visibleDropped(v, key, value, caller)
		}
		if d == nil || failed != nil {
			return nil, failed
		}
		return func() { list = append(list, d) }, nil
	})
	if failed != nil {
		err = failed
	}
	return list, next, err
}

// FindDropped returns the most recently dropped object that has the given path and is visible to the caller, or
// nil. If id is not empty, it must match the object's ID or UUID.
func (h *History) FindDropped(ctx context.Context, warehouse string, kind ObjectKind, path Path, id string, may Permissions) (*Dropped, error) {
	v, wh, err := h.viewOf(ctx, ledger.Read{}, warehouse)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	keys := state.DroppedAt(wh.Name, kind.space(), path)
	if parsed, err := uuid.Parse(id); err == nil { // Avoid a scan: a job may have dropped the name thousands of times.
		key := state.DroppedKey(wh.Name, kind.space(), path, parsed[:])
		_, dropped, _ := v.Get(key) // On a miss or an error, the scan below searches by UUID or reports the error.
		if tombstone, _, _ := v.Tombstone(wh.Name, parsed[:]); dropped || tombstone != nil {
			keys = state.KeyRange{Start: key, End: append(bytes.Clone(key), 0)}
		}
	}
	return newestDropped(v, keys, id, may)
}

func newestDropped(v *state.View, keys state.KeyRange, id string, may Permissions) (newest *Dropped, failed error) {
	revision, caller := uint64(0), viewer{orDenied(may), Unfiltered}
	err := v.Scan(keys, func(key []byte, value state.Value) bool {
		var d *Dropped
		if d, failed = visibleDropped(v, key, value, caller); d != nil && (id == "" || strings.EqualFold(id, d.ID) || strings.EqualFold(id, d.UUID)) {
			several := newest != nil
			if value.Revision > revision {
				newest, revision = d, value.Revision
			}
			newest.Several = several
		}
		return failed == nil
	})
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return newest, failed
}

// NoSuchDropped is the refusal for a dropped object that does not exist.
func NoSuchDropped(kind ObjectKind, path Path) error {
	return ledger.Refuse(ledger.KindNotFound, "No dropped %s %s can come back; floeberg %[1]s list --dropped shows those that can", kind, path)
}

// changeDropped calls the function attempt for the dropped object d, in a transaction. If d is nil, the request is refused, unless it
// is a retry that has a stored response.
func (h *History) changeDropped(
	ctx context.Context, ch ledger.Change, warehouse string, kind ObjectKind, path Path, d *Dropped, attempt func(context.Context, *plan, *object) error,
) (uint64, error) {
	res, err := h.transact(ctx, ch, warehouse, func(ctx context.Context, p *plan) error {
		if d == nil {
			return NoSuchDropped(kind, path)
		}
		o, err := findLeft(p.View, d.key)
		switch {
		case err != nil:
			return err
		case o == nil || !state.Time(o.dropped.DroppedMs).Equal(d.At): // it was dropped again, and may have other labels now
			return NoSuchDropped(kind, path)
		}
		return attempt(ctx, p, o)
	})
	return res.Index, err
}
