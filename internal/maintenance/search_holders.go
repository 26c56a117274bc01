package maintenance

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// errDeletionHeld is returned if an unreadable table blocks a deletion. The error omits the table's name, because some users can
// see the task but may not see the table.
var errDeletionHeld = errors.New("the manifests of a table can't be read, and it may use these files after add_files; floeberg cluster status names the table")

// holder is an unreadable table that may refer to files of other tables. It blocks all deletions.
type holder struct {
	*catalog.Unsearched
	warehouse string
	// reason says why the table may refer to files that it did not write.
	reason string
	// tombstone is nil for a table in the catalog.
	tombstone *state.Tombstone
}

// advice returns the steps by which an operator can stop the table from blocking deletions.
func (h holder) advice() string {
	switch {
	case h.tombstone == nil:
		return "floeberg table verify shows the cause"
	case h.tombstone.External:
		return "it may belong to another catalog now, so make its manifests readable; only if no other catalog uses it, delete its data with " + catalog.PurgeCommand(h.tombstone)
	}
	return "it has left the catalog, so restore its files, or if nobody needs it, run " + catalog.PurgeCommand(h.tombstone)
}

func findHolders(tx *catalog.Tx) (holders []holder, _ error) {
	unreadable, err := tx.UnreadableTables()
	if err != nil || len(unreadable) == 0 {
		return nil, err
	}
	users, err := usersOfOtherDirectories(tx.View)
	if err != nil {
		return nil, err
	}
	for _, t := range unreadable {
		tombstone, _, err := tx.View.Tombstone(tx.Warehouse.Name, t.Record.Id)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		if registeredAgain := t.Left.GetHasTombstone() && tombstone == nil; registeredAgain {
			continue
		}
		reason := whyForeignFiles(tx.View, t.Record, tombstone)
		if users[string(t.Record.Id)] {
			reason = "it has used files from other directories"
		}
		if reason != "" {
			holders = append(holders, holder{t, tx.Warehouse.Name, reason, tombstone})
		}
	}
	return holders, nil
}

// usersOfOtherDirectories returns the ids of the tables that use files in directories that they don't own. Such tables have a USES or USES_BELOW claim.
func usersOfOtherDirectories(v *state.View) (map[string]bool, error) {
	return state.Derive(v, "users of other directories", func(v *state.View) (map[string]bool, error) {
		all, err := claims.In(v, state.SpaceRange(state.SpaceClaim))
		users := map[string]bool{}
		for _, c := range all {
			if c.Kind != state.ClaimKind_CLAIM_KIND_LEFT {
				users[string(c.TableID)] = true
			}
		}
		return users, err
	})
}

// whyForeignFiles returns the reason why a table may refer to files that it has not written, or "" if there is none. A name mapping
// is such a reason, because engines set one when they run add_files.
func whyForeignFiles(v *state.View, rec *state.Table, tombstone *state.Tombstone) string {
	if rec.Origin != state.TableOrigin_TABLE_ORIGIN_CREATED {
		return "it was registered, or its origin is unknown"
	}
	if tombstone != nil {
		if tombstone.Sharing == state.Sharing_SHARING_NONE {
			return ""
		}
		return "it may have a name mapping"
	}
	outline, err := metadata.ReadOutline(v, rec.Id, nil)
	if err != nil {
		return "its metadata is damaged"
	}
	if _, mapped := outline.Property(iceberg.PropNameMapping); mapped {
		return "it has a name mapping"
	}
	return ""
}

func (s *Schedule) allHolders(v *state.View) (all []holder, _ error) {
	names, err := warehouseNames(v)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		tx, err := s.Catalog.Begin(&ledger.Plan{View: v}, name)
		if err != nil {
			return nil, err
		}
		holders, err := findHolders(tx)
		if err != nil {
			return nil, err
		}
		all = append(all, holders...)
	}
	return all, nil
}

func (s *Schedule) checkHolders(v *state.View) (problems []health.Problem, _ error) {
	holders, err := s.allHolders(v)
	if err != nil {
		return nil, err
	}
	for _, h := range holders[:min(len(holders), maxNamed)] {
		problems = append(problems, kindDeletionHeld.Problemf("purges and maintenance delete no files: the manifests of table %s in warehouse %s can't be read, "+
			"and it may need files of other tables because %s; %s", h.Name.Path(), h.warehouse, h.reason, h.advice()))
	}
	if len(holders) > maxNamed {
		problems = append(problems, kindDeletionHeld.Problemf("%d unreadable tables hold the deletion of files", len(holders)))
	}
	return problems, nil
}

// retryHolders reads the unreadable tables again, so that a repair is noticed even if no task tries to delete files.
func (r *reviewer) retryHolders(ctx context.Context) (failed error) {
	if time.Since(r.holdersRetried) < minRetryPause {
		return nil
	}
	defer func() { r.holdersRetried = time.Now() }()
	v, err := r.Ledger.Local()
	if err != nil {
		return err
	}
	holders, err := r.allHolders(v)
	v.Close()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, backgroundCheckTime)
	defer cancel()
	for _, h := range slices.CompactFunc(holders, func(a, b holder) bool { return a.warehouse == b.warehouse }) {
		// Skip a store that is down. Its timeouts would make the search slow. The retry pause grows with the duration of the
		// search, so the pause would last longer than the outage.
		if isDown := probeStore(ctx, r.Ledger, r.Catalog, h.warehouse) != nil; isDown {
			continue
		}
		_, err := r.search.in(h.warehouse).run(ctx, r.logger, false)
		failed = cmp.Or(failed, err)
	}
	return failed
}
