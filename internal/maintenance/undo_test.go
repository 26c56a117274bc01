package maintenance_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

func findMissingFiles(ctx context.Context, store metadata.Store, folders []string, snapshots []iceberg.Snapshot) (map[int64]string, error) {
	return reach.MissingFiles(ctx, store, folders, snapshots)
}

func (l *lake) planUndo(u catalog.Undo) *catalog.UndoPlan {
	l.t.Helper()
	u.Permissions = seesAll{permit.Writer{}}
	u.MissingFiles = findMissingFiles
	plan, err := l.cat.History.PlanUndo(l.t.Context(), "", u, false)
	l.check(err)
	return plan
}

func (l *lake) carryOut(plan *catalog.UndoPlan) error {
	_, err := l.cat.History.Undo(l.t.Context(), ledger.Change{}, plan, plan.Revision, false)
	return err
}

func (l *lake) undo(u catalog.Undo) error { return l.carryOut(l.planUndo(u)) }

// pointInTime returns an undo request that restores the namespace to its current state.
func (l *lake) pointInTime() catalog.Undo {
	t, _ := l.load()
	return catalog.Undo{Path: catalog.Path{"ns"}, To: catalog.AtRevision(t.Revision)}
}

// expireBehind overwrites the table, and expires all earlier snapshots.
func (l *lake) expireBehind() snapshot {
	wrong := l.overwrite("")
	l.pass(6 * day)
	l.expect(worker.Expire, "files wait")
	return wrong
}

func TestExpiredSnapshotReturnsAndKeepsItsFiles(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.overwrite("")
		good, then := l.overwrite(""), l.pointInTime()
		wrong := l.expireBehind()
		l.wantSnapshots(wrong.id)
		l.check(l.undo(then))
		l.wantSnapshots(wrong.id, good.id)
		for range 2 {
			l.pass(8 * day)
			l.maintain(only(worker.Expire, worker.Orphans))
		}
		l.wantData(good.files())
	})
}

func TestPositionOfAWriterReturnsWithItsBranch(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.overwrite("")
		position := l.overwrite(`,"flink.job-id":"a"`)
		good, then := l.overwrite(""), l.pointInTime()
		wrong := l.overwrite(`,"flink.job-id":"a"`)
		l.pass(6 * day)
		l.expect(worker.Expire, "expired 3 snapshots")
		l.check(l.undo(then))
		l.wantSnapshots(wrong.id, good.id, position.id)
	})
}

// An undo must refuse to restore an expired snapshot if the snapshot's manifest list, manifest or data file is missing. An engine's own expiry
// or orphan removal may have deleted any of these files.
func TestExpiredSnapshotWithoutAFileStaysAway(t *testing.T) {
	t.Parallel()
	for i := range 3 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				good, then := l.overwrite(""), l.pointInTime()
				l.expireBehind()
				l.check(os.Remove(path(good.files()[i])))
				l.contains(fmt.Sprint(l.undo(then)), "is gone or damaged: "+good.files()[i])
			})
		})
	}
}

func TestMissingFileAmongManyIsFound(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		var files []string
		for i := range 1100 {
			files = append(files, l.write(fmt.Sprintf("%s/data/%d.parquet", l.location, i), nil))
		}
		l.overwrite("", files...)
		then := l.pointInTime()
		l.expireBehind()
		if problem := l.planUndo(then).Steps[0].Problem; problem != "" {
			t.Error(problem)
		}
		l.check(os.Remove(path(files[1050])))
		l.contains(fmt.Sprint(l.undo(then)), files[1050])
	})
}

// An undo is planned while all the files that it needs still exist. A maintenance run then starts to delete these files. If the undo commits
// before the deletion begins, the files must stay. If the undo comes during the deletion, it must be refused.
func TestUndoBesideTheDeletionOfItsFiles(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		at   func(*worker.Call) bool
		back bool
	}{
		"before": {func(c *worker.Call) bool { return c.Op == worker.OpLoadUnused }, true},
		"during": {func(c *worker.Call) bool { return c.Op == worker.OpDelete }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				good, then := l.overwrite(""), l.pointInTime()
				wrong := l.expireBehind()
				l.withoutDelay()
				plan, outcome := l.planUndo(then), errors.New("not tried")
				l.once(tc.at, func() error { outcome = l.carryOut(plan); return nil })
				l.maintain(only(worker.Expire))
				if tc.back {
					l.check(outcome)
					l.wantData(good.files(), wrong.files())
					return
				}
				l.contains(fmt.Sprint(outcome), "has expired since")
				l.wantData(wrong.files())
			})
		})
	}
}

func TestMaintenanceIsNoAuthor(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		l.overwrite("")
		then := l.pointInTime()
		l.pass(6 * day)
		updates, err := iceberg.OwnUpdates(t.Context(), map[string]any{"action": "set-properties", "updates": map[string]string{"a": "b"}})
		l.check(err)
		_, err = l.cat.CommitTable(t.Context(), ledger.Change{Principal: "leaked"}, "", catalog.CommitTable{Identifier: ident("t"), Updates: updates})
		l.check(err)
		then.By = "leaked"
		plan := l.planUndo(then)
		l.expect(worker.Expire, "expired 1 snapshot")
		_, err = l.cat.History.Undo(t.Context(), ledger.Change{}, l.planUndo(then), plan.Revision, false)
		l.check(err)
		if _, table := l.load(); table.Properties()["a"] != "" {
			t.Error("the property stays")
		}
	})
}

func TestFilesOfSnapshotsThatAnUndoRemovesAreDeletedLater(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		good, then := l.overwrite(""), l.pointInTime()
		l.commit("t", `[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":9,"name":"late","type":"int","required":false}]}},{"action":"set-current-schema","schema-id":-1},
			{"action":"add-spec","spec":{"fields":[{"source-id":9,"name":"late","transform":"identity"}]}},{"action":"set-default-spec","spec-id":-1}]`)
		wrong := l.overwrite("")
		l.check(l.undo(then))
		l.wantSnapshots(good.id)
		l.pass(6 * day)
		l.maintain(only(worker.Expire, worker.Orphans))
		l.wantData(good.files(), wrong.files())
		l.pass(2 * day)
		l.maintain(only(worker.Expire))
		l.wantData(good.files())
	})
}

func TestUndoLooksForFilesThatWereAddedFromElsewhere(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		added := l.write(l.root+"/landing/a.parquet", nil)
		l.overwrite("", added, "s3://another/b.parquet")
		then := l.pointInTime()
		l.expireBehind()
		if problem := l.planUndo(then).Steps[0].Problem; problem != "" {
			t.Error(problem)
		}
		l.check(os.Remove(path(added)))
		l.contains(fmt.Sprint(l.undo(then)), added)
	})
}
