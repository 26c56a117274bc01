package maintenance_test

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

// twoOldSnapshots commits two snapshots, and then advances the time until the first snapshot is old enough to expire.
func (l *lake) twoOldSnapshots() (old, current snapshot) {
	old, current = l.overwrite(""), l.overwrite("")
	l.pass(6 * day)
	return old, current
}

func TestExpiredFilesWaitForHistoryAndBackups(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.oldestBackup.Store(l.log.NowMs())
		first := l.overwrite("")
		second := l.overwrite("")
		l.commit("t", fmt.Sprintf(`[{"action":"set-partition-statistics","partition-statistics":{"snapshot-id":1,"statistics-path":%q,"file-size-in-bytes":1}}]`, l.write(l.location+"/metadata/1.stats", nil)))
		current := l.overwrite("", first.data)
		l.pass(6 * day)
		all := l.files()
		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire}, DryRun: true}), "would expire 2 snapshots", "would wait until")
		l.wantFiles(all)

		l.expect(worker.Expire, "expire done: expired 2 snapshots; unused files wait until")
		l.wantSnapshots(current.id)
		kept := slices.Concat(first.files(), second.files(), current.files(), []string{l.location + "/metadata/1.stats"})
		l.pass(7*day - time.Hour)
		l.maintain(only(worker.Expire, worker.Orphans))
		l.wantData(kept)
		l.pass(8 * day)
		l.contains(l.maintain(only(worker.Expire, worker.Orphans)), "while backups need them")
		l.wantData(kept)

		l.oldestBackup.Store(l.log.NowMs())
		l.expect(worker.Expire, "deleted 6 files")
		l.wantData(current.files(), []string{first.data})
	})
}

// Two snapshots share a file, and expire at different times. The file must stay until the delete delay of the later expiry is over, because a
// restore to a time between the two expiries needs the file.
func TestLaterExpiryHoldsSharedFiles(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		first := l.overwrite("")
		second := l.overwrite("", first.data)
		l.pass(6 * day)
		l.expect(worker.Expire, "expired 1 snapshot")
		current := l.overwrite("")
		l.pass(8 * day)
		l.expect(worker.Expire, "expired 1 snapshot", "deleted 2 files")
		l.wantData(second.files(), current.files(), []string{first.data})
		l.pass(8 * day)
		l.expect(worker.Expire, "deleted 4 files")
		l.wantData(current.files())
	})
}

func TestRetention(t *testing.T) {
	t.Parallel()
	ref := func(name, kind string, id int, more string) string {
		return fmt.Sprintf(`[{"action":"set-snapshot-ref","ref-name":%q,"type":%q,"snapshot-id":%d%s}]`, name, kind, id, more)
	}
	const appended, replaced = `,"operation":"append"`, `,"operation":"replace"`
	const converted = `,"operation":"overwrite","floeberg.maintenance":"deletes"`
	const removeMain = `[{"action":"remove-snapshot-ref","ref-name":"main"}]`
	compacted := map[int]string{1: appended, 2: replaced, 3: appended, 4: replaced, 5: replaced}
	for name, tc := range map[string]struct {
		summaries map[int]string
		// change runs after five snapshots have become old enough to expire.
		change  func(*lake)
		want    []int64
		stalled bool
	}{
		"default":         {change: func(*lake) {}, want: []int64{5}},
		"least":           {change: func(l *lake) { l.set("history.expire.min-snapshots-to-keep", "3") }, want: []int64{3, 4, 5}},
		"age":             {change: func(l *lake) { l.set("history.expire.max-snapshot-age-ms", "9223372036854775807") }, want: []int64{1, 2, 3, 4, 5}},
		"tag":             {change: func(l *lake) { l.commit("t", ref("v", "tag", 2, "")) }, want: []int64{2, 5}},
		"old tag":         {change: func(l *lake) { l.commit("t", ref("v", "tag", 2, `,"max-ref-age-ms":1000`)) }, want: []int64{5}},
		"branch":          {change: func(l *lake) { l.commit("t", ref("b", "branch", 3, `,"min-snapshots-to-keep":2`)) }, want: []int64{2, 3, 5}},
		"main never ends": {change: func(l *lake) { l.set("history.expire.max-ref-age-ms", "1") }, want: []int64{5}},
		"branch ahead": {want: []int64{2, 3, 4, 5}, change: func(l *lake) {
			l.commit("t", ref("b", "branch", 5, ""))
			l.commit("t", ref("main", "branch", 2, ""))
			l.expect(worker.Expire, "kept 2 older snapshots so that main can be fast-forwarded")
		}},
		"branch ahead with its own retention": {want: []int64{2, 5}, change: func(l *lake) {
			l.commit("t", ref("b", "branch", 5, `,"max-snapshot-age-ms":1000`))
			l.commit("t", ref("main", "branch", 2, ""))
		}},
		"tag meanwhile": {want: []int64{1, 5}, change: func(l *lake) {
			l.once(func(c *worker.Call) bool { return c.Op == worker.OpExpire }, func() error { l.commit("t", ref("v", "tag", 1, "")); return nil })
		}},
		"wrong summary":       {summaries: map[int]string{5: `,"total-delete-files":"1"`}, change: func(*lake) {}, want: []int64{5}},
		"just replaced":       {change: func(l *lake) { l.overwrite("") }, want: []int64{5, 6}},
		"just rolled back":    {change: func(l *lake) { l.commit("t", ref("main", "branch", 2, "")) }, want: []int64{2, 5}},
		"just emptied":        {change: func(l *lake) { l.commit("t", removeMain) }, want: []int64{5}},
		"stream just emptied": {summaries: map[int]string{4: `,"flink.job-id":"a"`}, change: func(l *lake) { l.commit("t", removeMain) }, want: []int64{4, 5}},
		"emptied long ago":    {change: func(l *lake) { l.commit("t", removeMain); l.pass(6 * day) }},
		"last writer's key":   {summaries: map[int]string{2: `,"at":"1"`, 3: `,"at":"2"`, 4: replaced, 5: replaced}, change: func(*lake) {}, want: []int64{3, 4, 5}},
		"earlier writer's key": {summaries: map[int]string{1: `,"at":"1"`, 2: `,"at":"2"`}, want: []int64{2, 5}, change: func(l *lake) {
			l.expect(worker.Expire, "expired 3 snapshots", "kept 1 older snapshot", "add at to the table property floeberg.maintenance.ignore-summary-keys")
		}},
		"one remark": {summaries: map[int]string{2: `,"git-commit":"1"`}, change: func(*lake) {}, want: []int64{2, 5}},
		"position":   {stalled: true, summaries: map[int]string{2: `,"sink.Frontier":"1"`, 3: `,"sink.Frontier":"2"`}, change: func(*lake) {}, want: []int64{3, 4, 5}},
		"writers are gone": {summaries: map[int]string{2: `,"flink.job-id":"a","flink.operator-id":"b"`, 3: `,"sink.offset":"2"`}, want: []int64{5}, change: func(l *lake) {
			l.expect(worker.Expire, "kept 3 older snapshots", "add flink.job-id,sink.offset to")
			l.set("floeberg.maintenance.ignore-summary-keys", "flink.job-id, sink.")
		}},
		"engines' remarks": {
			summaries: map[int]string{2: `,"trino_query_id":"a","trino_user":"b","spark.merge-into.num-target-rows-copied":"0"`, 3: `,"spark.app.id":"a","app-id":"a","engine-name":"spark","partitions.batch=1":""`},
			change:    func(*lake) {}, want: []int64{5},
		},
		"Flink":               {stalled: true, summaries: map[int]string{2: `,"flink.job-id":"a"`, 3: `,"flink.job-id":"b"`}, change: func(*lake) {}, want: []int64{3, 4, 5}},
		"reader waits":        {summaries: compacted, change: func(*lake) {}, want: []int64{3, 4, 5}},
		"deletes converted":   {summaries: map[int]string{3: appended, 4: converted, 5: replaced}, change: func(*lake) {}, want: []int64{3, 4, 5}},
		"key, then converted": {summaries: map[int]string{3: `,"at":"1"`, 4: converted, 5: converted}, change: func(*lake) {}, want: []int64{3, 4, 5}},
		"client's overwrite":  {summaries: map[int]string{3: appended, 4: converted + `,"added-data-files":"1"`}, change: func(*lake) {}, want: []int64{5}},
		"reader may pause":    {summaries: compacted, change: func(l *lake) { l.overwrite(appended) }, want: []int64{3, 4, 5, 6}},
		"reader has moved on": {summaries: compacted, change: func(l *lake) { l.overwrite(appended); l.pass(6 * day) }, want: []int64{6}},
		"no readers":          {summaries: compacted, change: func(l *lake) { l.set("history.expire.min-snapshots-to-keep", "1") }, want: []int64{5}},

		"minimum of release 0.4": {summaries: compacted, change: func(l *lake) { l.storeOnNamespace("history.expire.min-snapshots-to-keep", "2") }, want: []int64{3, 4, 5}},

		"Spark": {
			stalled:   true,
			summaries: map[int]string{2: `,"spark.sql.streaming.queryId":"a"`, 3: `,"spark.sql.streaming.queryId":"a"`}, change: func(*lake) {}, want: []int64{3, 4, 5},
		},
		"older Kafka Connect": {summaries: map[int]string{4: `,"kafka.connect.control.offsets.a.g":"{}"`}, change: func(*lake) {}, want: []int64{4, 5}},
		"Kafka Connect": {
			stalled:   true,
			summaries: map[int]string{2: `,"kafka.connect.offsets.a.g":"{}"`, 4: `,"kafka.connect.offsets.b.g":"{}"`}, change: func(*lake) {}, want: []int64{2, 3, 4, 5},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.withoutDelay()
				var made []snapshot
				for id := 1; id <= 5; id++ {
					made = append(made, l.overwrite(tc.summaries[id]))
				}
				l.pass(6 * day)
				earlier := l.files()
				tc.change(l)
				kept := slices.DeleteFunc(l.files(), func(location string) bool { return slices.Contains(earlier, location) })
				l.expect(worker.Expire, map[bool]string{false: "expire done", true: "expire partial"}[tc.stalled])
				l.wantSnapshots(tc.want...)
				for _, s := range made {
					if slices.Contains(tc.want, s.id) {
						kept = append(kept, s.files()...)
					}
				}
				l.wantData(kept)
			})
		})
	}
}

func TestOldMetadataFilesAreDeleted(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.set("write.metadata.previous-versions-max", "2")
		s := l.overwrite("")
		for i := range 5 {
			l.set("n", fmt.Sprint(i))
		}
		all := l.files()
		l.expect(worker.Expire, "expired 0 snapshots", "wait until")
		l.wantFiles(all)
		l.pass(8 * day)
		l.expect(worker.Expire, "deleted 5 files")
		now, meta := l.load()
		if len(meta.MetadataLog()) != 2 {
			t.Fatalf("the log is %v", meta.MetadataLog())
		}
		l.wantFiles(append(s.files(), now.MetadataLocation, meta.MetadataLog()[0].MetadataFile, meta.MetadataLog()[1].MetadataFile))
	})
}

func TestCommitBringsFileBackBeforeItsDeletion(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		old, second := l.twoOldSnapshots()
		var third snapshot
		l.once(atStep("deleting files"), func() error { third = l.overwrite("", old.data); return nil })
		l.expect(worker.Expire, "deleted 2 files")
		l.wantData(second.files(), third.files(), []string{old.data})
	})
}

func TestFilesOutsideOfTheTableStay(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		beside := l.write(l.location+"_2/data/f.parquet", nil)
		l.overwrite("", beside)
		current := l.overwrite("")
		l.pass(6 * day)
		for range 2 {
			l.maintain(only(worker.Expire, worker.Orphans))
		}
		l.wantData(current.files(), []string{beside})
	})
}

// The test kills the worker before its first call, then before its second call, and so on. Each time, the next run must complete the work.
func TestKilledWorkerLosesNothing(t *testing.T) {
	t.Parallel()
	for calls, killed := 0, true; killed && !t.Failed(); calls++ {
		inLake(t, func(_ *testing.T, l *lake) {
			l.withoutDelay()
			_, current := l.twoOldSnapshots()
			left := calls
			l.once(func(*worker.Call) bool { left--; return left < 0 }, func() error { return errors.New("killed") })
			killed = strings.Contains(l.maintain(only(worker.Expire)), "expire failed: the worker ended early: killed")
			l.before.Store(nil)
			l.expect(worker.Expire, "expire done")
			l.wantData(current.files())
		})
	}
}

func TestKilledNodeIsReplaced(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		_, current := l.twoOldSnapshots()
		l.once(atStep("deleting files, 1 of"), func() error {
			l.node.dead.Store(true)
			l.start(&node{name: "b", work: l.work})
			return nil
		})
		l.expect(worker.Expire, "expire done", "expired 0 snapshots", "deleted")
		l.wantData(current.files())
	})
}

func TestNextAttemptKeepsTheJobsThatAreDone(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		orphan := l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
		l.twoOldSnapshots()
		l.expect(worker.Orphans, "found 1 orphan file")
		l.once(atStep("orphans: reading"), func() error { l.pass(0); return nil }) // Set the mtime of the expiry's metadata file to virtual time.
		var failed atomic.Bool
		l.node.deleting = func(_ *node, locations []string) error {
			if locations[0] == orphan && !failed.Swap(true) {
				return cluster.ErrUnavailable
			}
			return nil
		}
		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire, worker.Orphans}}), "expired 1 snapshot", "orphans done: deleted 1 file")
	})
}

func TestPurgeDeletesWaitingFiles(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.twoOldSnapshots()
		l.expect(worker.Expire, "wait until")
		l.drop("t")
		l.awaitDone()
		l.wantFiles(nil)
		l.wantNoRecords(t)
	})
}

// The last commit has marked the table for maintenance. That mark must not put the dropped table back on the schedule,
// because the scheduler would then delete records that a slow purge still needs.
func TestPurgeTakesTheTableOutOfTheSchedule(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.twoOldSnapshots()
		l.expect(worker.Expire, "wait until")
		l.set("floeberg.maintenance", "expire")
		var denied atomic.Bool
		denied.Store(true)
		l.node.deleting = func(*node, []string) error {
			if denied.Load() {
				return errors.New("the store is down")
			}
			return nil
		}
		l.drop("t")
		l.keepScheduling()
		l.live(1)
		denied.Store(false)
		l.live(1)
		l.wantFiles(nil)
	})
}

func TestPauseEndsARun(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		old, current := l.twoOldSnapshots()
		l.once(func(c *worker.Call) bool { return c.Op == worker.OpDelete }, func() error { l.configure(maintenance.SettingsChange{Paused: new(true)}); return nil })
		l.expect(worker.Expire, "expire skipped", "paused")
		l.wantData(old.files(), current.files())
		if _, err := l.schedule.Start(t.Context(), ledger.Change{}, "", maintenance.Request{Identifier: ident("t")}); ledger.KindOf(err) != ledger.KindUnprocessable {
			t.Errorf("a run during the pause: %v", err)
		}
		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire}, DryRun: true}), "would delete 3 files")
		l.configure(maintenance.SettingsChange{Paused: new(false)})
		l.expect(worker.Expire, "deleted 3 files")
	})
}

func TestSkippedPartsKeepSnapshotsAndFiles(t *testing.T) {
	t.Parallel()
	// continued writes the metadata file that another catalog would write next.
	continued := func(l *lake, uuid string) {
		now, meta := l.load()
		doc := string(meta.Document())
		log := fmt.Sprintf(`"metadata-log":[{"timestamp-ms":%d,"metadata-file":%q}],"old-log":[`, meta.LastUpdatedMs(), now.MetadataLocation)
		doc = strings.Replace(doc, `"metadata-log":[`, log, 1)
		if uuid != "" {
			doc = strings.Replace(doc, meta.UUID(), uuid, 1)
		}
		l.write(l.location+"/metadata/00003-other.metadata.json", []byte(doc))
	}
	for name, tc := range map[string]struct {
		harm   func(l *lake, current snapshot)
		reason string
	}{
		"shared files":     {func(l *lake, _ snapshot) { l.set("gc.enabled", "false") }, "gc.enabled"},
		"encryption":       {func(l *lake, _ snapshot) { l.set("encryption.key-id", "k") }, "encrypted"},
		"missing manifest": {func(l *lake, s snapshot) { l.check(os.Remove(path(s.manifest))) }, "is missing"},
		"damaged list":     {func(l *lake, s snapshot) { l.write(s.list, []byte("Obj")) }, "can't be read"},
		"cut manifest":     {func(l *lake, s snapshot) { l.write(s.manifest, manifesttest.Manifest(s.id, nil)) }, "has 0 files, but its manifest list counts 1"},
		"cut list":         {func(l *lake, s snapshot) { l.write(s.list, manifesttest.List(s.id, nil)) }, "has 0 data files, but its snapshot counts 1"},
		"other scheme":     {func(l *lake, _ snapshot) { l.intact("hdfs:/p/f.parquet") }, "can't be compared"},
		"no scheme":        {func(l *lake, s snapshot) { l.intact(path(s.data)) }, "can't be compared"},
		"other table":      {func(l *lake, _ snapshot) { continued(l, "11111111-1111-1111-1111-111111111111") }, "another table has files"},
		"other catalog":    {func(l *lake, _ snapshot) { continued(l, "") }, "another catalog may have changed"},
		"registered": {func(l *lake, _ snapshot) {
			last, err := l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("t"))
			l.check(err)
			_, err = l.cat.RegisterTable(l.t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation})
			l.check(err)
		}, "--adopt"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.withoutDelay()
				l.overwrite("")
				tc.harm(l, l.intact())
				l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
				l.pass(6 * day)
				all := l.files()
				for range 2 {
					l.expect(worker.Expire, "expire skipped", tc.reason)
					l.expect(worker.Orphans, "orphans skipped", tc.reason)
				}
				l.wantFiles(all)
				if s := l.status(); s.SkippedCount != 1 || !strings.Contains(s.Skipped[0].Results[0].Message, tc.reason) {
					t.Errorf("the status is %+v", s)
				}
				if name == "registered" {
					l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire}, DryRun: true}), "would expire 1 snapshot", "a real run needs --adopt")
				}
				if name == "cut list" { // A compaction would write new totals, and so hide the damage.
					l.expect(worker.Compact, "compact skipped", tc.reason)
				}
				if name == "registered" || name == "other catalog" || name == "cut list" {
					l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire}, Adopt: true, Force: true}), "expired 1 snapshot")
				}
				if name == "other table" {
					l.contains(l.maintain(ignoring(worker.Expire, "other-table")), "expired 1 snapshot")
				}
				if s := l.status(); name == "registered" && s.SkippedCount != 0 {
					t.Errorf("the status still asks to adopt the table: %+v", s)
				}
			})
		})
	}
}

func TestDamagedExpiredFileNamesItsFix(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		old, current := l.twoOldSnapshots()
		l.write(old.manifest, []byte("Obj"))
		l.check(os.Truncate(path(current.data), 1000)) // match the file size that the manifest records
		l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Expire}, DryRun: true}), "would delete the files that only they need at once")
		l.expect(worker.Expire, "expire skipped", old.manifest+" can't be read", "only expired snapshots need it, so you can delete it")
		l.check(os.Remove(path(old.manifest)))
		l.expect(worker.Expire, "expire done")
		l.wantData(current.files(), []string{old.data})
	})
}

func TestInvalidRetentionIsNoDefault(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.storeOnTable("history.expire.max-snapshot-age-ms", "30d")
		l.twoOldSnapshots()
		l.expect(worker.Expire, "expire skipped", "history.expire.max-snapshot-age-ms", "30d")
		l.wantSnapshots(1, 2)
	})
}
