package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

const (
	// maxUsedDirectories bounds the claims that one search adds for a table.
	maxUsedDirectories = 100
	// maxSearchLag is the number of revisions after which a search without changes stores its own. Later ones then decode fewer records.
	maxSearchLag = 200
	// retryUnreadable is how often a node reads the unreadable tables again, and tries a warehouse with its own store after a failure.
	retryUnreadable = time.Hour
)

// errUnsearched does not name the table, which may be hidden from the reader of the task.
var errUnsearched = errors.New("the manifests of a table can't be read, and it may use these files after add_files; " +
	"the node's log names the table and the cause; repair or drop it")

// search stores a claim for each directory in which a table uses files without owning it, as after add_files. A commit must not read
// manifests, so each deletion runs it first. It is safe for concurrent use.
type search struct {
	catalog *catalog.Catalog
	ledger  *ledger.Ledger

	busy chan struct{} // is full during a search
	// done has the revisions of the tables that an unfinished search has read, by id.
	done map[string]uint64
	// retried and failed have the times of the last retry of a warehouse's unreadable tables, and of its last failed search.
	retried, failed map[string]time.Time
	// covered has the start of each warehouse's last complete search. The tasks that were waiting for their turn by then need no other.
	covered map[string]time.Time
}

func newSearch(c *catalog.Catalog, l *ledger.Ledger) *search {
	return &search{
		catalog: c, ledger: l, busy: make(chan struct{}, 1), done: map[string]uint64{},
		retried: map[string]time.Time{}, failed: map[string]time.Time{}, covered: map[string]time.Time{},
	}
}

// run covers all commits so far, in all warehouses. A table that can't be read keeps its claims, and stops only a purge that no client has requested.
func (s *search) run(ctx context.Context, attempt *tasks.Attempt) error {
	asked, isImplied := time.Now(), attempt.Task.GetPurge().GetImplied()
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-ctx.Done():
		return ctx.Err()
	}
	all, err := warehousesOf(attempt)
	if err != nil {
		return err
	}
	for _, wh := range all {
		isOwn := wh.Name == attempt.Task.Warehouse
		// The owner of such a warehouse has chosen its store, and must not be able to stop the deletions of others.
		isOptional := !isOwn && len(wh.GetStore().GetCredentials()) > 0
		if (isOptional && time.Since(s.failed[wh.Name]) < retryUnreadable) || (!isImplied && s.covered[wh.Name].After(asked)) {
			continue
		}
		began := time.Now()
		switch damaged, err := s.warehouse(ctx, attempt, wh.Name); {
		case damaged && isOwn && isImplied:
			return errUnsearched
		case err == nil:
			s.covered[wh.Name] = began
		case isOwn || ctx.Err() != nil:
			return fmt.Errorf("searching for tables that use these files: %w", err)
		default:
			attempt.Logger.Warn("failed to search another warehouse for tables that use these files", "other_warehouse", wh.Name, "error", err)
			if s.failed[wh.Name] = time.Now(); !isOptional {
				return errors.New("another warehouse can't be searched for tables that use these files; the node's log has the cause")
			}
		}
	}
	return nil
}

func warehousesOf(attempt *tasks.Attempt) (all []*state.Warehouse, _ error) {
	v, err := attempt.View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	for e, err := range state.All[state.Warehouse](v, state.SpaceRange(state.SpaceWarehouse)) {
		if err != nil {
			return nil, err
		}
		all = append(all, e.Record)
	}
	return all, nil
}

// warehouse searches the tables of a warehouse that have changed, and reports whether one in the catalog is damaged.
func (s *search) warehouse(ctx context.Context, attempt *tasks.Attempt, warehouse string) (damaged bool, _ error) {
	retry := attempt.Task.GetPurge().GetImplied() || time.Since(s.retried[warehouse]) > retryUnreadable
	var since, now uint64
	var changed []*catalog.Unsearched
	err := readIn(ctx, s.ledger, s.catalog, ledger.Read{}, warehouse, func(tx *catalog.Tx) (err error) {
		now = tx.View.Revision
		since, changed, err = tx.UnsearchedTables(retry)
		return err
	})
	if err != nil || (len(changed) == 0 && now-since < maxSearchLag) {
		return false, err
	}
	if retry {
		s.retried[warehouse] = time.Now()
	}
	for _, t := range changed {
		if s.done[string(t.Record.Id)] == t.Revision && !t.Whole {
			continue
		}
		found := &usedFiles{Unsearched: t, warehouse: warehouse, directories: map[string]bool{}}
		if err := cmp.Or(s.read(ctx, found, since), ctx.Err()); err != nil {
			return false, err
		}
		if found.damage != nil && !t.Left {
			attempt.Logger.Warn("failed to search a table for files from other directories", "other_table", t.Name.String(), "error", found.damage)
			damaged = true
		}
		if err := s.change(ctx, attempt, warehouse, found.isNews(), found.store); err != nil {
			return false, err
		}
		s.done[string(t.Record.Id)] = t.Revision
	}
	for _, t := range changed {
		delete(s.done, string(t.Record.Id))
	}
	return damaged, s.change(ctx, attempt, warehouse, true, func(tx *catalog.Tx) error {
		// Another node's search may have ended meanwhile. An older revision only has some snapshots read again.
		return tx.Put(state.ClaimSearchKey(warehouse), &state.ClaimSearch{Revision: now})
	})
}

// change also works in a warehouse that is read only.
func (s *search) change(ctx context.Context, attempt *tasks.Attempt, warehouse string, needed bool, plan func(*catalog.Tx) error) error {
	if !needed {
		return nil
	}
	return changeIn(ctx, attempt, s.ledger, s.catalog, warehouse, plan)
}

// read finds the files that a table has taken after a revision. Only a store that is unavailable makes it fail.
func (s *search) read(ctx context.Context, found *usedFiles, since uint64) error {
	if found.Whole {
		since = 0
	}
	t, err := openTable(ctx, s.ledger, s.catalog, found.warehouse, found.Record, since)
	if err == nil {
		err = t.walk(ctx, reach.Known{}, found.visitor(t.walker.Folders))
	}
	switch {
	case errors.Is(err, storage.ErrUnavailable), ledger.KindOf(err) == ledger.KindUnavailable && !errors.Is(err, formaterr.ErrCorrupt):
		return err
	case errors.Is(err, storage.ErrNotFound):
	case err != nil:
		found.damage, found.incomplete = err, true
	}
	return nil
}

// usedFiles are the files of one table outside of its own directories.
type usedFiles struct {
	*catalog.Unsearched
	warehouse string
	// directories is true for those that stand for all below them.
	directories map[string]bool
	example     string
	incomplete  bool
	damage      error
}

func (u *usedFiles) visitor(own []string) func(reach.File) {
	return func(f reach.File) {
		if u.incomplete = u.incomplete || f.Missing || f.Damage != nil; f.Damage != nil {
			u.damage = f.Damage
		}
		if file, err := canonicalUse(f.Location); err == nil && !reach.Inside(own, file) {
			u.example = cmp.Or(u.example, file)
			u.add(claims.DirectoryOf(file))
		}
	}
}

// add replaces all directories by their parents while they are too many. Some layouts have a directory for each file.
func (u *usedFiles) add(directory string) {
	for known, below := range u.directories {
		if known == directory || (below && strings.HasPrefix(directory, known+"/")) {
			return
		}
	}
	u.directories[directory] = false
	for rose := true; rose && len(u.directories) > maxUsedDirectories; {
		parents := map[string]bool{}
		rose = false
		for directory := range u.directories {
			if end := strings.LastIndexByte(directory, '/'); end > strings.Index(directory, "://")+len("://") {
				directory, rose = directory[:end], true
			}
			parents[directory] = true
		}
		u.directories = parents
	}
}

func (u *usedFiles) isNews() bool { return len(u.directories) > 0 || u.incomplete || u.Whole }

// store plans the claims of the table. They are never too few: a claim that is no longer needed only has the table read.
func (u *usedFiles) store(tx *catalog.Tx) error {
	id := u.Record.Id
	for directory, below := range u.directories {
		claim, old := &state.Claim{Warehouse: u.warehouse, Namespace: u.Name.Namespace, Name: u.Name.Name, Kind: state.ClaimKind_CLAIM_KIND_USES}, &state.Claim{}
		if below {
			claim.Kind = state.ClaimKind_CLAIM_KIND_USES_BELOW
		}
		key := claims.Key(directory, id)
		value, exists, err := tx.View.Get(key)
		if err = cmp.Or(err, state.Decode(value, old)); err == nil && (!exists || (below && old.Kind == state.ClaimKind_CLAIM_KIND_USES)) {
			tx.Require(command.KeyUnchanged(key, value.Revision))
			err = tx.Put(key, claim)
		}
		if err != nil {
			return err
		}
	}
	table, err := catalog.LocateTable(tx.View, u.warehouse, id, u.Name.Path())
	switch key := state.UnsearchedKey(u.warehouse, id); {
	case err != nil:
		return err
	case u.incomplete && table != nil && !table.Dropped: // Its files may be restored without a commit.
		tx.Require(command.KeyPresent(table.Key))
		tx.Write(command.PutValue(key, []byte{1}))
	case u.Whole:
		tx.Write(command.DeleteKey(key))
	}
	s, err := readScheduled(tx.View, id)
	if err != nil || table == nil || u.example == "" || s.schedule.OutsideFile != "" {
		return err
	}
	s.schedule.OutsideFile = tasks.Shorten(u.example, maxMessageBytes)
	tx.Require(command.KeyPresent(table.Key))
	return s.save(tx.Plan, s.schedule.DueMs)
}
