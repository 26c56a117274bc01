package catalog

import (
	"cmp"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// predecessors returns tombstones for the earlier tables that the registered table replaces. One is the table that the registration
// overwrites, if any. The others were dropped or unregistered at the same location, and have the same UUID or the same metadata file.
func (r *registration) predecessors(p *plan, rec *state.Table, old *tableEntry) (found []*state.Tombstone, _ error) {
	if old != nil {
		tombstone, err := p.tombstoneOf(old.asObject(r.req.Identifier), &state.Dropped{Id: old.record.Id, Path: r.req.Path(), Object: &state.Dropped_Table{Table: old.record}})
		if err != nil {
			return nil, err
		}
		found = append(found, tombstone)
	}
	location, err := p.wh.Confine(r.table.Location())
	if err != nil {
		return nil, err
	}
	left, err := claims.Around(p.View, location, location)
	if err != nil {
		return nil, err
	}
	for _, c := range left {
		tombstone, _, err := readTombstone(p.View, c.Warehouse, c.TableID)
		if err == nil && tombstone == nil {
			tombstone, err = p.unconverted(c)
		}
		if err != nil {
			return nil, err
		}
		if c.Directory == claims.Indexed(location) && c.Kind == state.ClaimKind_CLAIM_KIND_LEFT && isSameTable(tombstone, rec) {
			found = append(found, tombstone)
		}
	}
	return found, nil
}

func isSameTable(tombstone *state.Tombstone, rec *state.Table) bool {
	earlier := tombstone.GetDropped().GetTable()
	return earlier != nil && (strings.EqualFold(earlier.Uuid, rec.Uuid) || earlier.MetadataLocation == rec.MetadataLocation)
}

// succeed makes the registered table the successor of its predecessors. It takes over their files, so that the files are neither purged nor
// reclaimed.
func (r *registration) succeed(p *plan, rec *state.Table, predecessors []*state.Tombstone) error {
	maintained := &state.TableMaintenance{}
	for _, earlier := range predecessors {
		if !isSameTable(earlier, rec) {
			continue
		}
		if err := r.requireNotPurged(p, earlier); err != nil {
			return err
		}
		if err := p.takeBack(earlier.Dropped.Id, rec); err != nil {
			return err
		}
		switch o, err := locate(p.View, p.wh.Name, TableObject, earlier.Dropped.Id, earlier.Dropped.Path); {
		case err != nil:
			return err
		case o == nil || o.dropped == nil: // No undrop is possible, so the records of unused files are not needed.
			p.tx().ForgetTombstone(earlier.Dropped.Id)
		}
		maintained.OutsideFile = cmp.Or(maintained.OutsideFile, earlier.OutsideFile)
	}
	// The search skips parts that are older than its last run. It could thus miss the parts of a large table, which are stored before its record.
	p.searchWhole(rec.Id)
	if maintained.OutsideFile == "" {
		return nil
	}
	return p.Put(state.MaintenanceKey(rec.Id), maintained)
}

// requireNotPurged refuses to register a table whose purge was requested or has begun. Otherwise a tool that finds and registers the
// table's metadata files would bring the dropped rows back. As an exception, an import may replace an earlier import whose purge has
// not begun, because the source catalog still has those rows.
func (r *registration) requireNotPurged(p *plan, earlier *state.Tombstone) error {
	left := earlier.Dropped
	switch purging, err := isPurging(p.View, earlier); {
	case err != nil:
		return err
	case purging:
		return ledger.Refuse(ledger.KindAlreadyExists, "The table of this metadata file was purged, and its remaining files wait for their deletion")
	case len(left.PurgeFolders) == 0 || left.PurgeImplied || (left.GetTable().GetImported() && r.req.Imported):
		return nil
	}
	return ledger.Refuse(ledger.KindAlreadyExists, "The table of this metadata file was dropped, and waits for its purge: "+
		"bring it back with floeberg table undrop %s, or if nobody needs its files, have its owner run floeberg table drop %[1]s --purge --now", droppedArgs(left))
}

// addedFoldersOf returns the directories that were added to a table on request before the table left the catalog. No metadata file names these
// directories.
func addedFoldersOf(v *state.View, rec *state.Table, predecessors []*state.Tombstone) ([]string, error) {
	for _, earlier := range predecessors {
		if isSameTable(earlier, rec) {
			return addedFolders(earlier.Dropped.GetTable()), nil
		}
	}
	return addedFoldersOfOlderNodes(v, rec.Uuid)
}

func addedFolders(rec *state.Table) (added []string) {
	for _, f := range rec.Folders {
		if f.Added {
			added = append(added, f.Location)
		}
	}
	return added
}
