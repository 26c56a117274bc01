package maintenance

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// errUnsearched does not name the table, which may be hidden from the reader of the task.
var errUnsearched = errors.New("the manifests of a table can't be read, and it may use these files after add_files; " +
	"the node's log names the table and the cause; repair or drop it")

// outsideSearch finds the directories in which tables use files without owning them, as after add_files. It needs no maintenance
// run, and caches its results in memory. It is safe for concurrent use.
type outsideSearch struct {
	catalog *catalog.Catalog
	ledger  *ledger.Ledger

	busy       chan struct{} // is full during a search
	warehouses map[string]*searchedWarehouse
}

type searchedWarehouse struct {
	// directories cover all commits before beforeMs.
	directories []string
	beforeMs    uint64
	tables      map[string]searchedTable // by id
}

type searchedTable struct {
	revision    uint64
	directories map[string]bool
	// clean has the ids of its snapshots if none has an outside file.
	clean map[int64]bool
}

func newOutsideSearch(c *catalog.Catalog, l *ledger.Ledger) *outsideSearch {
	return &outsideSearch{catalog: c, ledger: l, busy: make(chan struct{}, 1), warehouses: map[string]*searchedWarehouse{}}
}

// directories returns the outside directories of the tables in a task's warehouse, dropped ones included. The result covers all
// commits from before the task, so tasks that were created together share one search.
func (s *outsideSearch) directories(ctx context.Context, attempt *tasks.Attempt, store reach.Store) ([]string, error) {
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	w := s.warehouses[attempt.Task.Warehouse]
	if w == nil {
		w = &searchedWarehouse{tables: map[string]searchedTable{}}
		s.warehouses[attempt.Task.Warehouse] = w
	}
	if w.beforeMs > attempt.Task.CreatedMs {
		return w.directories, nil
	}
	attempt.Progress(func(p *state.TaskProgress) { p.Step = "searching the tables for files from other directories" })
	defer attempt.Progress(func(p *state.TaskProgress) { p.Step = "" })
	for {
		// A table that has ended during the search may have a registered successor.
		if err := s.refresh(ctx, attempt, store, w); ledger.KindOf(err) != ledger.KindNoSuchTable {
			return w.directories, err
		}
	}
}

// refresh searches the tables that have changed. After an error, the next call continues with the others.
func (s *outsideSearch) refresh(ctx context.Context, attempt *tasks.Attempt, store reach.Store, w *searchedWarehouse) error {
	var changed []*catalog.StoredTable
	var startMs uint64
	present := map[string]searchedTable{}
	err := readIn(ctx, s.ledger, s.catalog, ledger.Read{}, attempt.Task.Warehouse, func(tx *catalog.Tx) error {
		startMs = tx.View.TimeMs
		return tx.EachTable(nil, catalog.Unfiltered, func(t *catalog.StoredTable, _ *catalog.Dropped) error {
			id := string(t.Record.Id)
			if present[id] = w.tables[id]; present[id].revision != t.Revision && tx.Warehouse.CheckInside(t.Name, t.Record.Location) == nil {
				changed = append(changed, t)
			}
			return nil
		})
	})
	if err != nil {
		return err
	}
	w.tables = present
	for _, t := range changed {
		id := string(t.Record.Id)
		found, err := s.search(ctx, attempt.Task.Warehouse, store, t, w.tables[id].clean, false)
		if ledger.KindOf(err) == ledger.KindNoSuchTable || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), err)
		}
		if err != nil {
			attempt.Logger.Warn("failed to search a table for files from other directories", "other_table", t.Name.String(), "error", err)
			return errUnsearched
		}
		w.tables[id] = found
	}
	w.directories, w.beforeMs = nil, startMs
	for _, t := range w.tables {
		w.directories = slices.AppendSeq(w.directories, maps.Keys(t.directories))
	}
	return nil
}

// search reads the snapshots of a table that may have new outside files, or all of them. It reads all if a manifest is missing,
// because the children of that snapshot may still be readable. Damage is an error, unless the table is dropped.
func (s *outsideSearch) search(
	ctx context.Context, warehouse string, store reach.Store, table *catalog.StoredTable, clean map[int64]bool, all bool,
) (searchedTable, error) {
	found := searchedTable{revision: table.Revision, directories: map[string]bool{}, clean: map[int64]bool{}}
	t, root, err := s.load(ctx, warehouse, table)
	switch {
	case table.Dropped && errors.Is(err, iceberg.ErrCorrupt):
		return found, nil
	case err != nil || t.UsesEncryption():
		return found, err
	}
	var snapshots []reach.Snapshot
	for one, err := range t.AllSnapshots() {
		if err != nil {
			return found, err
		}
		parentCovered := clean[one.Parent()] || found.clean[one.Parent()]
		covered := clean[one.ID] || (parentCovered && t.AddsOnlyNewFiles(one.ID))
		if found.clean[one.ID] = true; all || !covered {
			snapshots = append(snapshots, reach.Snapshot{Snapshot: one})
		}
	}
	complete, err := found.walk(ctx, store, root, table, snapshots)
	if err == nil && !complete && !all {
		return s.search(ctx, warehouse, store, table, nil, true)
	}
	if !complete && !table.Dropped {
		found.revision = 0 // The files may be restored without a commit.
	}
	if !complete || len(found.directories) > 0 {
		found.clean = nil
	}
	return found, err
}

// load returns a table's metadata and the root of its warehouse. It bypasses the cache, which is for the tables that clients use.
func (s *outsideSearch) load(ctx context.Context, warehouse string, table *catalog.StoredTable) (t *iceberg.Table, root string, err error) {
	err = readIn(ctx, s.ledger, s.catalog, ledger.Read{}, warehouse, func(tx *catalog.Tx) error {
		stored, err := catalog.LocateTable(tx.View, warehouse, table.Record.Id, table.Name.Path())
		if stored == nil {
			return cmp.Or[error](err, catalog.NoSuchTable(table.Name))
		}
		root = tx.Warehouse.Root
		t, err = metadata.ReadWhole(tx.View, table.Record.Id)
		return err
	})
	return t, root, err
}

// walk adds the outside directories of some snapshots, and reports whether it could read all their manifests.
func (s searchedTable) walk(ctx context.Context, store reach.Store, root string, table *catalog.StoredTable, snapshots []reach.Snapshot) (bool, error) {
	own, readable, complete := []string{table.Record.Location}, []string{root}, true
	for _, f := range table.Record.Folders {
		if readable = append(readable, f.Location); !f.Added && !f.Common {
			own = append(own, f.Location)
		}
	}
	walker := reach.Walker{Store: store, Folders: own, Follow: func(file string) bool { return reach.Inside(readable, file) }}
	err := walker.Snapshots(ctx, snapshots, func(f reach.File) error {
		if f.Damage != nil && !table.Dropped {
			return f.Damage
		}
		complete = complete && f.Damage == nil && !f.Missing
		if file, err := storage.CanonicalObject(f.Location); err == nil && !reach.Inside(own, file) {
			s.directories[file[:strings.LastIndexByte(file, '/')]] = true
		}
		return nil
	})
	return complete, err
}
