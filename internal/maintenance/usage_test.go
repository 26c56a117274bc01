package maintenance_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/internal/tasks"
)

// stored returns the statistics by the names of their tables.
func (l *lake) stored() map[string]*maintenance.TableUsage {
	l.t.Helper()
	usage, err := l.schedule.Usage(l.t.Context(), ledger.Read{}, "", nil, nil)
	l.check(err)
	tables := map[string]*maintenance.TableUsage{}
	for _, t := range usage.Tables {
		tables[t.Name.Name] = t
	}
	return tables
}

func (l *lake) measure() map[string]*maintenance.TableUsage {
	l.t.Helper()
	task, err := l.schedule.Measure(l.t.Context(), ledger.Change{}, "", nil)
	l.check(err)
	l.await("to be done", func(i tasks.Info) bool { return i.ID == task.ID && i.Status == tasks.Done })
	return l.stored()
}

func (l *lake) sizeOf(locations ...[]string) (size int64) {
	l.t.Helper()
	for _, location := range slices.Concat(locations...) {
		info, err := os.Stat(path(location))
		l.check(err)
		size += info.Size()
	}
	return size
}

// metadataOf splits the test table's metadata files into the current file, those in the metadata log, and older ones.
func (l *lake) metadataOf() (current, logged, older []string) {
	loaded, t := l.load()
	for _, e := range t.MetadataLog() {
		logged = append(logged, e.MetadataFile)
	}
	return []string{loaded.MetadataLocation}, logged, slices.DeleteFunc(l.files(), func(f string) bool {
		return !strings.HasSuffix(f, ".metadata.json") || f == loaded.MetadataLocation || slices.Contains(logged, f)
	})
}

// wantUsage compares the live, held, waiting and unreferenced bytes. Their sum must equal the size of all files in the store.
func (l *lake) wantUsage(u *state.TableUsage, want ...int64) {
	l.t.Helper()
	got := []int64{u.LiveBytes, u.HeldBytes, u.WaitingBytes, u.UnreferencedBytes}
	if all := l.files(); !slices.Equal(got, want) || got[0]+got[1]+got[2]+got[3] != l.sizeOf(all) || u.Files != int64(len(all)) {
		l.t.Fatalf("the figures are %v, want %v of %d bytes in %d files", u, want, l.sizeOf(all), len(all))
	}
}

func TestUsageFollowsFilesUntilTheirDeletion(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.set("write.metadata.previous-versions-max", "2")
		first := l.overwrite("")
		second := l.overwrite("")
		l.pass(day)
		orphan := []string{l.write(l.location+"/data/"+byWriter+"orphan", make([]byte, 70))}
		checkpoint := []string{l.write(l.location+"/_checkpoints/0", make([]byte, 9))}
		l.pass(6 * day)
		third := l.overwrite("", second.data)
		l.pass(day)
		if u := l.stored()["t"]; u.Stats.MeasuredMs != 0 {
			t.Fatalf("without a measurement, the figures are %v", u.Stats)
		}

		all, live := l.files(), append(third.files(), second.data)
		current, logged, older := l.metadataOf()
		u := l.measure()["t"]
		l.wantFiles(all)
		l.wantSnapshots(1, 2, 3)
		l.wantUsage(u.Stats, l.sizeOf(live, current), l.sizeOf(first.files(), second.files()[:2], logged), 0, l.sizeOf(orphan, checkpoint, older))
		for setting, want := range map[string]maintenance.Removal{
			"all":     {Snapshots: 1, ExpiredBytes: l.sizeOf(first.files(), older), OrphanBytes: 70},
			"expire":  {Snapshots: 1, ExpiredBytes: l.sizeOf(first.files(), older)},
			"orphans": {OrphanBytes: l.sizeOf(orphan, older)},
			"compact": {},
		} {
			parts, _ := worker.ParseParts(setting)
			if got, ok := u.Removal(parts); !ok || got != want {
				t.Errorf("the forecast for %s is %+v, want %+v", setting, got, want)
			}
		}

		l.expect(worker.Orphans, "orphans done")
		l.expect(worker.Expire, "expired 1 snapshot")
		pushedOut := logged[:1] // the expiry's commit has pushed this file out of the metadata log
		current, logged, _ = l.metadataOf()
		l.wantUsage(l.stored()["t"].Stats, l.sizeOf(live, current), l.sizeOf(second.files()[:2], logged), l.sizeOf(first.files(), orphan, older), l.sizeOf(checkpoint, pushedOut))

		l.set("history.expire.min-snapshots-to-keep", "2")
		l.pass(8 * day)
		l.expect(worker.Orphans, "orphans done")
		l.expect(worker.Expire, "expire done")
		current, logged, older = l.metadataOf()
		l.wantUsage(l.stored()["t"].Stats, l.sizeOf(live, current), l.sizeOf(second.files()[:2], logged), l.sizeOf(older), 9)
	})
}

func TestUsageNamesFilesOfTheLastAppend(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		appended := l.overwrite(`,"operation":"append"`)
		l.overwrite(`,"operation":"replace"`)
		if u := l.measure()["t"].Stats; u.ForReadersBytes != 0 {
			t.Errorf("while the append is young, the figures are %v", u)
		}
		l.pass(6 * day)
		if u := l.measure()["t"].Stats; u.ForReadersBytes != l.sizeOf(appended.files()) || u.Forecast.Snapshots != 0 {
			t.Errorf("the figures are %v", u)
		}
		l.set("history.expire.min-snapshots-to-keep", "1")
		if u := l.measure()["t"].Stats; u.ForReadersBytes != 0 || u.Forecast.ExpiredBytes != l.sizeOf(appended.files()) {
			t.Errorf("with the property, the figures are %v", u)
		}
	})
}

func TestForecastHasTheReasonsOfARun(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.overwrite("")
		current := l.overwrite("")
		l.pass(6 * day)
		want := func(snapshots int64, reason string) {
			t.Helper()
			if got, ok := l.measure()["t"].Removal(worker.AllParts()); !ok || got.Snapshots != snapshots || !strings.Contains(got.Skipped, reason) || (reason == "") != (got.Skipped == "") {
				t.Errorf("the forecast is %+v, want %d snapshots and the reason %q", got, snapshots, reason)
			}
		}
		want(1, "")
		l.setNamespace("compact")
		want(0, "")
		l.storeOnNamespace("floeberg.maintenance", "vacuum")
		want(0, "is invalid")
		l.setNamespace("all")
		foreign := l.write(l.location+"/metadata/00009-other.metadata.json", []byte("{"))
		l.pass(day)
		want(0, "may belong to another table")
		l.check(os.Remove(path(foreign)))
		l.set("gc.enabled", "false")
		want(0, "gc.enabled")

		before := l.stored()["t"].Stats
		l.check(os.Remove(path(current.manifest)))
		want(0, "is missing")
		if after := l.stored()["t"].Stats; after.MeasuredMs != before.MeasuredMs || after.LiveBytes != before.LiveBytes {
			t.Errorf("a failed measurement has changed the figures from %v to %v", before, after)
		}
	})
}

func TestUsageOfADroppedTable(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		data, err := state.Encode(&state.Warehouse{Name: "default", Root: l.root, PurgeDelayMs: uint64(day.Milliseconds())})
		l.check(err)
		_, err = l.log.Propose(t.Context(), &command.Transaction{Writes: []*command.Write{command.PutValue(state.WarehouseKey("default"), data)}})
		l.check(err)
		l.overwrite("")
		l.overwrite("")
		l.drop("t")
		u := l.measure()["t"]
		if u.Dropped == nil {
			t.Fatalf("the dropped table has %+v", u)
		}
		l.wantUsage(u.Stats, 0, 0, l.sizeOf(l.files()), 0)
	})
}

func TestUsageAfterAPlainDrop(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		s := l.overwrite("")
		l.measure()
		_, err := l.cat.DropTable(t.Context(), ledger.Change{}, "", ident("t"), false)
		l.check(err)
		l.wantUsage(l.stored()["t"].Stats, 0, 0, 0, l.sizeOf(l.files()))
		l.check(os.Remove(path(s.list)))
		l.wantUsage(l.measure()["t"].Stats, 0, 0, 0, l.sizeOf(l.files()))
	})
}

func TestForecastHasTheBytesOfACompaction(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		files := l.dataFiles(1, 2, 3, 4, 5)
		l.add(files...)
		u := l.measure()["t"]
		for part, want := range map[worker.Part]int64{worker.Compact: 5 * files[0].Size, worker.Expire: 0} {
			if got, _ := u.Removal([]worker.Part{part}); got.WrittenBytes != want {
				t.Errorf("%s would write %d bytes, want %d", part, got.WrittenBytes, want)
			}
		}
	})
}

// addTables creates the tables u00, u01 and so on, each with one snapshot.
func (l *lake) addTables(n int) {
	for i := range n {
		name := fmt.Sprintf("u%02d", i)
		l.fill(name, l.create(name, nil), 1, 1+i%3)
	}
}

// wantAllMeasured measures all tables, and compares the result of each with the files in its directory.
func (l *lake) wantAllMeasured(tables int) {
	l.t.Helper()
	measured, all := l.measure(), l.files()
	for name, u := range measured {
		own := slices.DeleteFunc(slices.Clone(all), func(f string) bool { return !strings.HasPrefix(f, l.root+"/ns/"+name+"/") })
		if s := u.Stats; s.Problem != "" || s.Files != int64(len(own)) || s.LiveBytes+s.HeldBytes != l.sizeOf(own) {
			l.t.Errorf("%s has %v, want %d bytes in %d files", name, s, l.sizeOf(own), len(own))
		}
	}
	if len(measured) != tables {
		l.t.Errorf("%d tables were measured, want %d", len(measured), tables)
	}
}

func TestOneWorkerMeasuresEightTablesAtOnce(t *testing.T) {
	t.Parallel()
	inDistantLake(t, "get", func(t *testing.T, l *lake, requests *traffic) {
		l.addTables(24)
		l.wantAllMeasured(25)
		if got, want := requests.counts(), (requestCounts{all: 48, inARow: 6, atOnce: 8}); got != want || l.runs.Load() != 1 {
			t.Errorf("%d workers have made the reads %+v, want %+v", l.runs.Load(), got, want)
		}
	})
}

func TestMeasuredTableReachesOnlyItsOwnDirectories(t *testing.T) {
	t.Parallel()
	inDistantLake(t, "get", func(t *testing.T, l *lake, _ *traffic) {
		list := l.overwrite("").list
		l.create("u", nil)
		l.addSnapshot("u", 1, list)
		tables := l.measure()
		l.contains(tables["u"].Stats.Problem, list+" is not in a directory that the table has alone")
		if u := tables["t"].Stats; u.Problem != "" || u.LiveBytes == 0 {
			t.Errorf("the owner of the manifest list has %v", u)
		}
	})
}

func TestOnlyTheTableThatKillsItsWorkerHasAProblem(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		l := &lake{site: s}
		s.start(&node{name: "a", work: func(ctx context.Context, node worker.Node) error {
			return l.work(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
				reply, err := node(ctx, c)
				if err == nil && reply.Table != nil && strings.Contains(reply.Table.MetadataLocation, "/u03/") {
					return nil, &worker.ExitError{Message: "killed"}
				}
				return reply, err
			})
		}})
		l.addTables(20)
		tables := l.measure()
		for name, u := range tables {
			if failed := name == "u03"; failed != strings.Contains(u.Stats.Problem, "killed") || failed != (u.Stats.LiveBytes == 0) {
				t.Errorf("%s has %v", name, u.Stats)
			}
		}
		// Two workers die. Two more measure the other tables of the first, and then the remaining tables.
		if len(tables) != 20 || l.runs.Load() > 4 {
			t.Errorf("%d workers have measured %d tables", l.runs.Load(), len(tables))
		}
	})
}

func TestMeasurementByARemoteWorker(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		orders := 0
		logger := slog.New(slog.DiscardHandler)
		remote := worker.Remote{Logger: logger, Exchange: l.node.workers.Exchange, Work: func(ctx context.Context, node worker.Node) error {
			return worker.Run(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
				reply, err := node(ctx, c)
				if err == nil && reply.Order != nil {
					if orders++; strings.Contains(fmt.Sprint(reply.Order), "secret") {
						t.Error("the worker has got the node's credentials")
					}
				}
				return reply, err
			})
		}}
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan struct{})
		go func() { remote.Serve(ctx); close(stopped) }()
		settle()
		l.expect(worker.Expire, "expire done")
		settle()
		u := l.measure()["t"]
		stop()
		<-stopped
		if u.Stats.LiveBytes != l.sizeOf(l.files()) || orders != 2 || l.runs.Load() != 0 {
			t.Errorf("after %d remote and %d local orders, the figures are %v", orders, l.runs.Load(), u.Stats)
		}
	})
}

func TestScheduledRunsKeepTheStatsOfAQuietTableRight(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.setNamespace("expire")
		l.overwrite("")
		last := l.overwrite("")
		l.keepScheduling()
		l.live(15)
		current, logged, _ := l.metadataOf()
		l.wantUsage(l.stored()["t"].Stats, l.sizeOf(last.files(), current), l.sizeOf(logged), 0, 0)
	})
}

func TestListingEndsTheClaimsOfEmptyDirectories(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		locations := map[string]string{}
		for _, name := range []string{"emptied", "kept"} {
			locations[name] = l.create(name, nil)
			_, err := l.cat.UnregisterTable(t.Context(), ledger.Change{}, "", ident(name))
			l.check(err)
		}
		outside, stale := state.ClaimKey(l.root+"2/t", make([]byte, 16)), state.ClaimKey(l.location, make([]byte, 16))
		l.log.Put(t, outside, &state.Claim{Warehouse: "default", Namespace: []string{"ns"}, Name: "old"})
		l.log.Put(t, stale, &state.Claim{Warehouse: "default", Namespace: []string{"ns"}, Name: "old", Kind: state.ClaimKind_CLAIM_KIND_USES})
		want := func(tombstones int, directories ...string) {
			t.Helper()
			l.measure()
			v, err := l.log.State()
			l.check(err)
			defer v.Close()
			var got []string
			for e, err := range state.All[state.Claim](v, state.SpaceRange(state.SpaceClaim)) {
				l.check(err)
				directory, _ := state.LocationIn(e.Key)
				got = append(got, strings.TrimPrefix(directory, l.root))
			}
			for _, err := range state.All[state.Tombstone](v, state.TombstonesOf("default")) {
				l.check(err)
				tombstones--
			}
			if tombstones != 0 || !slices.Equal(got, directories) {
				t.Errorf("%d remains are missing, and the claims are on %q, want %q", tombstones, got, directories)
			}
		}
		l.check(os.Rename(path(l.root+"/ns"), path(l.root+"-unmounted")))
		want(2, "/ns/emptied", "/ns/kept", "/ns/t", "2/t")
		l.check(errors.Join(os.Rename(path(l.root+"-unmounted"), path(l.root+"/ns")), os.RemoveAll(path(locations["emptied"]))))
		want(1, "/ns/kept", "2/t")
	})
}
