package maintenance

import (
	"cmp"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
)

// droppedFiles describes the tables that have left a warehouse and still have files.
type droppedFiles struct {
	// namespaces holds the keys of the namespaces that contained the dropped tables.
	namespaces map[string]bool
	// deadlines lists the dropped tables with an erasure deadline, the earliest first.
	deadlines []droppedDeadline
}

type droppedDeadline struct {
	tombstone *state.Tombstone
	dueMs     uint64
}

func (s *Schedule) droppedFiles(v *state.View, warehouse string) (*droppedFiles, error) {
	return state.Derive(v, "dropped files of "+warehouse, func(v *state.View) (*droppedFiles, error) {
		tx, err := s.Catalog.Begin(&ledger.Plan{View: v}, warehouse)
		if err != nil {
			return nil, err
		}
		found := &droppedFiles{namespaces: map[string]bool{}}
		err = tx.EachTombstone(func(e state.Entry[*state.Tombstone]) error {
			left := e.Record.Dropped
			namespace := catalog.Path(left.Path).Identifier().Namespace
			found.namespaces[string(state.NamespaceKey(warehouse, namespace))] = true
			if hasMoved := e.Record.External && !catalog.IsTrinoDrop(e.Record); hasMoved {
				return nil
			}
			dueMs, err := erasureDue(tx, namespace, left)
			if dueMs != notDue {
				found.deadlines = append(found.deadlines, droppedDeadline{e.Record, dueMs})
			}
			return err
		})
		slices.SortStableFunc(found.deadlines, func(a, b droppedDeadline) int { return cmp.Compare(a.dueMs, b.dueMs) })
		return found, err
	})
}

// erasureDue returns when the files of a dropped table must be gone, or notDue. If rows were deleted before the drop, the earlier deadline for
// those rows still applies.
func erasureDue(tx *catalog.Tx, namespace catalog.Namespace, left *state.Dropped) (uint64, error) {
	table, err := readScheduled(tx.View, left.Id)
	if err != nil {
		return notDue, err
	}
	if e := table.schedule.Erasure; e.GetWithinMs() != 0 {
		return min(left.DroppedMs, max(e.SinceMs, e.ThroughMs)) + e.WithinMs, nil
	}
	text, err := tx.NearestProperty(namespace, nil, inherit.EraseWithin, "")
	if err != nil || !iceberg.IsDeadline(text) {
		return notDue, err
	}
	// The table's own value of the property, such as "off", takes precedence. It can be read only while the table can
	// still be undropped.
	if outline, err := metadata.ReadOutline(tx.View, left.Id, nil); err == nil {
		own, _ := outline.Property(inherit.EraseWithin)
		text = cmp.Or(own, text)
	}
	if within, err := timetext.ParseDuration(text); err == nil && within > 0 {
		return left.DroppedMs + uint64(within.Milliseconds()), nil
	}
	return notDue, nil
}

func (s *Schedule) checkDroppedErasure(v *state.View) (problems []health.Problem, _ error) {
	names, err := warehouseNames(v)
	if err != nil {
		return nil, err
	}
	now, overdue := s.Ledger.NowIn(v), 0
	for _, warehouse := range names {
		dropped, err := s.droppedFiles(v, warehouse)
		if err != nil {
			return nil, err
		}
		for _, d := range dropped.deadlines {
			if d.dueMs >= now {
				break
			}
			overdue++
			if overdue > maxNamed {
				continue
			}
			task, _, _, err := v.Task(d.tombstone.TaskId)
			if err != nil {
				return nil, err
			}
			clones, err := s.awaitedClones(v, task)
			if err != nil {
				return nil, err
			}
			problems = append(problems, d.problem(clones))
		}
	}
	if overdue > maxNamed {
		problems = append(problems, kindDroppedNotErased.Problemf("%d dropped tables have files beyond their erasure deadline: purge them with floeberg reclaim", overdue))
	}
	return problems, nil
}

func (d droppedDeadline) problem(clones []*catalog.Claimant) health.Problem {
	fix := "if no other catalog uses it, run " + catalog.PurgeCommand(d.tombstone)
	if len(d.tombstone.TaskId) > 0 {
		fix = "its purge has not finished, see floeberg task list"
	}
	if len(clones) > 0 {
		fix = "its purge waits for a clone" + NameClones(clones)
	}
	left := d.tombstone.Dropped
	return kindDroppedNotErased.Problemf("the dropped table %s in warehouse %s still has files, although its erasure deadline was %s; %s",
		catalog.Path(left.Path), left.Warehouse, state.Time(d.dueMs).UTC().Format(time.RFC3339), fix)
}

// droppedCaveats returns a caveat if dropped tables of a namespace have files. The caveat names no table, because the tables may be
// hidden from the caller.
func (s *Schedule) droppedCaveats(tx *catalog.Tx, namespace catalog.Namespace) ([]string, error) {
	dropped, err := s.droppedFiles(tx.View, tx.Warehouse.Name)
	if err != nil || !dropped.namespaces[string(state.NamespaceKey(tx.Warehouse.Name, namespace))] {
		return nil, err
	}
	return []string{"dropped or unregistered tables of this namespace still have files, so an earlier build may have the deleted rows; " +
		"an owner sees waiting purges with floeberg table list --dropped, and the other tables with floeberg reclaim --older-than 0s --dry-run"}, nil
}
