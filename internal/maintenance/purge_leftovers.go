package maintenance

import (
	"bytes"
	"cmp"
	"context"
	"regexp"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/claims"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// maxSwept bounds the unreferenced files that one task deletes.
const maxSwept = 100_000

// generatedName matches the locations that the catalog and Trino choose for a new table.
var generatedName = regexp.MustCompile(`-[0-9a-f]{32}$`)

// finish sweeps the unreferenced files in the table's directories, deletes its metadata file, and records the result of
// the purge.
func (g *purging) finish(ctx context.Context) error {
	if err := g.refreshClaimants(ctx, false); err != nil {
		return err
	}
	crowded, err := g.hasNeighbourPurge()
	if err != nil {
		return err
	}
	var result catalog.PurgeResult
	var left uint64
	for _, directory := range g.work.AllFolders() {
		n, err := g.sweep(ctx, directory)
		if err != nil {
			return err
		}
		if left += n; n == 0 {
			result.Emptied = append(result.Emptied, directory)
		}
	}
	g.attempt.Progress(func(p *state.TaskProgress) { p.FilesLeft = left })
	if g.last.Location != "" {
		if err := g.files.add(ctx, g.last); err != nil {
			return err
		}
	}
	if err := g.files.flush(ctx); err != nil {
		return err
	}
	removeEmptyFolders(ctx, g.attempt, g.store)
	if g.again {
		result.Hold = deletion.OtherTable
	}
	if g.waitsForClone {
		result.Hold = claims.CloneHold
	}
	switch {
	case g.again && g.others.unknown:
		result.Problem = "all files stay, because a table that is unregistered or damaged may need them; the node's log names it; " +
			"repair or purge that table, or use floeberg table drop --purge --now --force"
	case g.again:
		result.Waits = "until no other table needs its files"
	case g.sweepsAgain:
		result.Waits = "until its other files are unused for three days"
	case crowded && left > 0: // The remaining files may belong to the other purge.
		result.Waits = "for other purges in its directory"
		return g.end(ctx, result, func(*clusterSettings) uint64 { return uint64(time.Minute.Milliseconds()) })
	default:
		return g.end(ctx, result, nil)
	}
	return g.end(ctx, result, (*clusterSettings).laterMs)
}

// hasNeighbourPurge reports whether the purge of another table is running in any of this table's directories. The follow-up tasks of a purge
// don't count.
func (g *purging) hasNeighbourPurge() (found bool, _ error) {
	v, err := g.attempt.View()
	if err != nil {
		return false, err
	}
	defer v.Close()
	for _, directory := range g.work.AllFolders() {
		err = v.Scan(state.PurgesAt(directory), func(key []byte, _ state.Value) bool {
			found = found || !bytes.HasSuffix(key, g.attempt.Task.Id)
			return !found
		})
		if err != nil {
			break
		}
	}
	return found, err
}

// soonMs is the short delay before a follow-up purge task. laterMs is the long delay.
func (s *clusterSettings) soonMs() uint64  { return s.intervalMs }
func (s *clusterSettings) laterMs() uint64 { return max(s.delayMs, s.intervalMs) }

// end records the result of the purge. If the function pause is not nil, end requests a follow-up task, and pause returns the delay before
// that task. EndPurge schedules the task only if the table's tombstone still names this purge.
func (g *purging) end(ctx context.Context, result catalog.PurgeResult, pause func(*clusterSettings) uint64) error {
	return changeIn(ctx, g.attempt, g.Ledger, g.Catalog, g.attempt.Task.Warehouse, func(tx *catalog.Tx) error {
		settings, err := readSettings(tx.View)
		if err != nil {
			return err
		}
		if pause != nil {
			result.RetryMs = tx.NowMs() + pause(settings)
		}
		return tx.EndPurge(g.attempt.Task, result)
	})
}

// sweep searches a directory for leftovers of the purged table, such as files from failed writes. It deletes the leftovers only if the
// directory's name was generated and no other table has ever used the directory, or if they are in g.keptOrphans. It returns the number of
// remaining files that may belong to the purged table.
func (g *purging) sweep(ctx context.Context, directory string) (left uint64, _ error) {
	rec := g.tombstone.GetDropped().GetTable()
	isOwn := directory == rec.GetLocation() && rec.Origin == state.TableOrigin_TABLE_ORIGIN_CREATED && generatedName.MatchString(directory)
	sweeps := isOwn && g.others.alone && !g.work.KeepsData && g.tombstone.Sharing != state.Sharing_SHARING_UNKNOWN
	var found []storage.Object
	var skew time.Duration // how far the store's clock is ahead of the catalog's
	before, more := g.longAgo, false
	for o, err := range g.store.List(ctx, directory) {
		if err != nil {
			return 0, err
		}
		sweeps = sweeps && (!provenance.IsMetadataFile(o.Location) || g.own.Wrote(o)) // Don't sweep beside a foreign metadata file.
		switch {
		case o.Location == g.last.Location:
			// Spare files written after the drop, because a staged table may be using the location. Subtract a second,
			// because stores round modification times down.
			skew = o.Modified.Sub(g.updated)
			if dropped := g.droppedAt().Add(min(0, skew) - time.Second); dropped.After(before) {
				before = dropped
			}
		case g.others.isCloned(o.Location): // The file may be an orphan. The table's claim must guard it, because that of a clone does not.
			more, g.again, g.waitsForClone = true, true, true
		case g.held[o.Location] || g.others.reach(o.Location) || len(found) == maxSwept:
			more = true
		default:
			found = append(found, o)
		}
	}
	g.sweepsAgain = g.sweepsAgain || (sweeps && more)
	for _, o := range found {
		isDeletable := sweeps || (g.keptOrphans[reach.DigestOf(o.Location)] && !g.work.KeepsData)
		switch canonical, _ := storepath.CanonicalObject(o.Location); {
		case !isDeletable || canonical != o.Location:
			if g.others.alone || g.mayBeItsOwn(o, skew) {
				left++
			}
		case o.Modified.Before(before):
			if err := g.files.add(ctx, reach.File{Location: o.Location}); err != nil {
				return 0, err
			}
		default:
			left, g.sweepsAgain = left+1, true
		}
	}
	return left, g.files.flush(ctx)
}

func (g *purging) droppedAt() time.Time {
	return state.Time(cmp.Or(g.tombstone.GetDropped().GetDroppedMs(), g.attempt.Task.CreatedMs))
}

// mayBeItsOwn reports whether a file may have been written for the purged table. It is for files in a directory that several tables share.
func (g *purging) mayBeItsOwn(o storage.Object, skew time.Duration) bool {
	if provenance.IsMetadataFile(o.Location) {
		return g.own.Wrote(o)
	}
	rec, written := g.tombstone.GetDropped().GetTable(), o.Modified.Add(-skew)
	isOlder := rec.GetOrigin() == state.TableOrigin_TABLE_ORIGIN_CREATED && written.Before(state.Time(rec.CreatedMs))
	return !isOlder && !written.After(g.droppedAt())
}
