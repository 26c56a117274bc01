package catalog

import (
	"bytes"
	"cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// maxClaimColumns limits the columns that a claim lists. A claim records that a table has files in a directory that the table does not own. If
// a table has more columns, its claim lists none. Every mask and filter on the table's name is then assumed to apply.
const maxClaimColumns = 2000

// allFolders returns the location and the other folders of a table.
func allFolders(rec *state.Table) []*state.Folder {
	return append([]*state.Folder{{Location: rec.Location}}, rec.Folders...)
}

// describe returns a table's name, labels and columns, for permission checks. It omits the columns if the table's metadata is damaged.
func (p *plan) describe(warehouse string, o *object) *state.Claim {
	id := o.path.Identifier()
	c := &state.Claim{Warehouse: warehouse, Namespace: id.Namespace, Name: id.Name, Labels: o.labels, Source: sourceOf(o.record)}
	if t, err := p.core.cache.Outline(p.View, o.record.GetId(), o.revision); err == nil {
		if l, err := t.SchemaHistory(); err == nil {
			c.Columns = l.Names()
		}
	}
	return c
}

// claim adds a claim to the plan for each directory that a table no longer owns. The claim records that the table may still have files there.
// Directories with the Common flag get no claim, because they contain whole namespaces.
func (p *plan) claim(o *object, left []*state.Folder) error {
	c := p.describe(p.wh.Name, o)
	if len(c.Columns) > maxClaimColumns {
		c.Columns = nil
	}
	for _, f := range left {
		if f.Common {
			continue
		}
		if err := p.Put(claims.Key(f.Location, o.record.GetId()), c); err != nil {
			return err
		}
	}
	return nil
}

// claimant returns the name, labels and columns of the table that holds a claim. If the table no longer exists, it
// returns the last known values. It returns nil if the claim no longer applies.
func (p *plan) claimant(c claims.Claim) (*state.Claim, error) {
	switch o, err := locate(p.View, c.Warehouse, TableObject, c.TableID, Identifier{c.Namespace, c.Name}.Path()); {
	case err != nil:
		return nil, err
	case o != nil:
		return p.describe(c.Warehouse, o), nil
	case c.Kind == state.ClaimKind_CLAIM_KIND_LEFT:
		return c.Claim, nil
	}
	tombstone, _, err := readTombstone(p.View, c.Warehouse, c.TableID)
	if tombstone != nil {
		return claimOf(p.View, tombstone.Dropped)
	}
	o, errSuccessor := successor(p.View, c)
	if err = cmp.Or(err, errSuccessor); err != nil || o == nil {
		return nil, err
	}
	return p.describe(c.Warehouse, o), nil
}

// mayTake reports whether the caller may take over a table's files. It also considers labels that were added to the
// name after the table left the catalog.
func (p *plan) mayTake(table *state.Claim) (bool, error) {
	allowed, err := p.may.MayTake(table)
	if err != nil || !allowed {
		return false, err
	}
	ofName, _, err := p.View.Labels(table.Warehouse, table.Namespace, table.Name)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	if ofName.IsEmpty() {
		return true, nil
	}
	labels := state.MergeLabels(table.Labels, ofName)
	return p.may.MayTake(&state.Claim{Warehouse: table.Warehouse, Namespace: table.Namespace, Name: table.Name, Columns: table.Columns, Labels: labels})
}

// successor returns the table that now has the name in a claim. It does so only if the claim is for files that a table has added from another
// directory, and if the new table was registered rather than created. Otherwise it returns nil. A registered table has no claims of its own
// until the next background search of its manifests. Until then, the old claim must protect its files.
func successor(v *state.View, c claims.Claim) (*object, error) {
	o, err := findObject(v, c.Warehouse, TableObject, Identifier{c.Namespace, c.Name}.Path())
	if o == nil || c.Kind == state.ClaimKind_CLAIM_KIND_LEFT || o.asTable().record.Origin != state.TableOrigin_TABLE_ORIGIN_REGISTERED {
		return nil, err
	}
	return o, nil
}

// claimOf returns the claim that a dropped table has on its location.
func claimOf(v *state.View, left *state.Dropped) (*state.Claim, error) {
	id := Path(left.Path).Identifier()
	c := &state.Claim{Warehouse: left.Warehouse, Namespace: id.Namespace, Name: id.Name, Labels: left.Labels, Source: left.GetTable().GetSource()}
	stored := &state.Claim{}
	value, _, err := v.Get(claims.Key(left.GetTable().GetLocation(), left.Id))
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	if err := state.Decode(value, stored); err != nil {
		return nil, ledger.Unreadable(err)
	}
	c.Columns = stored.Columns
	return c, nil
}

// Claimant is a table that may need files in the directories of another one.
type Claimant struct {
	Warehouse string
	Record    *state.Table
	// Revision changes whenever the table changes.
	Revision uint64
	// Tombstone is nil for a table that is in the catalog.
	Tombstone *state.Tombstone
	// Uses is true if the table has added files from those directories.
	Uses bool
	// IsClone is true if the table is a clone, and those directories include one of its source.
	IsClone bool

	// object is set for a clone that is in the catalog.
	object *object
}

// Claimants returns the tables that may have files in the given canonical directories. Those tables' files must not be deleted. The parameter
// "own" is the id of a table to omit. Tables that are being purged are omitted too. If no other table or view owns or has owned a directory
// there, the result "alone" is true.
func (tx *Tx) Claimants(directories []string, own []byte) (found []*Claimant, alone bool, _ error) {
	byID, alone := map[string]*Claimant{string(own): nil}, true
	for _, directory := range directories {
		owners, errOwners := tx.Folders.Owners(directory)
		others, err := claims.Around(tx.View, "", directory)
		if err = cmp.Or(err, errOwners); err != nil {
			return nil, false, err
		}
		for _, o := range owners {
			others = append(others, claims.Claim{Claim: &state.Claim{Warehouse: tx.Warehouse.Name, Namespace: o.Namespace, Name: o.Name}, TableID: o.Id})
		}
		for _, c := range others {
			table, known := byID[string(c.TableID)]
			uses := c.Kind != state.ClaimKind_CLAIM_KIND_LEFT
			if alone = alone && (uses || bytes.Equal(c.TableID, own)); !known {
				if table, err = findClaimant(tx.View, c); err != nil {
					return nil, false, err
				}
				if table != nil && bytes.Equal(table.Record.Id, own) {
					table = nil
				}
				if byID[string(c.TableID)] = table; table != nil {
					found = append(found, table)
				}
			}
			if table != nil && uses {
				table.Uses, table.IsClone = true, table.IsClone || isOnSource(c, table.Record)
			}
		}
	}
	return found, alone, nil
}

// findClaimant returns the table that holds a claim. It returns nil for a view, and for a table that is being purged,
// was purged, or was registered again.
func findClaimant(v *state.View, c claims.Claim) (*Claimant, error) {
	switch tombstone, revision, err := readTombstone(v, c.Warehouse, c.TableID); {
	case err != nil:
		return nil, err
	case tombstone != nil:
		if purging, err := isPurging(v, tombstone); err != nil || purging {
			return nil, err
		}
		return &Claimant{Warehouse: c.Warehouse, Record: tombstone.Dropped.GetTable(), Revision: revision, Tombstone: tombstone}, nil
	case c.Name == "":
		return findOwner(v, c.Warehouse, c.TableID)
	}
	o, err := locate(v, c.Warehouse, TableObject, c.TableID, Identifier{c.Namespace, c.Name}.Path())
	if err == nil && (o == nil || o.dropped.GetHasTombstone()) {
		o, err = successor(v, c)
	}
	if o == nil {
		return nil, err
	}
	return &Claimant{Warehouse: c.Warehouse, Record: o.asTable().record, Revision: o.revision, object: o}, nil
}

// findOwner scans the tables of a warehouse for an id. The scan is necessary because the location index does not store the name of a
// location's owner. It runs only when files are deleted in the directory of another table.
func findOwner(v *state.View, warehouse string, id []byte) (found *Claimant, failed error) {
	err := v.Scan(state.TablesIn(warehouse), func(_ []byte, value state.Value) bool {
		if !bytes.Contains(value.Data, id) {
			return true
		}
		rec := &state.Table{}
		if failed = state.Decode(value, rec); bytes.Equal(rec.Id, id) {
			found = &Claimant{Warehouse: warehouse, Record: rec, Revision: value.Revision}
		}
		return found == nil && failed == nil
	})
	if err = cmp.Or(err, failed); err != nil {
		return nil, ledger.Unreadable(err)
	}
	return found, nil
}
