package catalog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file keeps claims compatible with releases before command version 7. Until the upgrade is final, the removal of a table writes
// both the table's claims and the keys that older releases read. It writes no tombstone, because older nodes would not keep a
// tombstone up to date. After the upgrade, the leader creates the missing tombstones for the dropped tables in history.

// leaveForOlderNodes records a dropped table's pending purge and its added folders under the keys that older releases
// read.
func (p *plan) leaveForOlderNodes(left *state.Dropped) error {
	var handedOver []byte // A nonempty value lets other tables use the location.
	if left.PurgeImplied {
		handedOver = []byte{1}
	}
	for _, folder := range left.PurgeFolders {
		p.Write(command.PutValue(state.WaitingPurgeKey(folder, left.Id), handedOver))
	}
	if added := addedFolders(left.GetTable()); len(added) > 0 {
		return p.Put(state.AddedFoldersKey(left.GetTable().GetUuid()), &state.AddedFolders{Locations: added})
	}
	return nil
}

func (p *plan) deleteWaitingKeys(left *state.Dropped) {
	for _, folder := range left.PurgeFolders {
		p.Write(command.DeleteKey(state.WaitingPurgeKey(folder, left.Id)))
	}
}

func addedFoldersOfOlderNodes(v *state.View, uuid string) ([]string, error) {
	added := &state.AddedFolders{}
	value, _, err := v.Get(state.AddedFoldersKey(uuid))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if err := state.Decode(value, added); err != nil {
		return nil, ledger.Unreadable(err)
	}
	return added.Locations, nil
}

// unsharedFolders returns the directories to purge, for a purge that a node of an older release may run. Such a node would also delete
// the files of other tables in a shared directory. So the result omits shared directories, and the purge is refused if the table's
// location is shared.
func (p *plan) unsharedFolders(id Identifier, rec *state.Table) ([]string, error) {
	switch shared, err := p.folders.IsShared(rec.Location, rec.Id); {
	case err != nil:
		return nil, err
	case shared:
		return nil, ledger.Refuse(ledger.KindInvalid, "Invalid purge: another table has files in %q, the location of table %s; repeat it after the upgrade of all nodes",
			usertext.Excerpt(rec.Location), id)
	}
	own, err := p.folders.Own(rec)
	return own.Locations(), err
}

// markLent sets Purge.Lent if another table uses this table's data files, as recorded by the maintenance of an older release. If a
// node of an older release runs the purge, the flag keeps it from deleting the data files.
func (p *plan) markLent(work *state.Purge) error {
	if work.HasTombstone {
		return nil
	}
	maintained, _, err := p.View.TableMaintenance(work.TableId)
	work.Lent = len(maintained.GetBorrowers()) > 0
	return err
}

// upgradeHold returns a hold that blocks the purge of a dropped table until the table has a tombstone. It returns nil
// if the tombstone exists.
func upgradeHold(v *state.View, left *state.Dropped) (*deletion.Hold, error) {
	if tombstone, _, err := readTombstone(v, left.Warehouse, left.Id); err != nil || tombstone != nil {
		return nil, err
	}
	return &deletion.Hold{Code: deletion.Upgrading, Reason: "the upgrade to 0.6 is not final; upgrade all nodes, and with --upgrade manual run floeberg cluster upgrade finish"}, nil
}

// unconverted returns the tombstone that convertDrops will create for a claim's table. It returns nil unless an older
// release has dropped that table.
func (p *plan) unconverted(c claims.Claim) (*state.Tombstone, error) {
	o, err := findDropped(p.View, state.DroppedKey(c.Warehouse, state.SpaceTable, Identifier{c.Namespace, c.Name}.Path(), c.TableID))
	if o == nil || o.dropped.HasTombstone {
		return nil, err
	}
	return p.converted(o)
}

// converted returns the tombstone of a table that an older release has dropped.
func (p *plan) converted(o *object) (*state.Tombstone, error) {
	tombstone, err := p.tombstoneOf(o, o.dropped)
	waits, errWaits := claims.PurgeWaits(p.View, o.dropped)
	hold, errHold := recordedHold(p.View, o)
	if err = cmp.Or(err, errWaits, errHold); err != nil {
		return nil, err
	}
	left := tombstone.Dropped
	byTrino := isNamedTrino(left.PrincipalName) // Trino sends unregister_table as a drop without a purge.
	if spared := left.PurgeImplied && (byTrino || tombstone.Sharing != state.Sharing_SHARING_NONE); spared || !waits {
		left.PurgeFolders, tombstone.Sharing = nil, cmp.Or(tombstone.Sharing, state.Sharing_SHARING_OLDER_DROP)
		tombstone.External = tombstone.External || byTrino || hold != nil
	}
	return tombstone, nil
}

// convertEvery is how often the leader runs convertDrops. One run is not enough, because a drop may have been in
// flight when the upgrade became final.
const convertEvery = time.Minute

// conversion records when the leader last ran the search in convertDrops, and which restore was the latest at that time.
type conversion struct {
	mu              sync.Mutex
	timeMs, restore uint64
}

// convertDrops creates claims and tombstones for the tables that were dropped before the upgrade was final. It also
// runs after a restore, which may bring back such tables.
func (h *History) convertDrops(ctx context.Context) error {
	last := &h.converted
	last.mu.Lock()
	defer last.mu.Unlock()
	v, err := h.ledger.Local()
	if err != nil {
		return err
	}
	now, restore := h.ledger.NowMs(), v.History.Continued
	if isRecent := now-last.timeMs < uint64(convertEvery.Milliseconds()) && restore == last.restore; isRecent || v.CommandVersion < command.ClaimsVersion {
		v.Close()
		return nil
	}
	drops, err := olderDrops(v)
	v.Close()
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(drops)), 100) {
		if err != nil {
			break
		}
		_, err = h.ledger.Transact(ctx, ledger.Change{}, func(_ context.Context, p *ledger.Plan) error {
			for _, key := range keys {
				if err := h.convertDrop(p, []byte(key), drops[key]); err != nil {
					return err
				}
			}
			p.Nothing = len(p.Writes) == 0
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("converting the dropped tables of an older release: %w", err)
	}
	last.timeMs, last.restore = now, restore
	return nil
}

// olderDrops returns the keys of the tables that an older release has dropped. The value for a key is false if the table was
// registered again after that drop, and true otherwise.
func olderDrops(v *state.View) (map[string]bool, error) {
	type place struct{ uuid, folder string }
	newest := map[place]uint64{}
	see := func(rec *state.Table, revision uint64) {
		for _, f := range allFolders(rec) {
			at := place{rec.Uuid, f.Location}
			newest[at] = max(newest[at], revision)
		}
	}
	older := map[string]state.Entry[*state.Dropped]{} // by table id
	for e, err := range state.All[state.Dropped](v, state.SpaceRange(state.SpaceDropped)) {
		if err != nil {
			return nil, err
		}
		if rec := e.Record.GetTable(); rec != nil && !e.Record.HasTombstone {
			see(rec, e.Revision)
			older[string(rec.Id)] = e
		}
	}
	if len(older) == 0 {
		return nil, nil
	}
	for e, err := range state.All[state.Tombstone](v, state.SpaceRange(state.SpaceTombstone)) {
		if err != nil {
			return nil, err
		}
		if left := e.Record.Dropped; left.HasTombstone {
			see(left.GetTable(), e.Revision)
		} else {
			delete(older, string(left.Id))
		}
	}
	for e, err := range state.All[state.Table](v, state.SpaceRange(state.SpaceTable)) {
		if err != nil {
			return nil, err
		}
		see(e.Record, math.MaxUint64)
	}
	drops := map[string]bool{}
	for _, e := range older {
		rec := e.Record.GetTable()
		drops[string(e.Key)] = rec.Uuid == "" || newest[place{rec.Uuid, rec.Location}] == e.Revision
	}
	return drops, nil
}

// convertDrop creates the claims and the tombstone of one dropped table. It does not rewrite the record of the drop,
// because that record's revision orders the drops of the same name.
func (h *History) convertDrop(lp *ledger.Plan, key []byte, isNewest bool) error {
	o, err := findDropped(lp.View, key)
	if o == nil {
		return err
	}
	p := h.newPlan(lp, &WarehouseInfo{})
	if tombstone, err := p.requireTombstone(o.dropped.Warehouse, o.dropped.Id); err != nil || tombstone != nil {
		return err
	}
	p.Require(command.KeyUnchanged(key, o.revision))
	switch waits, err := claims.PurgeWaits(lp.View, o.dropped); {
	case err != nil:
		return err
	case waits:
		p.deleteWaitingKeys(o.dropped)
	}
	if created, err := createdAt(lp.View, o.dropped.Warehouse); err != nil || o.revision < created || !isNewest {
		return err
	}
	if p, err = h.plan(lp, o.dropped.Warehouse); ledger.KindOf(err) == ledger.KindNoSuchWarehouse {
		return nil
	} else if err != nil {
		return err
	}
	tombstone, err := p.converted(o)
	if err != nil {
		return err
	}
	if err := p.claim(o, allFolders(o.dropped.GetTable())); err != nil {
		return err
	}
	return p.Put(state.TombstoneKey(p.wh.Name, o.dropped.Id), tombstone)
}
