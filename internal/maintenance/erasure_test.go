package maintenance_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func parquetOf[Row any](l *lake, rows ...Row) *manifest.Record {
	var body bytes.Buffer
	l.check(parquet.Write(&body, rows))
	r := manifest.NewRecord()
	r.Path, r.Format = l.write(l.location+"/data/"+uuid.NewString()+".parquet", body.Bytes()), "PARQUET"
	r.Records, r.Size = int64(len(rows)), int64(body.Len())
	return r
}

// deleteOneRow commits a file with five rows, and then a delete that no ordinary compaction applies. It returns both files.
func (l *lake) deleteOneRow(byEquality bool) []string {
	type position struct {
		Path string `parquet:"file_path,id(2147483546)"`
		Pos  int64  `parquet:"pos,id(2147483545)"`
	}
	var rows []idRow
	for id := range int64(5) {
		rows = append(rows, idRow{&id})
	}
	data := parquetOf(l, rows...)
	l.add(data)
	var deletes *manifest.Record
	if byEquality {
		deletes = parquetOf(l, rows[4])
		deletes.Content, deletes.EqualityIDs = 2, []int64{1}
	} else {
		deletes = parquetOf(l, position{data.Path, 4})
		deletes.Content = 1
	}
	l.add(deletes)
	return []string{data.Path, deletes.Path}
}

// dropFilledColumn appends a file, drops one of its columns, and returns the file.
func (l *lake) dropFilledColumn() []string {
	type row struct {
		ID    int64 `parquet:"id,id(1)"`
		Added int64 `parquet:"added,id(3)"`
	}
	l.addColumn("long")
	data := parquetOf(l, row{0, 9}, row{1, 9}, row{2, 9}, row{3, 9})
	l.add(data)
	l.commit("t", `[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"id","required":true,"type":"long"}]}},{"action":"set-current-schema","schema-id":-1}]`)
	return []string{data.Path}
}

// setDeadline gives t an erasure deadline, and the maintenance that the deadline needs.
func (l *lake) setDeadline(within string) {
	l.t.Helper()
	l.set(catalog.PropMaintenance, "all")
	l.set(inherit.EraseWithin, within)
}

func (l *lake) erasure() *maintenance.Erasure {
	l.t.Helper()
	e, err := l.schedule.Erasure(l.t.Context(), ledger.Read{}, "", ident("t"))
	l.check(err)
	return e
}

func TestErasureNamesTheDeletesThatARestoreTakesBack(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		properties := map[string]string{inherit.EraseWithin: "30d", catalog.PropMaintenance: "all"}
		l.create("restored", properties)
		l.rename("t", "other")
		l.rename("restored", "t")
		restore := &state.Restore{Status: state.RestoreStatus_RESTORE_STATUS_DONE, TimeMs: l.log.NowMs()}
		l.pass(time.Hour)
		restore.StartedMs = l.log.NowMs()
		l.try(l.schedule.Ledger.Transact(t.Context(), ledger.Change{}.On(state.RestoreKey()), func(_ context.Context, p *ledger.Plan) error {
			return p.Put(state.RestoreKey(), restore)
		}))
		if lost := (rowDelete{at: state.Time(restore.TimeMs).Add(time.Minute)}); !lost.isTakenBack(l.erasure().Caveats) {
			t.Errorf("the caveats are %q", l.erasure().Caveats)
		}
		l.create("newer", properties)
		l.rename("t", "restored")
		l.rename("newer", "t")
		if got := l.erasure().Caveats; got != nil {
			t.Errorf("a newer table has the caveats %q", got)
		}
	})
}

func TestErasureWarnsOfEarlierBuilds(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		l.rename("t", "secret")
		l.try(l.cat.DropTable(t.Context(), ledger.Change{}, "", ident("secret"), false))
		l.create("t", map[string]string{inherit.EraseWithin: "30d", catalog.PropMaintenance: "all"})
		got := strings.Join(l.erasure().Caveats, "; ")
		if l.contains(got, "earlier build", "floeberg reclaim"); strings.Contains(got, "secret") {
			t.Errorf("the caveats are %q", got)
		}
		l.reclaimAll()
		if got := l.erasure().Caveats; got != nil {
			t.Errorf("after the purge, the caveats are %q", got)
		}
	})
}

// traces returns the remains of the given files: each file that still exists, and each manifest that has an entry for one of the files.
func (l *lake) traces(files []string) (found []string) {
	_, t := l.load()
	layout, err := manifest.NewLayout(t, t.PartitionSpecs()[len(t.PartitionSpecs())-1])
	l.check(err)
	for _, f := range l.files() {
		if slices.Contains(files, f) {
			found = append(found, f)
		} else if strings.HasSuffix(f, ".avro") && !strings.Contains(f, "/snap-") {
			for r, err := range layout.StoredRecords(l.read(f)) {
				if l.check(err); slices.Contains(files, r.Path) {
					found = append(found, f)
				}
			}
		}
	}
	return found
}

// erasedAfter runs maintenance for some days. It reports whether all deletes from before the call are then verified as erased. It fails the
// test if the status reports an erasure while the given files, or manifest entries for them, still exist.
func (l *lake) erasedAfter(days int, run func(), files []string) bool {
	l.t.Helper()
	start := state.Time(l.log.NowMs())
	for range days / 2 {
		l.pass(2 * day)
		run()
		if e, traces := l.erasure(), l.traces(files); !e.Through.IsZero() && len(traces) > 0 {
			l.t.Fatalf("erased through %v, but the store has %q", e.Through, traces)
		}
	}
	return l.erasure().Through.After(start)
}

func (l *lake) compactAndExpire() { l.maintain(only(worker.Compact, worker.Expire)) }

func TestErasureOfQuietTable(t *testing.T) {
	t.Parallel()
	for name, remove := range map[string]func(*lake) []string{
		"position": func(l *lake) []string { return l.deleteOneRow(false) },
		"equality": func(l *lake) []string { return l.deleteOneRow(true) },
		"statistics": func(l *lake) []string {
			files, statistics := l.deleteOneRow(false), l.write(l.location+"/metadata/1.stats", []byte("hashes"))
			l.commit("t", fmt.Sprintf(`[{"action":"set-statistics","statistics":{"snapshot-id":2,"statistics-path":%q,"file-size-in-bytes":6,"file-footer-size-in-bytes":1,
				"blob-metadata":[{"type":"apache-datasketches-theta-v1","snapshot-id":1,"sequence-number":1,"fields":[1]}]}}]`, statistics))
			return append(files, statistics)
		},
		"column": (*lake).dropFilledColumn,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLakeWith(t, map[string]string{inherit.EraseWithin: "30d"}, func(t *testing.T, l *lake) {
				files := remove(l)
				l.keepScheduling()
				if !l.erasedAfter(24, settle, files) {
					t.Fatalf("not erased: %+v, %v", l.erasure(), l.status().Recent)
				}
				var ids []int64
				for _, f := range l.files() {
					if strings.HasSuffix(f, ".parquet") {
						rows, err := parquet.ReadFile[idRow](path(f))
						l.check(err)
						for _, r := range rows {
							ids = append(ids, *r.ID)
						}
					}
				}
				if !slices.Equal(ids, []int64{0, 1, 2, 3}) {
					t.Errorf("the store has the rows %v", ids)
				}
			})
		})
	}
}

func TestErasureReportsBlockerUntilItEnds(t *testing.T) {
	t.Parallel()
	for reason, block := range map[string]func(*lake) (end func()){
		`the tag "audit"`: func(l *lake) func() {
			l.setRef("audit", "tag", 1)
			return func() { l.commit("t", `[{"action":"remove-snapshot-ref","ref-name":"audit"}]`) }
		},
		"the orphan file": func(l *lake) func() {
			orphan := l.dataFile(new(int64(4))).Path
			return func() { l.check(os.Remove(path(orphan))) }
		},
		"move it out of the table's directories": func(l *lake) func() {
			export := l.write(l.location+"/data/export.csv", []byte("4"))
			return func() { l.check(os.Remove(path(export))) }
		},
		"while backups need them": func(l *lake) func() {
			l.oldestBackup.Store(l.log.NowMs())
			return func() { l.oldestBackup.Store(0) }
		},
		"gc.enabled": func(l *lake) func() {
			l.set("gc.enabled", "false")
			return func() { l.set("gc.enabled", "true") }
		},
		"history.expire": func(l *lake) func() {
			l.set("history.expire.min-snapshots-to-keep", "10")
			return func() { l.set("history.expire.min-snapshots-to-keep", "1") }
		},
		"not Parquet": func(l *lake) func() {
			r := l.dataFile(new(int64(7)))
			l.deleteFrom(r, "AVRO")
			l.add(r)
			return func() { l.commit("t", `[{"action":"remove-snapshot-ref","ref-name":"main"}]`) }
		},
		"outside of its own directories": func(l *lake) func() {
			r := manifest.NewRecord()
			r.Path, r.Format, r.Records, r.Size = l.location+"_2/a.parquet", "PARQUET", 1, 100
			l.add(r)
			l.setRef("main", "branch", 2)
			return func() { l.maintain(maintenance.Request{Rewrite: true, Ignore: []string{"outside-files"}}) }
		},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			inReviewedLake(t, func(t *testing.T, l *lake) {
				l.setDeadline("20d")
				files := l.deleteOneRow(false)
				end := block(l)
				if l.erasedAfter(24, l.compactAndExpire, files) {
					t.Fatal("erased in spite of the blocker")
				}
				l.contains(l.erasure().BlockedBy, reason)
				l.wantProblems(0, 0, "missed its erasure deadline", reason)
				end()
				if !l.erasedAfter(20, l.compactAndExpire, files) {
					t.Fatalf("not erased: %+v", l.erasure())
				}
				<-time.After(2 * time.Second)
				if _, _, overdue, err := l.schedule.CountProblems(); overdue != 0 || err != nil || l.erasure().BlockedBy != "" {
					t.Errorf("%d overdue, %v, %+v", overdue, err, l.erasure())
				}
			})
		})
	}
}

// The files of a client's failed commit stay for up to 17 days: 3 until they are orphans, 7 until the next search, and 7 of the delete delay.
// TestMonths can't check this, because no setting shortens the first two periods.
func TestErasureOfFailedCommits(t *testing.T) {
	t.Parallel()
	const longestDays = 17
	inLakeWith(t, map[string]string{inherit.EraseWithin: "30d", catalog.PropMaintenance: "all"}, func(t *testing.T, l *lake) {
		// The orphan search infers the store's clock from the metadata files that the run has written. So set the modification time of those files
		// to the virtual time.
		l.before.Store(new(func(c *worker.Call) error {
			if atStep("orphans: listing")(c) {
				l.pass(0)
			}
			return nil
		}))
		l.keepScheduling()
		var orphans []string
		for today := range 33 {
			l.deleteOneRow(false)
			orphans = append(orphans, parquetOf(l, idRow{new(int64(4))}).Path)
			settle()
			l.pass(2 * time.Hour) // Maintenance commits only in the gap after the daily job.
			settle()
			e := l.erasure()
			if e.Overdue {
				t.Fatalf("day %d: the deadline was missed: %+v", today, e)
			}
			if written := today - longestDays; written >= 0 && slices.Contains(l.files(), orphans[written]) {
				t.Fatalf("day %d: the orphan of day %d still exists: %+v", today, written, e)
			}
			l.pass(22 * time.Hour)
		}
		if l.erasure().Through.IsZero() {
			t.Errorf("not erased: %+v", l.erasure())
		}
	})
}

func TestErasureFindsTheOrphansOfAnIdleTable(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{inherit.EraseWithin: "30d", catalog.PropMaintenance: "all"}, func(t *testing.T, l *lake) {
		l.addAs("append", l.dataFiles(1)...)
		l.keepScheduling()
		l.live(12)
		var searches atomic.Int64
		l.before.Store(new(func(c *worker.Call) error {
			if atStep("orphans: listing")(c) {
				searches.Add(1)
			}
			return nil
		}))
		l.live(8)
		l.before.Store(nil)
		if searches.Load() == 0 {
			t.Error("the search for orphan files has ended")
		}
	})
}

func TestErasureBeginsAgainAfterRollback(t *testing.T) {
	t.Parallel()
	for _, clientExpires := range []bool{false, true} {
		inLake(t, func(t *testing.T, l *lake) {
			files := l.deleteOneRow(false)
			l.contains(l.maintain(maintenance.Request{Rewrite: true}), "rewrote 1 data file")
			l.setRef("main", "branch", 2)
			l.add(l.dataFiles(7)...)
			if clientExpires {
				l.commit("t", `[{"action":"remove-snapshots","snapshot-ids":[1,2]}]`)
			}
			run := func() { l.maintain(maintenance.Request{}) }
			l.erasedAfter(20, run, files)
			l.setDeadline("30d")
			if !l.erasedAfter(20, run, files) {
				t.Fatalf("not erased: %+v", l.erasure())
			}
		})
	}
}

func TestErasureBeginsAgainAfterUndoOfExpiry(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		files, before := l.deleteOneRow(false), l.pointInTime()
		l.maintain(maintenance.Request{Rewrite: true})
		l.add(l.dataFiles(7)...)
		l.pass(6 * day)
		l.expect(worker.Expire, "files wait")
		l.check(l.undo(before))
		l.add(l.dataFiles(8)...) // The worker's clock was not advanced, so give it a parent snapshot with the simulated time.
		if l.erasedAfter(20, l.compactAndExpire, files); len(l.traces(files)) == 0 {
			t.Fatal("the undo has not brought the files back")
		}
		l.setDeadline("30d")
		if !l.erasedAfter(20, l.compactAndExpire, files) {
			t.Fatalf("not erased: %+v", l.erasure())
		}
	})
}

func TestErasureRefusesImpossibleDeadline(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{inherit.EraseWithin: "14d"}, func(t *testing.T, l *lake) {
		for reason, properties := range map[string]map[string]string{
			"at least 14d": {inherit.EraseWithin: "13d"},
			"such as 30d":  {inherit.EraseWithin: "soon"},
			"can't be met": {inherit.MaxSnapshotAge: "9223372036854775807"},
		} {
			updates, err := iceberg.OwnUpdates(t.Context(), map[string]any{"action": "set-properties", "updates": properties})
			l.check(err)
			_, err = l.cat.CommitTable(t.Context(), ledger.Change{}, "", catalog.CommitTable{Identifier: ident("t"), Updates: updates})
			l.contains(fmt.Sprint(err), reason)
		}
	})
}

func TestErasureRemembersReleasedDirectory(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{inherit.EraseWithin: "30d"}, func(t *testing.T, l *lake) {
		old := l.root + "/old"
		l.set("write.data.path", old)
		l.overwrite("")
		l.set("write.data.path", l.location+"/data")
		_, err := l.cat.ReleaseFolder(t.Context(), ledger.Change{}, "", ident("t"), old)
		l.check(err)
		l.contains(l.erasure().BlockedBy, old)
		last, _ := l.load()
		l.set("comment", "later")
		for _, overwrite := range []bool{true, false} {
			if !overwrite {
				l.dropPlainly()
			}
			_, err = l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("t"), MetadataLocation: last.MetadataLocation, Overwrite: overwrite})
			l.check(err)
			l.maintain(maintenance.Request{Adopt: true})
			l.contains(l.erasure().BlockedBy, old)
		}
	})
}

func TestErasureWithoutDeadlineExpiresTheLastAppend(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		files := l.dropFilledColumn()
		l.maintain(maintenance.Request{Rewrite: true})
		if l.erasedAfter(20, l.compactAndExpire, files); l.erasure().Through.IsZero() {
			t.Fatalf("not erased: %+v", l.erasure())
		}
	})
}

func TestErasureQualifiesDate(t *testing.T) {
	t.Parallel()
	for caveat, prepare := range map[string]func(*lake){
		"": func(*lake) {},
		"partition values": func(l *lake) {
			l.overwrite(`,"partitions.name=ann":"added-records=1"`)
			l.commit("t", `[{"action":"remove-snapshot-ref","ref-name":"main"},{"action":"remove-snapshots","snapshot-ids":[1]}]`)
			for _, f := range l.files() {
				if !strings.HasSuffix(f, ".json") {
					l.check(os.Remove(path(f)))
				}
			}
		},
		"before it was registered": func(l *lake) {
			l.reregister(false)
			l.maintain(maintenance.Request{Adopt: true})
		},
		"purge delay of 40d": func(l *lake) {
			l.changeWarehouse(func(w *state.Warehouse) { w.PurgeDelayMs = uint64((40 * day).Milliseconds()) })
		},
	} {
		inLakeWith(t, map[string]string{inherit.EraseWithin: "30d", catalog.PropMaintenance: "all"}, func(t *testing.T, l *lake) {
			prepare(l)
			l.deleteOneRow(false)
			erased := l.erasedAfter(24, l.compactAndExpire, nil)
			if got := strings.Join(l.erasure().Caveats, ";"); !erased || !strings.Contains(got, caveat) || (got == "") != (caveat == "") {
				t.Errorf("got %+v, want the caveat %q", l.erasure(), caveat)
			}
		})
	}
}

func TestErasureNamesRaisedRetentionBesideOtherBlocker(t *testing.T) {
	t.Parallel()
	inLakeWith(t, map[string]string{inherit.EraseWithin: "30d", "gc.enabled": "false"}, func(t *testing.T, l *lake) {
		l.setOnNamespace(inherit.MaxSnapshotAge, fmt.Sprint((50 * day).Milliseconds()))
		l.contains(l.erasure().BlockedBy, "can't be met", "50d", inherit.MaxSnapshotAge, "gc.enabled")
		l.setOnNamespace(inherit.MaxSnapshotAge, "1000")
		_, err := l.cat.History.Configure(t.Context(), ledger.Change{}, catalog.SetHistory{MaxAge: 60 * day})
		l.check(err)
		l.contains(l.erasure().BlockedBy, "60d", "history update --max-age")
	})
}

func TestOldTagMissesDeadlineOnlyAfterDelete(t *testing.T) {
	t.Parallel()
	appendRow := func(l *lake) { l.addAs("append", l.dataFiles(7)...) }
	for name, remove := range map[string]func(*lake){
		"row":      func(l *lake) { l.deleteOneRow(false) },
		"rollback": func(l *lake) { l.setRef("main", "branch", 1); appendRow(l) },
		"column": func(l *lake) {
			l.commit("t", `[{"action":"set-current-schema","schema-id":0}]`)
		},
	} {
		inLakeWith(t, map[string]string{inherit.EraseWithin: "14d"}, func(t *testing.T, l *lake) {
			l.commit("t", `[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"id","required":true,"type":"long"},
				{"id":2,"name":"data","required":false,"type":"string"},{"id":3,"name":"added","required":false,"type":"long"}]}},{"action":"set-current-schema","schema-id":-1}]`)
			for range 3 {
				appendRow(l)
			}
			l.setRef("audit", "tag", 1)
			if l.erasedAfter(18, l.compactAndExpire, nil); l.erasure().Overdue {
				t.Fatalf("overdue without a delete: %+v", l.erasure())
			}
			remove(l)
			if l.erasedAfter(16, l.compactAndExpire, nil); !l.erasure().Overdue {
				t.Errorf("%s: not overdue: %+v", name, l.erasure())
			}
		})
	}
}
