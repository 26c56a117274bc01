package maintenance

import (
	"context"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// settleBatch is the number of claims or tombstones in one transaction.
const settleBatch = 100

// claimListing compares a listing of a warehouse's root with the claims and tombstones that existed before the listing.
type claimListing struct {
	root       string
	claims     []claims.Claim
	tombstones []state.Entry[*state.Tombstone]
	// users has the ids of the tables that use files from other directories.
	users map[string]bool
	// directories has the directories below the root that tables used to own.
	directories map[string]*leftDirectory
}

type leftDirectory struct {
	// tableID is the id of the directory's former owner, or "" if it had several.
	tableID string
	// shared is true if a file in the directory may belong to another table.
	hasFiles, shared bool
	// bytes excludes the files of nested directories that are counted separately.
	bytes int64
}

// readClaimListing reads a warehouse's claims and tombstones. It also updates the parameter tree from the claims. If a table uses files in a
// directory, the directory counts as owned. If a table has left a directory, the directory will be reported as a separate prefix.
func readClaimListing(tx *catalog.Tx, root string, tree ownedTree) (*claimListing, error) {
	l := &claimListing{root: claims.Indexed(root), users: map[string]bool{}, directories: map[string]*leftDirectory{}}
	all, err := claims.In(tx.View, state.SpaceRange(state.SpaceClaim))
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		if c.Kind == state.ClaimKind_CLAIM_KIND_LEFT {
			if l.add(c.Directory, c.TableID) {
				tree.addAbove(c.Directory)
				l.claims = append(l.claims, c)
			}
			continue
		}
		switch stale, err := isStaleUse(tx.View, c); {
		case err != nil:
			return nil, err
		case stale:
			l.claims = append(l.claims, c)
		default:
			if l.users[string(c.TableID)] = true; strings.HasPrefix(c.Directory+"/", l.root+"/") {
				tree.add(c.Directory)
			}
		}
	}
	return l, tx.EachTombstone(func(e state.Entry[*state.Tombstone]) error {
		for _, f := range foldersOf(e.Record) {
			if !f.Common {
				l.add(claims.Indexed(f.Location), e.Record.Dropped.Id)
			}
		}
		l.tombstones = append(l.tombstones, e)
		return nil
	})
}

// isStaleUse reports whether a claim is obsolete because the claiming table no longer exists and has no tombstone. Such a table can never be
// restored.
func isStaleUse(v *state.View, c claims.Claim) (bool, error) {
	tombstone, _, err := v.Tombstone(c.Warehouse, c.TableID)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	table, err := catalog.LocateTable(v, c.Warehouse, c.TableID, catalog.Identifier{Namespace: c.Namespace, Name: c.Name}.Path())
	return tombstone == nil && table == nil, err
}

func foldersOf(tombstone *state.Tombstone) []*state.Folder {
	rec := tombstone.Dropped.GetTable()
	return append([]*state.Folder{{Location: rec.GetLocation()}}, rec.GetFolders()...)
}

// add records a directory that a table has left, and reports whether the listing covers the directory.
func (l *claimListing) add(directory string, tableID []byte) bool {
	switch d := l.directories[directory]; {
	case !strings.HasPrefix(directory, l.root+"/"):
		return false
	case d == nil:
		l.directories[directory] = &leftDirectory{tableID: string(tableID)}
	case d.tableID != string(tableID):
		d.tableID = ""
	}
	return true
}

// count adds a listed file to each directory that contains the file and that a table used to own. It reports whether there is any such
// directory. The parameter owned is true if another table now owns the file's location.
func (l *claimListing) count(o storage.Object, owned bool) bool {
	var above []*leftDirectory
	location, shared := claims.Indexed(o.Location), owned
	for i := len(l.root) + 1; i < len(location); i++ {
		if location[i] != '/' {
			continue
		}
		if d := l.directories[location[:i]]; d != nil {
			above = append(above, d)
			shared = shared || d.tableID == "" || d.tableID != above[0].tableID
		}
	}
	for i, d := range above {
		if d.hasFiles, d.shared = true, d.shared || shared; i == len(above)-1 {
			d.bytes += o.Size
		}
	}
	return len(above) > 0
}

// settle deletes the claims and tombstones that the complete listing shows to be obsolete, and updates the sizes in the
// other tombstones.
func (m Maintain) settle(ctx context.Context, attempt *tasks.Attempt, l *claimListing) error {
	var changes []func(*catalog.Tx) error
	for _, c := range l.claims {
		if c.Kind != state.ClaimKind_CLAIM_KIND_LEFT || !l.directories[c.Directory].hasFiles {
			changes = append(changes, func(tx *catalog.Tx) error { return endClaim(tx, c) })
		}
	}
	for _, e := range l.tombstones {
		size, empty, known := l.sizeOf(e.Record)
		// An external table's directories may be empty because another catalog has moved the table. The moved table still needs the
		// files that it uses in other directories, so its tombstone must remain.
		forget := empty && (!e.Record.External || !l.users[string(e.Record.Dropped.Id)])
		if known && (forget || size != e.Record.Bytes) {
			changes = append(changes, func(tx *catalog.Tx) error { return tx.SettleTombstone(e.Record.Dropped.Id, e.Revision, size, forget) })
		}
	}
	for batch := range slices.Chunk(changes, settleBatch) {
		err := changeIn(ctx, attempt, m.Ledger, m.Catalog, attempt.Task.Warehouse, func(tx *catalog.Tx) error {
			for _, change := range batch {
				if err := change(tx); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// sizeOf returns the total size of the files that the listing found in a tombstone's directories. It excludes directories from which the table
// only imported files, because purges don't touch those directories. If a directory was not listed or is shared, sizeOf returns known=false.
func (l *claimListing) sizeOf(tombstone *state.Tombstone) (size int64, empty, known bool) {
	counted := map[*leftDirectory]bool{}
	empty = true
	for _, f := range foldersOf(tombstone) {
		d := l.directories[claims.Indexed(f.Location)]
		if d == nil || d.shared || f.Common {
			return 0, false, false
		}
		if !f.Added && !counted[d] {
			size += d.bytes
		}
		counted[d], empty = true, empty && !d.hasFiles
	}
	return size, empty, true
}

// endClaim deletes a claim, unless it was written again since it was read.
func endClaim(tx *catalog.Tx, c claims.Claim) error {
	key := claims.Key(c.Directory, c.TableID)
	value, _, err := tx.View.Get(key)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if value.Revision == c.Revision {
		tx.Require(command.KeyUnchanged(key, c.Revision))
		tx.Write(command.DeleteKey(key))
	}
	return nil
}
