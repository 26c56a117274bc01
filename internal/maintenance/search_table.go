package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/tasks"
)

// maxUsedDirectories bounds the claims that one search adds for a table.
const maxUsedDirectories = 100

// usedFiles are the files of one table outside of its own directories.
type usedFiles struct {
	*catalog.Unsearched
	warehouse string
	// since is the revision up to which earlier searches have covered the table.
	since uint64
	// directories lists the used directories. The value is true if the entry also covers all subdirectories.
	directories map[string]bool
	example     string
	// failure is the error that kept the search from reading the whole table, or nil. After a failure, the table may use more files than the
	// search has found.
	failure error
}

func newUsedFiles(t *catalog.Unsearched, warehouse string, since uint64) *usedFiles {
	return &usedFiles{Unsearched: t, warehouse: warehouse, since: since, directories: map[string]bool{}}
}

// read finds the files that a table uses outside of its own directories, and records them in the parameter found. If the table is unreadable,
// read sets found.failure and returns no error.
func (s *search) read(ctx context.Context, found *usedFiles) error {
	since := found.since
	if found.Whole {
		since = 0
	}
	t, err := openTable(ctx, s.ledger, s.catalog, found.warehouse, found.Record, since)
	if err == nil {
		err = t.walk(ctx, reach.Known{}, found.visitor(t.walker.Folders))
	}
	if tasks.IsInterruption(err) {
		return err
	}
	if err != nil {
		found.fail(err)
	}
	return ctx.Err()
}

// fail stores err in u.failure. If the table has left the catalog, fail ignores an error about a missing file, because Spark and other
// catalogs delete such files themselves.
func (u *usedFiles) fail(err error) {
	if u.Left == nil || !errors.Is(err, storage.ErrNotFound) {
		u.failure = err
	}
}

func (u *usedFiles) visitor(own []string) func(reach.File) {
	return func(f reach.File) {
		switch {
		case f.Damage != nil:
			u.fail(f.Damage)
		case f.Missing:
			u.fail(fmt.Errorf("%s: %w", f.Location, storage.ErrNotFound))
		}
		if file, err := canonicalUse(f.Location); err == nil && !reach.Inside(own, file) {
			u.example = cmp.Or(u.example, file)
			u.add(claims.DirectoryOf(file))
		}
	}
}

// add records a used directory. If there are more than maxUsedDirectories, it replaces all directories with their parents, and
// repeats that until few enough are left. The limit is needed because some layouts have a directory for each file.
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

func (u *usedFiles) isNews() bool { return len(u.directories) > 0 || u.failure != nil || u.Whole }

// store plans the writes of the table's claims.
// It errs on the side of too many claims, because an obsolete claim only causes a needless read of the table.
func (u *usedFiles) store(tx *catalog.Tx) error {
	id := u.Record.Id
	for directory, below := range u.directories {
		claim, old := &state.Claim{Warehouse: u.warehouse, Namespace: u.Name.Namespace, Name: u.Name.Name, Kind: state.ClaimKind_CLAIM_KIND_USES}, &state.Claim{}
		if below {
			claim.Kind = state.ClaimKind_CLAIM_KIND_USES_BELOW
		}
		key := claims.Key(directory, id)
		value, exists, err := tx.View.Get(key)
		if err != nil {
			return err
		}
		if err := state.Decode(value, old); err != nil {
			return err
		}
		widens := below && old.Kind == state.ClaimKind_CLAIM_KIND_USES
		if exists && !widens {
			continue
		}
		tx.Require(command.KeyUnchanged(key, value.Revision))
		if err := tx.Put(key, claim); err != nil {
			return err
		}
	}
	table, err := catalog.LocateTable(tx.View, u.warehouse, id, u.Name.Path())
	if err != nil {
		return err
	}
	if err := u.storeOutcome(tx, table != nil); err != nil {
		return err
	}
	s, err := readScheduled(tx.View, id)
	if err != nil || table == nil || u.example == "" || s.schedule.OutsideFile != "" {
		return err
	}
	s.schedule.OutsideFile = tasks.Shorten(u.example, maxMessageBytes)
	tx.Require(command.KeyPresent(table.Key))
	return s.save(tx.Plan, s.schedule.DueMs)
}

// storeOutcome records under state.UnsearchedKey whether the table is unreadable. If the search fails on new snapshots, storeOutcome writes
// the key again, which gives the key a new revision. A concurrent search of an older table version then can't delete the key.
func (u *usedFiles) storeOutcome(tx *catalog.Tx, hasMetadata bool) error {
	key := state.UnsearchedKey(u.warehouse, u.Record.Id)
	value, exists, err := tx.View.Get(key)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if u.failure == nil {
		if u.Whole && exists && value.Revision == u.KeyRevision {
			tx.Require(command.KeyUnchanged(key, value.Revision))
			tx.Write(command.DeleteKey(key))
		}
		return nil
	}
	isRecorded := u.Unreadable && (u.Revision <= u.since || u.Left != nil)
	hasJustEnded := u.Left == nil && !hasMetadata
	if isRecorded || hasJustEnded {
		return nil
	}
	tx.Write(command.PutValue(key, []byte{1}))
	if isFirstRead := u.Whole && !u.Unreadable; isFirstRead && hasMetadata {
		return u.rewindForOlderNodes(tx)
	}
	return nil
}

// rewindForOlderNodes handles a newly registered table that the search could not read. If the table is large, some of its snapshots may have
// been stored before the warehouse's last search. A node of release 0.6 would wrongly assume that the last search has covered those snapshots.
// So if the table has such snapshots, rewindForOlderNodes makes the warehouse's search start over.
func (u *usedFiles) rewindForOlderNodes(tx *catalog.Tx) error {
	id, kind := u.Record.Id, uint8(iceberg.Snapshots)
	hasOlder := false
	err := tx.View.Scan(state.KeyRange{Start: state.PartKey(id, kind, 0), End: state.PartKey(id, kind+1, 0)}, func(_ []byte, value state.Value) bool {
		hasOlder = value.Revision <= u.since
		return !hasOlder
	})
	if err != nil {
		return ledger.Unreadable(err)
	}
	if hasOlder {
		tx.Write(command.DeleteKey(state.ClaimSearchKey(u.warehouse)))
	}
	return nil
}
