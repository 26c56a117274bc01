package maintenance

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

const (
	// Each warehouse stores the revision up to which it was searched. maxSearchLag limits how far that revision may lag behind the current
	// revision. If a search finds no changes, it normally stores nothing. If the lag has reached this limit, the search stores the current
	// revision anyway, so that later searches decode fewer records.
	maxSearchLag = 200
	// After an attempt to read the tables on which it has failed, the search pauses before the next attempt. The pause is the attempt's duration multiplied
	// by retryPauseFactor, but at least minRetryPause and at most maxRetryPause.
	retryPauseFactor, minRetryPause, maxRetryPause = 50, time.Minute, time.Hour
	// searchWriteTimeout limits each transaction of a search.
	searchWriteTimeout = 15 * time.Second
)

// search finds the directories in which a table uses files of other owners, as after add_files. For each such directory it stores a claim,
// which is a record that the table may need files there. The search runs before each deletion, and not at commit time, because a commit must
// not read manifests. It is safe for concurrent use.
type search struct {
	catalog *catalog.Catalog
	ledger  *ledger.Ledger

	mu         sync.Mutex
	warehouses map[string]*warehouseSearch
}

func newSearch(c *catalog.Catalog, l *ledger.Ledger) *search {
	return &search{catalog: c, ledger: l, warehouses: map[string]*warehouseSearch{}}
}

// beforeDeletion brings the claims of all warehouses up to date with all commits so far; see package claims. It returns errDeletionHeld if an
// unreadable table holds deletion in the task's warehouse.
func (s *search) beforeDeletion(ctx context.Context, attempt *tasks.Attempt) error {
	own, err := s.ownWarehouse(ctx, attempt)
	if err != nil {
		return err
	}
	if len(own) > 0 {
		return errDeletionHeld
	}
	v, err := attempt.View()
	if err != nil {
		return err
	}
	names, err := warehouseNames(v)
	v.Close()
	if err != nil {
		return err
	}
	for _, name := range names {
		if name == attempt.Task.Warehouse {
			continue
		}
		if err := s.otherWarehouse(ctx, attempt, name); err != nil {
			return err
		}
	}
	return nil
}

// otherWarehouse is the part of beforeDeletion for one warehouse other than the task's.
func (s *search) otherWarehouse(ctx context.Context, attempt *tasks.Attempt, name string) error {
	unreadable, err := s.in(name).run(ctx, attempt.Logger, false)
	if tasks.IsInterruption(err) {
		return err
	}
	if err != nil && ledger.KindOf(err) != ledger.KindNoSuchWarehouse {
		attempt.Logger.Warn("failed to search another warehouse for tables that use these files", "other_warehouse", name, "error", err)
		return errors.New("another warehouse can't be searched for tables that use these files; the node's log has the cause")
	}
	v, err := attempt.View()
	if err != nil {
		return err
	}
	defer v.Close()
	if slices.ContainsFunc(unreadable, func(t *catalog.Unsearched) bool { return catalog.HoldsAllWarehouses(v, name, t) }) {
		return errDeletionHeld
	}
	return nil
}

// beforeExpiry searches a table's snapshots for claims before expiry removes the snapshots. The claims are still needed afterwards,
// because an undo can restore the snapshots. Missing or damaged snapshots don't block the expiry, because expiring them repairs the
// table.
func (s *search) beforeExpiry(ctx context.Context, attempt *tasks.Attempt, tableID []byte) error {
	holders, err := s.ownWarehouse(ctx, attempt)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(holders, func(h *catalog.Unsearched) bool { return bytes.Equal(h.Record.Id, tableID) })
	if i < 0 {
		return nil
	}
	found := newUsedFiles(holders[i], attempt.Task.Warehouse, 0)
	if err := s.read(ctx, found); err != nil {
		return err
	}
	if found.isUnavailable() {
		return found.failure
	}
	return s.in(found.warehouse).change(ctx, found.store)
}

// ownWarehouse brings the claims of the task's warehouse up to date with all commits so far. It returns that
// warehouse's unreadable tables that block deletions.
func (s *search) ownWarehouse(ctx context.Context, attempt *tasks.Attempt) ([]*catalog.Unsearched, error) {
	holders, err := s.in(attempt.Task.Warehouse).run(ctx, attempt.Logger, true)
	if err != nil {
		return nil, fmt.Errorf("searching for tables that use these files: %w", err)
	}
	return holders, nil
}

// again reads all snapshots of tables on which the search has failed. It does not wait for a running search, and returns errStoreDown if the
// store is down.
func (s *search) again(ctx context.Context, logger *slog.Logger, warehouse string, tables ...*catalog.Unsearched) error {
	separate := &warehouseSearch{search: s, name: warehouse, done: map[string]uint64{}}
	_, err := separate.searchTables(ctx, logger, tables, 0, true)
	return err
}

func (s *search) in(warehouse string) *warehouseSearch {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.warehouses[warehouse] == nil {
		s.warehouses[warehouse] = &warehouseSearch{search: s, name: warehouse, busy: make(chan struct{}, 1), done: map[string]uint64{}}
	}
	return s.warehouses[warehouse]
}

func warehouseNames(v *state.View) (names []string, _ error) {
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		names = append(names, e.Record.Name)
	}
	return names, nil
}

// warehouseSearch is the search state of one warehouse. Each warehouse has its own lock, so that a hanging store in one warehouse does not
// delay snapshot expiry in the others.
type warehouseSearch struct {
	*search
	name string

	busy chan struct{} // a lock, held during a search
	// done maps a table's id to the revision at which the table was searched. It has only revisions that are newer than the
	// revision stored for the warehouse. A restore invalidates the map.
	done    map[string]uint64
	restore uint64
	// nextRetry is the time from which the tables on which the search has failed are read again.
	nextRetry time.Time
	// The field covered is the start time of the last complete search, and the field holders lists the blocking tables that this search found.
	// If a task was already waiting when the search began, the task reuses this result.
	covered time.Time
	holders []*catalog.Unsearched
}

// run searches the warehouse's changed tables, and returns the tables that block deletions. The parameter needsStore is true if the caller
// can't work without this warehouse's store. In that case, run returns an error if the store is down.
func (w *warehouseSearch) run(ctx context.Context, logger *slog.Logger, needsStore bool) ([]*catalog.Unsearched, error) {
	asked := time.Now()
	select {
	case w.busy <- struct{}{}:
		defer func() { <-w.busy }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if w.covered.After(asked) {
		return w.holders, nil
	}
	began := time.Now()
	retry := !began.Before(w.nextRetry)
	holders, err := w.searchChanged(ctx, logger, retry, needsStore)
	if err != nil {
		return nil, err
	}
	if retry {
		pause := min(max(retryPauseFactor*time.Since(began), minRetryPause), maxRetryPause)
		w.nextRetry = time.Now().Add(pause)
	}
	w.covered, w.holders = began, holders
	return holders, nil
}

func (w *warehouseSearch) searchChanged(ctx context.Context, logger *slog.Logger, retry, needsStore bool) (holders []*catalog.Unsearched, _ error) {
	var now uint64
	var backlog *catalog.SearchBacklog
	var unreadable []*catalog.Unsearched
	err := readIn(ctx, w.ledger, w.catalog, ledger.Read{}, w.name, func(tx *catalog.Tx) (err error) {
		if w.restore != tx.View.History.Continued {
			w.restore = tx.View.History.Continued
			clear(w.done)
		}
		now = tx.View.Revision
		backlog, err = tx.UnsearchedTables(retry)
		if err != nil {
			return err
		}
		unreadable, err = catalog.UnreadableTables(tx.View, w.name)
		return err
	})
	if err != nil {
		return nil, err
	}
	failed, err := w.searchTables(ctx, logger, backlog.Tables, backlog.Since, needsStore)
	if err != nil {
		return nil, err
	}
	var replaced bool
	err = readIn(ctx, w.ledger, w.catalog, ledger.Read{}, w.name, func(tx *catalog.Tx) (err error) {
		replaced, err = anyHasEnded(tx, slices.Concat(unreadable, failed))
		if err != nil {
			return err
		}
		holders, err = catalog.UnreadableTables(tx.View, w.name)
		return err
	})
	if err != nil {
		return nil, err
	}
	if replaced { // The table's tombstone or its successor may need the same files.
		return w.searchChanged(ctx, logger, false, needsStore)
	}
	isIdle := len(backlog.Tables)+len(backlog.Obsolete) == 0 && now-backlog.Since < maxSearchLag
	if isIdle {
		return holders, nil
	}
	clear(w.done)
	return holders, w.change(ctx, func(tx *catalog.Tx) error {
		for _, id := range backlog.Obsolete {
			tx.Write(command.DeleteKey(state.UnsearchedKey(w.name, []byte(id))))
		}
		// Another node's search may have stored a newer revision meanwhile. Overwriting it is harmless: some snapshots
		// are just read again.
		return tx.Put(state.ClaimSearchKey(w.name), &state.ClaimSearch{Revision: now})
	})
}

// anyHasEnded reports whether any of the given tables has left the catalog for good, for example because it was unregistered or overwritten.
// It ignores tables that had already left the catalog when UnsearchedTables returned them.
func anyHasEnded(tx *catalog.Tx, tables []*catalog.Unsearched) (bool, error) {
	for _, t := range tables {
		table, err := catalog.LocateTable(tx.View, tx.Warehouse.Name, t.Record.Id, t.Name.Path())
		if err != nil {
			return false, err
		}
		if table == nil && t.Left == nil {
			return true, nil
		}
	}
	return false, nil
}

// searchTables searches the tables, and returns those that it can't read. Once the store is found to be down, it marks the remaining tables as
// unreadable without trying, because each read would wait through all retries. The first table is read alone, to spare a dead store the others.
func (w *warehouseSearch) searchTables(
	ctx context.Context, logger *slog.Logger, tables []*catalog.Unsearched, since uint64, needsStore bool,
) (failed []*catalog.Unsearched, _ error) {
	var left []*usedFiles
	for _, t := range tables {
		if done := w.done[string(t.Record.Id)]; done != t.Revision || t.Whole {
			left = append(left, newUsedFiles(t, w.name, max(since, done)))
		}
	}
	var outage error
	for size := 1; len(left) > 0; size = min(searchTablesAtOnce, len(left)) {
		batch := left[:size]
		left = left[size:]
		if outage != nil {
			for _, found := range batch {
				found.fail(outage)
			}
		} else if err := w.readTogether(ctx, batch); err != nil {
			return nil, err
		}
		if outage == nil && slices.ContainsFunc(batch, (*usedFiles).isUnavailable) {
			outage = probeStore(ctx, w.ledger, w.catalog, w.name)
		}
		if outage != nil && needsStore {
			return nil, outage
		}
		for _, found := range batch {
			if err := w.record(ctx, logger, found); err != nil {
				return nil, err
			}
			if found.failure != nil {
				failed = append(failed, found.Unsearched)
			}
		}
		clear(batch) // Free the directories of these tables.
	}
	return failed, nil
}

// record stores the claims and the failure of one table.
func (w *warehouseSearch) record(ctx context.Context, logger *slog.Logger, found *usedFiles) error {
	if found.failure != nil && found.Failure == nil {
		logger.Warn("failed to search a table for files from other directories",
			"other_warehouse", w.name, "other_table", found.Name.String(), "error", found.failure)
	}
	if found.isNews() {
		if err := w.change(ctx, found.store); err != nil {
			return err
		}
	}
	w.done[string(found.Record.Id)] = found.Revision
	return nil
}

// change applies a transaction in the warehouse. It needs no task lease, because concurrent searches are safe.
func (w *warehouseSearch) change(ctx context.Context, plan func(*catalog.Tx) error) error {
	ctx, cancel := context.WithTimeout(ctx, searchWriteTimeout)
	defer cancel()
	return transactIn(ctx, w.ledger, w.catalog, w.name, plan)
}
