package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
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
	// holds is true if the failure must hold deletion, unless an owner has released the hold.
	holds bool
	// limits is nil unless readTogether reads the table.
	limits *readLimits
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
	if err := s.readAfter(ctx, found, since); err != nil {
		return err
	}
	released := found.Failure.GetReleasedRevision()
	if hasLaterCommits := found.Revision > released; found.holds && since < released && hasLaterCommits {
		found.holds = false // The release covers the earlier snapshots, so only a failure on the later ones counts.
		return s.readAfter(ctx, found, released)
	}
	return nil
}

// readAfter is the part of read for the snapshots that were stored after a revision.
func (s *search) readAfter(ctx context.Context, found *usedFiles, since uint64) error {
	lacksFiles := false
	fail := func(err error) {
		lacksFiles = lacksFiles || storage.IsMissing(err)
		found.fail(err)
	}
	t, err := openTable(ctx, s.ledger, s.catalog, found.warehouse, found.Record, since)
	if err == nil {
		t.walker.Store = found.limits.apply(t.walker.Store)
		claimed := slices.Concat(t.walker.Folders, found.Record.Source.GetDirectories()) // A clone's claims on its source must end with the clone.
		err = t.walk(ctx, reach.Known{}, found.visitor(claimed, fail))
	}
	if err == nil && lacksFiles && !found.holds && found.Left == nil {
		found.holds, err = s.missingFileHolds(ctx, found, t.meta)
	}
	if tasks.IsInterruption(err) {
		return err
	}
	if err != nil {
		found.fail(err)
	}
	return ctx.Err()
}

// fail records an error in u.failure. A missing file does not replace another failure. If the table has left the catalog, a missing file is no
// failure at all, because Spark and other catalogs delete such files themselves.
func (u *usedFiles) fail(err error) {
	isMissing := storage.IsMissing(err)
	if isIgnored := isMissing && (u.Left != nil || u.failure != nil); !isIgnored {
		u.failure = err
	}
	u.holds = u.holds || !isMissing
}

func (u *usedFiles) visitor(own []string, fail func(error)) func(reach.File) {
	return func(f reach.File) {
		switch {
		case f.Damage != nil:
			fail(f.Damage)
		case f.Missing:
			fail(fmt.Errorf("%s: %w", f.Location, storage.ErrNotFound))
		case f.Outside && f.Height != reach.HeightLeaf:
			fail(fmt.Errorf("%s: %w", f.Location, errNotAllowed))
		}
		if file, err := reach.CanonicalUse(f.Location); err == nil && !reach.Inside(own, file) {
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

func (u *usedFiles) isUnavailable() bool { return errors.Is(u.failure, storage.ErrUnavailable) }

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
	if err := u.storeOutcome(tx); err != nil {
		return err
	}
	table, err := catalog.LocateTable(tx.View, u.warehouse, id, u.Name.Path())
	if err != nil {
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

// storeOutcome records under state.UnsearchedKey whether the search has failed. Only a search of all snapshots can delete or weaken a recorded
// failure, and only if the key is still as that search saw it. So a failure on a version that is newer than the key writes the key again.
func (u *usedFiles) storeOutcome(tx *catalog.Tx) error {
	key := state.UnsearchedKey(u.warehouse, u.Record.Id)
	value, exists, err := tx.View.Get(key)
	if err != nil {
		return ledger.Unreadable(err)
	}
	stored, err := state.DecodeSearchFailure(value)
	if err != nil {
		return ledger.Unreadable(err)
	}
	supersedes := u.Whole && exists && value.Revision == u.KeyRevision
	if u.failure == nil {
		if supersedes {
			tx.Require(command.KeyUnchanged(key, value.Revision))
			tx.Write(command.DeleteKey(key))
		}
		return nil
	}
	isReleased := u.Revision <= stored.GetReleasedRevision()
	next := &state.SearchFailure{
		Path: u.Name.Path(), Missing: !u.holds || isReleased, Cause: tasks.Shorten(u.failure.Error(), maxMessageBytes),
		ReleasedRevision: stored.GetReleasedRevision(), Legacy: stored.GetLegacy(),
	}
	if next.Missing && exists && !supersedes && !stored.GetMissing() {
		next.Missing, next.Cause = false, stored.GetCause()
	}
	// The cause is not compared, because a store's messages may differ with each request.
	isRecorded := stored.GetCause() != "" && stored.Missing == next.Missing && value.Revision > u.Revision
	if isRecorded {
		return nil
	}
	tx.Require(command.KeyUnchanged(key, value.Revision))
	return tx.Put(key, next)
}
