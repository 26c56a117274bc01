package maintenance_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/permit"
)

// Retention removes a partition only once its whole time range has expired. Each case writes files without column
// bounds to the last partition of 1999 and the first one of 2000.
func TestRetentionWaitsForTheEndOfAPartition(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		typ, transform string
		next           int64
		hours          time.Duration
	}{
		{"timestamptz", "year", 30, 48},
		{"timestamptz", "month", 360, 48},
		{"timestamptz", "day", today, 48},
		{"timestamptz", "hour", today * 24, 48},
		{"timestamptz", "identity", today * microsPerDay, 48},
		{"timestamp", "day", today, 60},
		{"date", "month", 360, 60},
		{"date", "identity", today, 60},
	} {
		t.Run(c.transform+" of "+c.typ, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.commit("t", timeColumns(c.typ, "at"))
				l.partitionBy(c.transform, 3)
				files := l.appendTo(c.next-1, c.next)
				l.retain("2d")
				l.pass(c.hours*time.Hour - 5*time.Minute)
				l.expect(worker.Retain, "no partition ends before 1999-12-31")
				l.wantLive(files)
				l.pass(5 * time.Minute)
				l.expect(worker.Retain, "removed 1 partition before 2000-01-01, with 1 of 2 rows")
				l.wantLive(files[1:])
			})
		})
	}
}

func TestRetentionKeepsFilesWithoutProof(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		unpartitioned, suspicious := l.dataFiles(1), l.filesIn(longAgo, longAgo, longAgo, 360)
		l.add(unpartitioned...)
		suspicious[0].Bounds[1] = []manifest.Pair[string]{{ID: 3, Value: binaryLong(today * microsPerDay)}}
		suspicious[1].Counts[manifest.NullCount] = []manifest.Pair[int64]{{ID: 3, Value: 1}}
		suspicious[2].Partition[0] = manifest.PartitionValue{}
		l.appendFiles(append(l.filesIn(today-11), suspicious...))
		l.retain("10d")
		l.partitionBy("month", 3)
		months := l.appendTo(358, 359)
		l.partitionBy("bucket[4]", 3)
		bucket := l.appendTo(1)
		l.partitionBy("void", 3)
		void := l.appendTo(longAgo)
		l.partitionBy("day", 4)
		otherColumn := l.appendTo(longAgo)
		l.commit("t", timeColumns("timestamptz", "renamed", "born"))

		l.expect(worker.Retain, "removed 2 partitions")
		if !slices.IsSortedFunc(l.manifests(), func(a, b manifest.Listed) int { return a.SpecID - b.SpecID }) {
			l.t.Error("the specs have changed their order in the manifest list")
		}
		l.wantLive(unpartitioned, suspicious, months[1:], bucket, void, otherColumn)
		l.contains(l.retention().LastRun, "4 files not partitioned", "3 files whose partition value", "1 file with a null")
		l.contains(l.retention().Rule.Column.Path, "renamed")
	})
}

func TestRetentionThatCannotWorkIsRefused(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		for _, age := range []string{"30m", "400", "0d", "-1d", "1.5d", "1d12h", "", "d", "36501d", "99999999999999999999d"} {
			l.wantRefused(l.request(ruleUpdates(age, "at")), ledger.KindInvalid, "such as 400d")
		}
		for _, column := range []string{"born", "id", "p1", "missing", ""} {
			l.wantRefused(l.request(ruleUpdates("1d", column)), ledger.KindInvalid, "Possible columns: at")
		}
		l.retain("1d")
		l.wantRefused(l.request(`[{"action":"remove-properties","removals":["floeberg.retain-by"]}]`), ledger.KindInvalid, "it is not set")
		l.wantRefused(l.request(timeColumns("timestamptz", "earlier", "at")), ledger.KindInvalid, "would name another column")
		l.partitionBy("bucket[4]", 3)
		l.wantRefused(l.request(ruleUpdates("2d", "at")), ledger.KindInvalid, "Possible columns: none")
	})
}

func TestRetentionWithoutItsColumnRaisesAnAlert(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files := l.appendTo(longAgo, today)
		l.retain("1d")
		l.partitionBy("day", 4)
		l.commit("t", timeColumns("timestamptz", "", "born"))
		l.keepScheduling()
		l.live(4)
		l.wantLive(files)
		l.wantProblems(0, 1, "floeberg.retain-by")
		l.contains(l.retention().Problem, "floeberg.retain-by")
	})
}

func TestRemovalOfMostRowsNeedsAConfirmation(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files := l.appendTo(longAgo, longAgo+1, longAgo+2, longAgo+3, today-3, today-3, today-1)
		l.retain("3d")
		l.contains(l.maintain(maintenance.Request{Force: true}), "retain skipped", "4 of 7 rows", "--ignore expired-rows")
		l.wantProblems(0, 1, "row-retention-blocked", "--ignore expired-rows")
		l.contains(l.maintain(maintenance.Request{DryRun: true, Ignore: []string{"expired-rows"}}), "retain done: would remove 4 partitions")
		l.wantLive(files)
		before := l.pointInTime()
		l.confirmRemoval()
		l.wantLive(files[4:])
		l.wantProblems(0, 0)

		// A confirmation of a retention rule stays valid on later days. It does not cover rows that an undo restores, or
		// a changed rule.
		l.check(l.undo(before))
		l.expect(worker.Retain, "retain skipped")
		l.confirmRemoval()
		l.pass(day)
		l.expect(worker.Retain, "retain done", "2 of 3 rows")
		l.retain("1d")
		l.expect(worker.Retain, "retain skipped")
		l.wantLive(files[6:])
	})
}

func TestScheduleRemovesRowsOnceADay(t *testing.T) {
	t.Parallel()
	inEvents(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		passHours := func(n int) {
			for range n {
				settle()
				l.pass(time.Hour)
			}
			settle()
		}
		files := l.appendTo(today-6, today-5, today-4, today, today)
		l.setOnNamespace("floeberg.maintenance", "off")
		l.configure(maintenance.SettingsChange{Paused: new(true)})
		l.retain("5d")
		passHours(2)
		l.wantLive(files)
		l.contains(l.retention().Problem, "paused")
		l.configure(maintenance.SettingsChange{Paused: new(false)})
		passHours(2)
		l.wantLive(files[1:])

		late := l.appendTo(longAgo)
		passHours(18)
		l.wantLive(files[1:], late)
		passHours(2)
		l.wantLive(files[2:])
		passHours(24)
		if l.wantLive(files[3:]); l.runs.Load() != 3 {
			t.Errorf("%d workers have run in three days", l.runs.Load())
		}
		l.confirmRemoval()
		l.live(5)
		l.wantLive()
	})
}

func TestScheduledRetentionLetsABranchBePublished(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files := l.appendTo(longAgo, today)
		l.setRef("audit", "branch", 1)
		l.retain("400d")
		l.keepScheduling()
		l.live(4)
		l.wantLive(files)
		l.wantProblems(0, 1, "fast-forward", "audit")
		l.commit("t", `[{"action":"remove-snapshot-ref","ref-name":"audit"}]`)
		l.live(1)
		l.wantLive(files[1:])
	})
}

func TestRetentionFromAMetadataFileNeedsAConfirmation(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		l.retain("1d")
		l.confirmRemoval()
		files := l.appendTo(longAgo, today, today)
		l.reregister(false)
		l.contains(l.maintain(maintenance.Request{Adopt: true}), "retain skipped", "the rule may be outdated")
		l.wantLive(files)
		l.confirmRemoval()
		l.wantLive(files[1:])
	})
}

func TestWrongClocksRemoveNoYoungerRow(t *testing.T) {
	t.Parallel()
	const wrong = 100 * day
	startAhead := func(l *lake, by time.Duration) {
		_, err := l.log.Propose(l.t.Context(), &command.Transaction{SetTime: &command.SetTime{OffsetMs: by.Milliseconds(), AfterStart: true}})
		l.check(err)
	}
	for name, misset := range map[string]func(*lake){
		"clocks are ahead":            func(l *lake) { l.log.ClocksAhead.Store(wrong.Milliseconds()) },
		"the time has leaped":         func(l *lake) { l.log.Leap(l.t, wrong) },
		"after a start":               func(l *lake) { startAhead(l, wrong) },
		"a small error after a start": func(l *lake) { startAhead(l, 3*day) },
		"the leap is forgotten":       func(l *lake) { l.pass(wrong) },
		"the time stays ahead of corrected clocks": func(l *lake) {
			l.pass(6 * day)
			l.log.ClocksAhead.Store(-6 * day.Milliseconds())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inEvents(t, func(_ *testing.T, l *lake) {
				files := l.appendTo(today-401, today-397, today, today)
				l.retain("400d")
				l.expect(worker.Retain, "removed 1 partition")
				misset(l)
				l.keepScheduling()
				l.live(3)
				l.maintain(only(worker.Retain))
				l.wantLive(files[1:])
			})
		})
	}
}

func atRemoval(c *worker.Call) bool { return c.Op == worker.OpCommit }

func TestRuleThatChangesDuringARunRemovesNothing(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files := l.appendTo(today-5, today)
		for _, age := range []string{"10d", "off"} {
			l.retain("1d")
			l.once(atRemoval, func() error { l.retain(age); return nil })
			l.expect(worker.Retain, "retain skipped")
			l.wantLive(files)
		}
	})
}

func TestRetentionConflictsOnlyWithUpdates(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files, added := l.appendTo(longAgo, today), l.filesIn(longAgo, today, today)
		l.retain("1d")
		var missesRemoval, missesBoth, update catalog.CommitTable
		l.once(atRemoval, func() error {
			missesBoth = l.request(l.prepareAdd("append", 1, added[2]))
			l.appendFiles(added[:1])
			missesRemoval = l.request(l.prepareAdd("append", 1, added[1]))
			deletes := l.filesIn(longAgo)[0]
			deletes.Content, deletes.ReferencedFile = 1, files[0].Path
			update = l.request(l.prepareAdd("overwrite", 1, deletes))
			return nil
		})
		l.expect(worker.Retain, "with 1 of 2 rows")
		l.wantRefused(update, ledger.KindCommitFailed)
		l.send(missesRemoval)
		missesBoth.Rebase = catalog.RebaseAlways
		l.send(missesBoth)
		l.wantLive(files[1:], added)
	})
}

func TestRetentionIsNoPeriodicJob(t *testing.T) {
	t.Parallel()
	inEvents(t, func(t *testing.T, l *lake) {
		l.appendTo(longAgo, today, today, today, today, today)
		l.retain("1d")
		l.nameEngine() // The engine's worker must be given only the compaction.
		l.set("floeberg.maintenance", "compact,expire")
		l.keepScheduling()
		l.wantRunsAfter(time.Hour, 3)
		if ids, files := l.newIDs(); len(ids) != 5 || files != 1 {
			t.Errorf("%d files, with the compacted rows %v", files, ids)
		}
	})
}

func TestRetentionRemovesOnlyUnusedDeleteFiles(t *testing.T) {
	t.Parallel()
	inEvents(t, func(_ *testing.T, l *lake) {
		files, deletes := l.appendTo(longAgo, today), append(l.filesIn(longAgo, today), l.dataFiles(7)...)
		for _, d := range deletes {
			d.Content, d.EqualityIDs = 2, []int64{1}
			l.add(d)
		}
		l.retain("1d")
		l.expect(worker.Retain, "removed 1 partition")
		l.wantLive(files[1:], deletes[1:])
	})
}

func TestUndoBringsExpiredRowsBack(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ then, today, want string }{
		{"5d", "5d", "5d"}, {"off", "5d", "off"}, {"9d", "5d", "9d"}, {"5d", "9d", "9d"}, {"5d", "off", "off"},
	} {
		t.Run(c.then+" then, "+c.today+" today", func(t *testing.T) {
			t.Parallel()
			inEvents(t, func(t *testing.T, l *lake) {
				files := l.appendTo(longAgo, today)
				l.retain(c.then)
				before := l.pointInTime()
				l.retain("5d")
				l.keepScheduling()
				l.wantRunsAfter(time.Hour, 1)
				l.wantLive(files[1:])
				changes, _, err := l.cat.History.Changes(t.Context(), ledger.Read{}, "", catalog.ListChanges{Size: 1, Permissions: seesAll{permit.Writer{}}})
				if l.check(err); changes[0].Maintenance || len(changes[0].RowsChanged) != 1 {
					t.Errorf("the removal must count as a change of rows: %+v", changes[0])
				}
				l.retain(c.today)

				plan := l.planUndo(before)
				l.check(l.carryOut(plan))
				l.wantLive(files)
				_, table := l.load()
				warns := strings.Contains(strings.Join(plan.Steps[0].Warnings, "\n"), "will remove rows")
				if got, _ := table.Property(iceberg.PropRetainRows); got != c.want || warns != (got != "off") {
					t.Errorf("the rule is %s, with the warnings %q", got, plan.Steps[0].Warnings)
				}
			})
		})
	}
}

func TestErasureCoversExpiredRowsUnlessABranchHasThem(t *testing.T) {
	t.Parallel()
	inEvents(t, func(t *testing.T, l *lake) {
		files := l.appendTo(longAgo, today)
		l.setRef("audit", "branch", 1)
		l.setDeadline("30d")
		l.retain("400d")
		l.expect(worker.Retain, "removed 1 partition", `the branch "audit" keeps the rows`)
		if l.erasedAfter(30, l.compactAndExpire, []string{files[0].Path}) || l.head("audit") != 1 || !l.exists(files[0].Path) {
			t.Fatal("the branch has lost its rows")
		}
		l.contains(l.erasure().BlockedBy, "audit")
		l.commit("t", `[{"action":"remove-snapshot-ref","ref-name":"audit"}]`)
		if !l.erasedAfter(30, l.compactAndExpire, []string{files[0].Path}) {
			t.Errorf("nothing is erased: %+v", l.erasure())
		}
		l.wantLive(files[1:])
	})
}
