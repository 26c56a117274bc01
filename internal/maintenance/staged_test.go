package maintenance_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const marchID, waitsForMarch = `"wap.id":"march"`, `the staged commit with the wap.id "march" waits to be published`

// stage commits a child of main's head with further members in its summary. It moves no branch, and returns the snapshot's id.
func (l *lake) stage(summary string) int64 {
	l.t.Helper()
	updates := l.prepareAdd("append", 0, l.dataFiles(100)...)
	updates, _, _ = strings.Cut(updates, `,{"action":"set-snapshot-ref"`)
	l.commit("t", strings.Replace(updates, `"summary":{`, `"summary":{`+summary+",", 1)+"]")
	return l.lastID
}

func (l *lake) hasSnapshot(id int64) bool {
	_, t := l.load()
	_, ok := t.Snapshot(id)
	return ok
}

func (l *lake) removeSnapshot(id int64) {
	l.commit("t", fmt.Sprintf(`[{"action":"remove-snapshots","snapshot-ids":[%d]}]`, id))
}

func TestScheduleWaitsForAStagedCommit(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(l *lake, staged int64){
		"published":  func(l *lake, _ int64) { l.setRef("main", "branch", l.stage(`"published-wap-id":"march"`)) },
		"rejected":   (*lake).removeSnapshot,
		"main moves": func(l *lake, _ int64) { l.appendRows(1) },
		"deadline":   func(l *lake, _ int64) { l.setDeadline("30d") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLakeWith(t, map[string]string{catalog.PropMaintenance: "all"}, func(t *testing.T, l *lake) {
				l.appendRows(5)
				staged := l.stage(marchID)
				l.keepScheduling()
				l.live(20)
				if l.head("main") != 5 || !l.hasSnapshot(staged) {
					t.Fatalf("main is at %d, and the staged snapshot stays: %t", l.head("main"), l.hasSnapshot(staged))
				}
				l.contains(l.scheduledResults(), "compact skipped: "+waitsForMarch, "manifests skipped: "+waitsForMarch,
					`kept 1 staged commit, such as that with the wap.id "march"`)
				l.wantRunsAfter(30*day, l.runs.Load())

				end(l, staged)
				l.live(1)
				if _, files := l.newIDs(); files != 1 || l.hasSnapshot(staged) {
					t.Errorf("main has %d files, and the staged snapshot stays: %t, after %s", files, l.hasSnapshot(staged), l.scheduledResults())
				}
			})
		})
	}
}

func TestStagedCommitOfAnEmptyTableStays(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		staged := l.stage(marchID)
		l.stage(`"engine-name":"wap.id"`)
		l.pass(6 * day)
		l.expect(worker.Expire, "expire done: expired 1 snapshot", `"march"`)
		l.wantSnapshots(staged)
	})
}

// After a rollback, the parent of a published commit is the head of main again.
func TestPublishedCommitHoldsNothingAfterARollback(t *testing.T) {
	t.Parallel()
	for name, publish := range map[string]func(l *lake, staged int64) int64{
		"fast-forward":       func(_ *lake, staged int64) int64 { return staged },
		"published-wap-id":   func(l *lake, _ int64) int64 { return l.stage(`"published-wap-id":"march"`) },
		"source-snapshot-id": func(l *lake, staged int64) int64 { return l.stage(fmt.Sprintf(`"source-snapshot-id":"%d"`, staged)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.appendRows(5)
				l.setRef("main", "branch", publish(l, l.stage(marchID)))
				l.setRef("main", "branch", 5)
				l.expect(worker.Compact, "compact done: compacted 5")
			})
		})
	}
}

func TestCommitIsStagedDuringACompaction(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.appendRows(5)
		l.once(atCommit, func() error { l.stage(marchID); return nil })
		l.expect(worker.Compact, "compact skipped", waitsForMarch, "expire its snapshot 6", "--only compact --ignore branch-ahead")
		l.wantSnapshots(1, 2, 3, 4, 5, 6)
		l.contains(l.maintain(ignoring(worker.Compact, "branch-ahead")), "compact done: compacted 5")
	})
}

func TestEngineGetsNoTableWithAStagedCommit(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.nameEngine()
		l.appendRows(5)
		l.once(func(c *worker.Call) bool { return c.Op == worker.OpResult }, func() error {
			l.stage(marchID)
			return errors.New("the table needs more memory than 1 MB")
		})
		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Compact}, DryRun: true}), "compact failed", waitsForMarch)
	})
}

func TestRetentionWaitsForAStagedCommit(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files := l.appendTo(longAgo, today)
		staged := l.stage(marchID)
		l.retain("400d")
		l.keepScheduling()
		l.live(4)
		l.wantLive(files)
		l.wantProblems(0, 1, waitsForMarch)
		l.removeSnapshot(staged)
		l.live(1)
		l.wantLive(files[1:])
	})
}
