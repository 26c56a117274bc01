package catalog

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/folders"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// SightingOf returns the sighting of a dropped object.
func SightingOf(rec *state.Dropped) Sighting {
	o := droppedObject(nil, 0, rec)
	return Sighting{Kind: o.kind, Warehouse: rec.Warehouse, Names: []LabelledName{o.name()}, Dropped: true, DroppedBy: rec.Principal, versions: [2]*object{o}}
}

// waitingPurgeOf returns the record of a dropped table if its purge still waits, or nil. The state has no index for this, but
// only a request for such a table's folder gets here, and only keys are compared.
func waitingPurgeOf(v *state.View, tableID []byte) (*state.Dropped, error) {
	var found []byte
	err := v.Scan(state.SpaceRange(state.SpaceDropped), func(key []byte, _ state.Value) bool {
		if bytes.HasSuffix(key, tableID) {
			found = bytes.Clone(key)
		}
		return found == nil
	})
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if found == nil {
		return nil, nil
	}
	o, err := findDropped(v, found)
	if err != nil {
		return nil, err
	}
	_, _, exists, err := v.Warehouse(o.dropped.Warehouse)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if created, err := createdAt(v, o.dropped.Warehouse); err != nil || !exists || o.revision < created {
		return nil, err
	}
	if waits, err := purgeWaits(v, o.dropped); err != nil || !waits {
		return nil, err
	}
	return o.dropped, nil
}

// requireNotPurged refuses to register a table that waits for a requested purge: a loader that finds its metadata files would bring the
// dropped rows back. An import may replace an earlier import, whose rows belong to the source.
func (p *plan) requireNotPurged(rec *state.Table, isImport bool) error {
	ids, err := folders.WaitingAbove(p.View, rec.Location+"/")
	if err != nil {
		return err
	}
	for _, id := range ids {
		dropped, err := waitingPurgeOf(p.View, id)
		if err != nil {
			return err
		}
		old := dropped.GetTable()
		same := strings.EqualFold(old.GetUuid(), rec.Uuid) || old.GetMetadataLocation() == rec.MetadataLocation
		if !same || dropped.GetPurgeImplied() {
			continue
		}
		if wasImport, err := deletion.NeedsAdoption(p.View, old, false); err != nil || (wasImport && isImport) {
			return err
		}
		visible, err := p.may.MayTake(dropped)
		args := "NAME"
		if visible {
			args = droppedArgs(dropped)
		}
		return cmp.Or[error](err, ledger.Refuse(ledger.KindAlreadyExists, "The table of this metadata file was dropped, and waits for its purge: "+
			"bring it back with floeberg table undrop %s, or if nobody needs its files, have its owner run floeberg table drop %[1]s --purge --now", args))
	}
	return nil
}
