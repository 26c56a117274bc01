package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/ledger"
)

// This file reports and ends the holds of unreadable tables. Package catalog has the rule, in unreadable.go.

// holdPauseFactor limits the time that the leader spends on reading unreadable tables again. It pauses for that many times as long.
const holdPauseFactor = 10

// errDeletionHeld is returned if an unreadable table blocks a deletion.
var errDeletionHeld = errors.New(catalog.UnreadableHold)

func (s *Schedule) checkHolders(v *state.View) (problems []health.Problem, _ error) {
	names, err := warehouseNames(v)
	if err != nil {
		return nil, err
	}
	count := 0
	for _, name := range names {
		tables, err := catalog.UnreadableTables(v, name)
		if err != nil {
			return nil, err
		}
		count += len(tables)
		for _, t := range tables[:min(len(tables), maxNamed-len(problems))] {
			problem, err := s.describeHolder(v, name, t)
			if err != nil {
				return nil, err
			}
			problems = append(problems, problem)
		}
	}
	if count > maxNamed {
		problems = append(problems, kindDeletionHeld.Problemf("%d unreadable tables hold the deletion of files", count))
	}
	return problems, nil
}

func (s *Schedule) describeHolder(v *state.View, warehouse string, t *catalog.Unsearched) (health.Problem, error) {
	tx, err := s.Catalog.Begin(&ledger.Plan{View: v}, warehouse)
	if err != nil {
		return health.Problem{}, err
	}
	advice := adviseOnHolder(tx.Warehouse, t)
	return kindDeletionHeld.Problemf("table %s in warehouse %s %s; %s", t.Name.Path(), warehouse, explainHolder(v, warehouse, t), advice), nil
}

// explainHolder says which files an unreadable table holds, and why.
func explainHolder(v *state.View, warehouse string, t *catalog.Unsearched) string {
	scope := "in its warehouse"
	if catalog.HoldsAllWarehouses(v, warehouse, t) {
		scope = "in all warehouses, because it may have taken files from them"
	}
	return fmt.Sprintf("can't be read (%s), so it holds the deletion of files %s", cmp.Or(t.Failure.Cause, "the cause is not recorded"), scope)
}

// adviseOnHolder returns the ways to end the hold of a table. None of them deletes the table's files.
func adviseOnHolder(wh *catalog.WarehouseInfo, t *catalog.Unsearched) string {
	repair := "make the file readable"
	if isOutside := wh.CheckInside(t.Name, t.Record.Location) != nil; isOutside {
		parent := t.Record.Location[:strings.LastIndexByte(t.Record.Location, '/')]
		allowed := usertext.ShellWord(strings.Join(append(slices.Clone(wh.AllowedRoots), parent), ","))
		repair = fmt.Sprintf("allow its location with floeberg warehouse update %s --allow-locations %s", wh.Name, allowed)
	}
	return repair + "; if you can't, and the table needs no files of other tables, run " + catalog.ReleaseHoldCommand(wh.Name, t)
}

// CheckHold says whether a table holds deletion, and why. It returns "" if the table does not. If the last search has failed to read the table,
// CheckHold reads the table again, so that a repair counts at once.
func (s *Schedule) CheckHold(ctx context.Context, read ledger.Read, warehouse string, id catalog.Identifier) (hold string, _ error) {
	if err := catalog.CheckIdentifier(id); err != nil {
		return "", err
	}
	var failed *catalog.Unsearched
	find := func(tx *catalog.Tx) (err error) {
		warehouse, hold = tx.Warehouse.Name, ""
		failed, err = tx.FailedSearch(id)
		if failed != nil && !failed.Failure.Missing {
			hold = "the table " + explainHolder(tx.View, warehouse, failed) + "; " + adviseOnHolder(tx.Warehouse, failed)
		}
		return err
	}
	if err := readIn(ctx, s.Ledger, s.Catalog, read, warehouse, find); err != nil || failed == nil {
		return "", err
	}
	limited, cancel := context.WithTimeout(ctx, pastSearchTime)
	defer cancel()
	err := newSearch(s.Catalog, s.Ledger).again(limited, slog.New(slog.DiscardHandler), warehouse, failed)
	if err != nil { // Without the store or a leader, the known result still applies.
		return hold, nil
	}
	_ = s.resumePurges(limited) // The leader repeats this.
	err = readIn(ctx, s.Ledger, s.Catalog, ledger.Read{}, warehouse, find)
	return hold, err
}

// retryHolders reads the unreadable tables again, so that a repair is noticed even if no task tries to delete files.
func (r *reviewer) retryHolders(ctx context.Context) error {
	began := time.Now()
	if began.Before(r.nextHolders) {
		return nil
	}
	defer func() { r.nextHolders = time.Now().Add(max(holdPauseFactor*time.Since(began), minRetryPause)) }()
	holders, err := r.holdersByWarehouse()
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, backgroundCheckTime)
	defer cancel()
	var failed error
	for warehouse, tables := range holders {
		err := newSearch(r.Catalog, r.Ledger).again(limited, r.logger, warehouse, tables...)
		if errors.Is(err, errStoreDown) {
			began = time.Now() // The store's timeouts must not make the pause outlast the outage.
		} else if failed == nil {
			failed = err
		}
	}
	return errors.Join(failed, r.resumePurges(ctx))
}

func (s *Schedule) holdersByWarehouse() (map[string][]*catalog.Unsearched, error) {
	v, err := s.Ledger.Local()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	names, err := warehouseNames(v)
	if err != nil {
		return nil, err
	}
	holders := map[string][]*catalog.Unsearched{}
	for _, name := range names {
		holders[name], err = catalog.UnreadableTables(v, name)
		if err != nil {
			return nil, err
		}
	}
	return holders, nil
}

// resumePurges starts the purges that wait for a hold that has ended, or for clones that are gone.
func (s *Schedule) resumePurges(ctx context.Context) error {
	v, err := s.Ledger.Local()
	if err != nil {
		return err
	}
	defer v.Close()
	var waiting [][]byte
	later := state.TasksDue(state.TaskKindPurge)
	later.Start = state.TaskDueKey(state.TaskKindPurge, s.Ledger.NowIn(v)+1, nil)
	err = v.Scan(later, func(key []byte, _ state.Value) bool {
		_, _, id, _ := state.TaskDue(key)
		waiting = append(waiting, id)
		return true
	})
	if err != nil {
		return err
	}
	isHeld := map[string]bool{} // by warehouse
	for _, id := range waiting {
		task, revision, _, err := v.Task(id)
		if err != nil {
			return err
		}
		clones, err := s.awaitedClones(v, task)
		if err != nil {
			return err
		}
		hasLostClones := claims.WaitsForClone(task) && task.RetryMs > s.Ledger.NowIn(v) && task.Failures == 0 && len(clones) == 0
		if !hasLostClones && !catalog.WaitsForUnreadableTable(task) {
			continue
		}
		if _, isKnown := isHeld[task.Warehouse]; !isKnown {
			isHeld[task.Warehouse], err = catalog.DeletionIsHeld(v, task.Warehouse)
			if err != nil {
				return err
			}
		}
		if isHeld[task.Warehouse] {
			continue
		}
		p := &ledger.Plan{View: v}
		if err := s.Tasks.Expedite(p, task, revision); err != nil {
			return err
		}
		if err := applyProblems(ctx, s.Ledger, p); err != nil {
			return err
		}
	}
	return nil
}
