package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// manyClaimants is the number of claimants above which a purge skips some of them. A claimant is another table with a claim on the purged
// table's directories; see package claims. Above the limit, the purge assumes that a table can use another table's files only if the using
// table has a name mapping or was registered. A job may rebuild its table in one location for months. Without the limit, the purges of those
// tables would take quadratic time.
const manyClaimants = 50

// claimants protects other tables while one table's files are being deleted. It collects the files in that table's
// directories that the other tables still need.
type claimants struct {
	search  *search
	attempt *tasks.Attempt
	tableID []byte
	// tookFiles is true if the table with the id tableID may refer to files that a claimant has written. If that claimant has moved to another
	// catalog, this catalog can't see which of those files the claimant uses now.
	tookFiles bool
	// uuid is the UUID of the table with the id tableID. Only a purge sets it.
	uuid string

	// files has the files that other tables need. The value is true if a clone of the table with that UUID needs the file.
	files map[reach.Digest]bool
	// walked holds the other tables that have already been read, keyed by table id.
	walked map[string]*walkedTable
	// unknown is true if the files that another table needs could not all be determined. alone is true if no other table or view owns, or has
	// owned, any of the searched directories; see catalog.Tx.Claimants.
	unknown, alone bool
	// unknownClone is true if a clone of the table has made unknown true. refreshed is true after the first call of refresh.
	unknownClone, refreshed bool
}

type walkedTable struct {
	revision           uint64
	known              reach.Known
	incomplete, logged bool
}

func newClaimants(s *search, attempt *tasks.Attempt, tableID []byte) *claimants {
	return &claimants{search: s, attempt: attempt, tableID: tableID, files: map[reach.Digest]bool{}, walked: map[string]*walkedTable{}}
}

// reach reports whether another table may need a file, so that it must not be deleted.
func (c *claimants) reach(file string) bool {
	_, ok := c.files[reach.DigestOf(file)]
	return ok || c.unknown
}

// isCloned is like reach, but considers only the clones of the table.
func (c *claimants) isCloned(file string) bool {
	return c.files[reach.DigestOf(file)] || c.unknownClone
}

// refresh reads each table that has a claim on the directories and has changed since the last call. If overrule is set, it ignores
// two kinds of tables: earlier owners of a directory, and tables whose files can't be determined.
func (c *claimants) refresh(ctx context.Context, directories []string, overrule bool) error {
	var tables []*catalog.Claimant
	err := readIn(ctx, c.search.ledger, c.search.catalog, ledger.Read{}, c.attempt.Task.Warehouse, func(tx *catalog.Tx) (err error) {
		tables, c.alone, err = tx.Claimants(directories, c.tableID)
		return err
	})
	if err != nil {
		return err
	}
	c.unknown, c.unknownClone, c.refreshed = false, false, true
	for _, table := range tables {
		wasOwner := table.Tombstone != nil && !table.Uses
		isUnrelated := len(tables) > manyClaimants && !c.tookFiles && table.Tombstone.GetSharing() == state.Sharing_SHARING_NONE
		if wasOwner && (overrule || isUnrelated) {
			continue
		}
		walked, err := c.read(ctx, table, directories)
		if err != nil {
			return fmt.Errorf("reading another table that has files in this table's directories: %w", err)
		}
		// Missing manifests of a dropped table are harmless, because clients delete such files themselves. But if the
		// table is in another catalog now, its missing manifests may just have been moved.
		// A dropped clone can still be undropped, and keeps no files for another catalog.
		isExternal := table.Tombstone.GetExternal() && !table.IsClone
		mayNeedMore := table.Tombstone == nil || table.IsClone || (isExternal && (table.Uses || table.Tombstone.Sharing == state.Sharing_SHARING_NAME_MAPPING))
		if !overrule && ((walked.incomplete && mayNeedMore) || (isExternal && c.tookFiles)) {
			c.unknown, c.unknownClone = true, c.unknownClone || isCloneOf(table, c.uuid)
			if !walked.logged {
				walked.logged = true
				c.attempt.Logger.Warn("all files stay, because another table may need them: it is unregistered, or its manifests can't be read",
					"other_warehouse", table.Warehouse, "other_location", table.Record.Location)
			}
		}
	}
	return nil
}

func (c *claimants) read(ctx context.Context, table *catalog.Claimant, directories []string) (*walkedTable, error) {
	walked := cmp.Or(c.walked[string(table.Record.Id)], &walkedTable{known: reach.Known{}})
	if walked.revision == table.Revision {
		return walked, nil
	}
	isClone := isCloneOf(table, c.uuid)
	keep := func(f reach.File) {
		if file, err := reach.CanonicalUse(f.Location); err == nil && reach.Inside(directories, file) {
			id := reach.DigestOf(file)
			c.files[id] = c.files[id] || isClone
		}
	}
	t, err := openTable(ctx, c.search.ledger, c.search.catalog, table.Warehouse, table.Record, 0)
	if err == nil {
		walked.incomplete = t.meta.UsesEncryption()
		err = t.walk(ctx, walked.known, func(f reach.File) {
			unread := f.Missing || f.Damage != nil || (f.Outside && f.Height != reach.HeightLeaf)
			walked.incomplete = walked.incomplete || unread
			keep(f)
		})
	}
	if err == nil {
		err = t.walkOthers(ctx, walked.known, keep)
	}
	_, damaged := errors.AsType[*reach.Damage](err)
	if damaged || storage.IsMissing(err) || errors.Is(err, errNotAllowed) || errors.Is(err, formaterr.ErrCorrupt) {
		walked.incomplete, err = true, nil
	}
	if err == nil {
		walked.revision, c.walked[string(table.Record.Id)] = table.Revision, walked
	}
	return walked, err
}

// otherTable is a table that a task reads in addition to the task's own table.
type otherTable struct {
	record *state.Table
	meta   *iceberg.Table
	// snapshots are the snapshots to walk. older are those whose files the caller already knows.
	snapshots, older []iceberg.Snapshot
	expired          []*state.ExpiredFiles
	walker           reach.Walker
}

var errNotAllowed = errors.New("the warehouse does not allow this location")

// refusingStore is the store of a table that its warehouse no longer includes. A table without new snapshots needs no read, so it does not fail.
type refusingStore struct{}

func (refusingStore) Get(_ context.Context, location string, _ int64) ([]byte, error) {
	return nil, fmt.Errorf("%s: %w", location, errNotAllowed)
}

// missingBucketStore returns storage.ErrNotFound also for the files of a bucket that does not exist.
type missingBucketStore struct{ reach.Store }

func (s missingBucketStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	body, err := s.Store.Get(ctx, location, maxBytes)
	if storage.IsMissing(err) {
		return nil, fmt.Errorf("%s: %w", location, storage.ErrNotFound)
	}
	return body, err
}

// openTable reads a table, with the snapshots that were added after the given revision. If the replicated state no longer has the table,
// openTable reads the table's whole metadata file instead. openTable bypasses the metadata cache, because that cache is meant for the tables
// that clients use.
func openTable(ctx context.Context, l *ledger.Ledger, c *catalog.Catalog, warehouse string, rec *state.Table, since uint64) (*otherTable, error) {
	t := &otherTable{record: rec, walker: reach.Walker{Folders: []string{rec.Location}, AcceptsPaths: true}}
	for _, f := range rec.Folders {
		if !f.Added && !f.Common {
			t.walker.Folders = append(t.walker.Folders, f.Location)
		}
	}
	err := readIn(ctx, l, c, ledger.Read{}, warehouse, func(tx *catalog.Tx) error {
		wh := tx.Warehouse
		t.walker.Follow = func(file string) bool { _, err := wh.ConfineFile(file); return err == nil }
		_, stored, err := tx.View.Get(state.HeadKey(rec.Id))
		if err == nil && stored {
			t.meta, t.snapshots, t.older, err = metadata.ReadSnapshotsAfter(tx.View, rec.Id, since)
		}
		if err == nil && since == 0 {
			t.expired, err = tx.View.ExpiredFiles(rec.Id)
		}
		if err != nil {
			return err
		}
		if !t.walker.Follow(rec.MetadataLocation) {
			t.walker.Store = refusingStore{}
			return nil
		}
		store, err := tx.Store(ctx)
		t.walker.Store = missingBucketStore{store}
		return err
	})
	if err != nil || t.meta != nil {
		return t, err
	}
	if t.meta, err = reach.ReadMetadata(ctx, t.walker.Store, rec.MetadataLocation); err != nil {
		return nil, err
	}
	for s, err := range t.meta.AllSnapshots() {
		if err != nil {
			return nil, &reach.Damage{Location: rec.MetadataLocation, Cause: err}
		}
		t.snapshots = append(t.snapshots, s)
	}
	return t, nil
}

// walk visits the files of t.snapshots, skipping the manifests that t.older also lists. It visits nothing if the table
// is encrypted, because it can't read the manifests.
func (t *otherTable) walk(ctx context.Context, known reach.Known, visit func(reach.File)) error {
	if t.meta.UsesEncryption() {
		return nil
	}
	lists, all := t.walker, t.walker
	lists.Known, lists.SkipData, all.Known = known, true, known
	if err := lists.Snapshots(ctx, reach.Uncounted(t.older), func(reach.File) error { return nil }); err != nil {
		return err
	}
	return all.Snapshots(ctx, reach.Uncounted(t.snapshots), func(f reach.File) error { visit(f); return nil })
}

// walkOthers visits the current metadata file, the statistics, and the files of expired snapshots, which an undo can
// restore.
func (t *otherTable) walkOthers(ctx context.Context, known reach.Known, visit func(reach.File)) error {
	named, _ := t.meta.StatisticsFiles() // Ignore the error: a damaged statistics entry names no file to protect.
	for _, location := range append(named, t.record.MetadataLocation) {
		visit(reach.File{Location: location})
	}
	t.walker.Known = known
	return t.walker.Snapshots(ctx, reach.ExpiredSnapshots(t.expired), func(f reach.File) error { visit(f); return nil })
}
