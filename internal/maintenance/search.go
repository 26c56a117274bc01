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

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

const (
	// Each warehouse stores the revision up to which it was searched. maxSearchLag limits how far that revision may lag behind the current
	// revision. If a search finds no changes, it normally stores nothing. If the lag has reached this limit, the search stores the current
	// revision anyway, so that later searches decode fewer records.
	maxSearchLag = 200
	// After an attempt to read the unreadable tables, the search pauses before the next attempt. The pause is the attempt's duration multiplied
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

// beforeDeletion brings the claims of all warehouses up to date with all commits so far; see package claims. If a table is unreadable and may
// use the files of other tables, beforeDeletion returns errDeletionHeld.
func (s *search) beforeDeletion(ctx context.Context, attempt *tasks.Attempt) error {
	v, err := attempt.View()
	if err != nil {
		return err
	}
	names, err := warehouseNames(v)
	v.Close()
	if err != nil {
		return err
	}
	holders, err := s.ownWarehouse(ctx, attempt)
	if err != nil {
		return err
	}
	held := len(holders) > 0
	for _, name := range names {
		if name == attempt.Task.Warehouse {
			continue
		}
		holders, err := s.in(name).run(ctx, attempt.Logger, false)
		if tasks.IsInterruption(err) {
			return err
		}
		if err != nil && ledger.KindOf(err) != ledger.KindNoSuchWarehouse {
			attempt.Logger.Warn("failed to search another warehouse for tables that use these files", "other_warehouse", name, "error", err)
			return errors.New("another warehouse can't be searched for tables that use these files; the node's log has the cause")
		}
		held = held || len(holders) > 0
	}
	if held {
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
	i := slices.IndexFunc(holders, func(h holder) bool { return bytes.Equal(h.Record.Id, tableID) })
	if i < 0 {
		return nil
	}
	found := newUsedFiles(holders[i].Unsearched, attempt.Task.Warehouse, 0)
	if err := s.read(ctx, found); err != nil {
		return err
	}
	if errors.Is(found.failure, storage.ErrUnavailable) {
		return found.failure
	}
	return s.in(found.warehouse).change(ctx, found.store)
}

// ownWarehouse brings the claims of the task's warehouse up to date with all commits so far. It returns that
// warehouse's unreadable tables that block deletions.
func (s *search) ownWarehouse(ctx context.Context, attempt *tasks.Attempt) ([]holder, error) {
	holders, err := s.in(attempt.Task.Warehouse).run(ctx, attempt.Logger, true)
	if err != nil {
		return nil, fmt.Errorf("searching for tables that use these files: %w", err)
	}
	return holders, nil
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
	// nextRetry is the time from which unreadable tables are read again.
	nextRetry time.Time
	// The field covered is the start time of the last complete search, and the field holders lists the blocking tables that this search found.
	// If a task was already waiting when the search began, the task reuses this result.
	covered time.Time
	holders []holder
}

// run searches the warehouse's changed tables, and returns the tables that block deletions. The parameter needsStore is true if the caller
// can't work without this warehouse's store. In that case, run returns an error if the store is down.
func (w *warehouseSearch) run(ctx context.Context, logger *slog.Logger, needsStore bool) ([]holder, error) {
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

func (w *warehouseSearch) searchChanged(ctx context.Context, logger *slog.Logger, retry, needsStore bool) (holders []holder, _ error) {
	var since, now uint64
	var changed, unreadable []*catalog.Unsearched
	err := readIn(ctx, w.ledger, w.catalog, ledger.Read{}, w.name, func(tx *catalog.Tx) (err error) {
		if w.restore != tx.View.History.Continued {
			w.restore = tx.View.History.Continued
			clear(w.done)
		}
		now = tx.View.Revision
		since, changed, err = tx.UnsearchedTables(retry)
		if err != nil {
			return err
		}
		unreadable, err = tx.UnreadableTables()
		return err
	})
	if err != nil {
		return nil, err
	}
	failed, err := w.searchTables(ctx, logger, changed, since, needsStore)
	if err != nil {
		return nil, err
	}
	var replaced bool
	err = readIn(ctx, w.ledger, w.catalog, ledger.Read{}, w.name, func(tx *catalog.Tx) (err error) {
		replaced, err = anyHasEnded(tx, slices.Concat(unreadable, failed))
		if err != nil {
			return err
		}
		holders, err = findHolders(tx)
		return err
	})
	if err != nil {
		return nil, err
	}
	if replaced { // The table's tombstone or its successor may need the same files.
		return w.searchChanged(ctx, logger, false, needsStore)
	}
	// Don't advance the stored revision while a table blocks deletions. This is for nodes of release 0.6, which don't know that an
	// unreadable table blocks deletions. The old revision makes those nodes read the table themselves, and stop if the store fails.
	if len(holders) > 0 {
		return holders, nil
	}
	if len(changed) == 0 && now-since < maxSearchLag {
		return nil, nil
	}
	clear(w.done)
	return nil, w.change(ctx, func(tx *catalog.Tx) error {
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

// searchTables searches the tables, and returns those that it can't read. Once the store is found to be down, it marks
// the remaining tables as unreadable without trying, because each read would wait through all retries.
func (w *warehouseSearch) searchTables(ctx context.Context, logger *slog.Logger, tables []*catalog.Unsearched, since uint64, needsStore bool) (failed []*catalog.Unsearched, _ error) {
	var outage error
	for _, t := range tables {
		id := string(t.Record.Id)
		isKnown := w.done[id] == t.Revision || (t.Left != nil && t.Unreadable)
		if isKnown && !t.Whole {
			continue
		}
		found := newUsedFiles(t, w.name, max(since, w.done[id]))
		if outage != nil {
			found.fail(outage)
		} else if err := w.read(ctx, found); err != nil {
			return nil, err
		}
		if outage == nil && errors.Is(found.failure, storage.ErrUnavailable) {
			outage = probeStore(ctx, w.ledger, w.catalog, w.name)
		}
		if outage != nil && needsStore {
			return nil, outage
		}
		if found.failure != nil && !t.Unreadable {
			logger.Warn("failed to search a table for files from other directories", "other_warehouse", w.name, "other_table", t.Name.String(), "error", found.failure)
		}
		if found.isNews() {
			if err := w.change(ctx, found.store); err != nil {
				return nil, err
			}
		}
		if found.failure != nil {
			failed = append(failed, t)
		}
		if found.failure == nil || t.Left == nil { // The final removal of a dropped table deletes the record of the failure.
			w.done[id] = t.Revision
		}
	}
	return failed, nil
}

// change applies a transaction in the warehouse. It needs no task lease, because concurrent searches are safe.
func (w *warehouseSearch) change(ctx context.Context, plan func(*catalog.Tx) error) error {
	ctx, cancel := context.WithTimeout(ctx, searchWriteTimeout)
	defer cancel()
	return transactIn(ctx, w.ledger, w.catalog, w.name, plan)
}
