package maintenance_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// inReviewedLake runs a test in a lake in which all maintenance parts are switched on for table t, but run only on request.
func inReviewedLake(t *testing.T, test func(*testing.T, *lake)) {
	t.Helper()
	inLakeWith(t, map[string]string{catalog.PropMaintenance: "all"}, func(t *testing.T, l *lake) {
		l.keepReviewing()
		test(t, l)
	})
}

func (l *lake) keepReviewing() {
	stopped := make(chan struct{})
	go func() {
		l.schedule.KeepReviewing(l.t.Context(), func() bool { return true }, slog.Default())
		close(stopped)
	}()
	l.t.Cleanup(func() { <-stopped })
}

// problems returns "CODE: MESSAGE" for each problem.
func (l *lake) problems() (lines []string) {
	l.t.Helper()
	for _, check := range l.schedule.Checks() {
		problems, err := check(l.t.Context())
		l.check(err)
		for _, p := range problems {
			lines = append(lines, p.Kind.Code+": "+p.Message)
		}
	}
	return lines
}

func (l *lake) wantProblem(code string, texts ...string) {
	l.t.Helper()
	l.contains(strings.Join(l.problems(), "\n"), append(texts, code+": ")...)
}

func (l *lake) wantHealthy() {
	l.t.Helper()
	if problems := l.problems(); len(problems) > 0 {
		l.t.Fatalf("unexpected problems: %q", problems)
	}
}

// intact is like overwrite, but gives the data file the size that its manifest entry records.
func (l *lake) intact(others ...string) snapshot {
	s := l.overwrite("", others...)
	l.check(os.Truncate(path(s.data), 1000))
	return s
}

func (l *lake) verify() *maintenance.FileReport {
	l.t.Helper()
	report, err := l.schedule.VerifyFiles(l.t.Context(), ledger.Read{}, "", ident("t"), nil)
	l.check(err)
	return report
}

// wantProblems waits two seconds, and then checks the numbers of damaged tables and of tables with stuck maintenance. It also checks that the
// warnings contain the given texts.
func (l *lake) wantProblems(damaged, stuck int, texts ...string) {
	l.t.Helper()
	<-time.After(2 * time.Second)
	warnings := l.problems()
	if d, s, _, err := l.schedule.CountProblems(); err != nil || d != damaged || s != stuck {
		l.t.Fatalf("%d damaged and %d stuck, want %d and %d: %q, %v", d, s, damaged, stuck, warnings, err)
	}
	l.contains(strings.Join(warnings, "\n"), texts...)
}

func (l *lake) currentRevision() uint64 {
	v, err := l.schedule.Ledger.Local()
	l.check(err)
	defer v.Close()
	return v.Revision
}

func TestVerifyFindsEachDefect(t *testing.T) {
	t.Parallel()
	for i, file := range []string{"list", "manifest", "data"} {
		for name, damage := range map[string]func(string) error{
			"missing": os.Remove,
			"empty":   func(file string) error { return os.Truncate(file, 0) },
			"cut":     func(file string) error { return os.Truncate(file, 99) },
		} {
			t.Run(name+" "+file, func(t *testing.T) {
				inReviewedLake(t, func(t *testing.T, l *lake) {
					first := l.intact()
					want := l.currentRevision()
					lost := l.intact(first.data).files()[i]
					l.set("a", "b")
					body, err := os.ReadFile(path(lost))
					l.check(errors.Join(err, damage(path(lost))))
					if r := l.verify(); len(r.Defects) != 1 || r.Defects[0].Location != lost || r.Intact == nil || r.Intact.Revision != want || r.Intact.Empty {
						t.Fatalf("got %+v, want %s and revision %d", r, lost, want)
					}
					l.set("a", "c")
					l.wantProblems(1, 0, "table-damaged: table ns.t in warehouse default is damaged: "+lost)
					l.check(os.WriteFile(path(lost), body, 0o600))
					if r := l.verify(); len(r.Defects)+len(r.Warnings) > 0 {
						t.Fatalf("with the file back: %+v", r)
					}
					l.wantProblems(0, 0)
				})
			})
		}
	}
}

func TestVerifyFailsForTagsAndWarnsOfOldSnapshots(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(t *testing.T, l *lake) {
		old := l.intact()
		l.intact()
		l.check(os.Remove(path(old.data)))
		l.contains(fmt.Sprint(l.verify().Warnings), "older snapshot", old.data)
		l.wantProblems(0, 0)
		l.commit("t", `[{"action":"set-snapshot-ref","ref-name":"v1","type":"tag","snapshot-id":1}]`)
		l.contains(fmt.Sprint(l.verify().Defects), old.data+" is missing")
		l.wantProblems(1, 0)
		_, err := l.cat.PurgeTable(t.Context(), ledger.Change{}, "", ident("t"), false)
		l.check(err)
		l.wantProblems(0, 0)
	})
}

// Verification must not offer an expired snapshot as the last intact state. If a client has expired a snapshot, an undo refuses that snapshot
// even though the files still exist.
func TestVerifyOffersOnlyStatesThatAnUndoReaches(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(t *testing.T, l *lake) {
		l.intact()
		l.check(os.Remove(path(l.intact().data)))
		l.commit("t", `[{"action":"remove-snapshots","snapshot-ids":[1]}]`)
		if got := l.verify().Intact; got == nil || !got.Empty {
			t.Errorf("got %+v, want the empty table", got)
		}
	})
}

func TestVerifyLooksAtNoFileOfOtherTables(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(_ *testing.T, l *lake) {
		other := l.write(l.root+"/other/f", []byte("rows"))
		l.intact(other)
		l.contains(fmt.Sprint(l.verify().Warnings), "not checked, such as "+other)
		l.wantProblems(0, 0)
	})
}

func TestMaintenanceReportsDamageUntilTheRepair(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(_ *testing.T, l *lake) {
		lost := l.intact().data
		l.check(os.Remove(path(lost)))
		l.expect(worker.Orphans, "skipped")
		l.wantProblems(1, 0, lost+" is missing")
		l.intact()
		for range 4 {
			l.wantProblems(0, 0)
			l.expect(worker.Orphans, "skipped") // until the broken snapshot expires
		}
	})
}

func TestInvalidMetadataFileIsReportedUntilTheRepair(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(t *testing.T, l *lake) {
		l.intact()
		compare := func() *metadata.Verification {
			compared, err := l.schedule.Catalog.VerifyTable(t.Context(), ledger.Read{}, "", ident("t"))
			l.check(err)
			return compared
		}
		l.check(os.Truncate(path(compare().MetadataLocation), 10))
		for range 2 {
			report, err := l.schedule.VerifyFiles(t.Context(), ledger.Read{}, "", ident("t"), compare())
			l.check(err)
			if len(report.Defects) != 1 {
				t.Errorf("want one defect: %v", report.Defects)
			}
			l.wantProblems(1, 0, "is no valid metadata file")
		}
		l.intact()
		l.wantProblems(0, 0)
	})
}

func TestDamageHoldsExpiryUntilTheRepair(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(_ *testing.T, l *lake) {
		l.withoutDelay()
		old, current := l.twoOldSnapshots()
		l.check(os.Remove(path(current.data)))
		l.verify()
		for range 4 {
			l.expect(worker.Expire, "skipped", "until it is repaired", current.data)
			l.wantProblems(1, 0)
		}
		l.keepScheduling()
		settle()
		l.wantSnapshots(old.id, current.id)
		l.write(current.data, make([]byte, 1000)) // no commit makes the table due
		for range 3 {
			l.pass(2 * day)
			settle()
		}
		l.wantProblems(0, 0)
		l.wantData(current.files())
	})
}

func TestMaintenanceThatKeepsFailingIsReported(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(_ *testing.T, l *lake) {
		l.intact()
		for _, end := range []func(){
			func() { l.expect(worker.Orphans, "done") },
			func() { l.set(catalog.PropMaintenance, "expire") },
		} {
			for range 3 {
				l.wantProblems(0, 0)
				l.once(atStep("orphans"), func() error { return errors.New("out of luck") })
				l.expect(worker.Orphans, "failed")
			}
			l.expect(worker.Expire, "done")
			l.wantProblems(0, 1, "maintenance-stuck: maintenance of table ns.t in warehouse default is stuck (orphans failed)", "out of luck")
			end()
			l.wantProblems(0, 0)
		}
	})
}

func TestSafetyChecksAreReportedAtOnceAndSettingsNever(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(_ *testing.T, l *lake) {
		l.intact()
		l.write(l.location+"/metadata/"+strings.Repeat("a", 32)+"-00000-0-1-00001.avro", []byte("checkpoint"))
		l.pass(4 * day)
		l.expect(worker.Orphans, "skipped")
		l.wantProblems(0, 1, "--ignore flink-checkpoint")
		l.set("gc.enabled", "false")
		for range 3 {
			l.expect(worker.Orphans, "skipped")
			l.wantProblems(0, 0)
		}
	})
}

func TestCodesDecideAndNotMessages(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(_ *testing.T, l *lake) {
		l.before.Store(new(func(c *worker.Call) error {
			if c.Result != nil {
				c.Result.Message = "other words"
			}
			return nil
		}))
		data := l.intact().data
		l.write(l.location+"/metadata/"+strings.Repeat("a", 32)+"-00000-0-1-00001.avro", []byte("checkpoint"))
		l.pass(4 * day)
		l.expect(worker.Orphans, "skipped")
		l.wantProblems(0, 1)
		l.check(os.Remove(path(data)))
		l.expect(worker.Orphans, "skipped")
		l.wantProblems(1, 0)
	})
}

func TestStatusReadsABoundedNumberOfProblems(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		rec, err := state.Encode(&state.TableProblem{Name: &state.KnownName{Warehouse: "default", Path: []string{"ns", "t"}}, Damage: "f is missing"})
		l.check(err)
		tx := &command.Transaction{}
		for i := range 1500 {
			tx.Writes = append(tx.Writes, command.PutValue(state.TableProblemKey(state.ProblemDamaged, fmt.Appendf(nil, "%016d", i)), rec))
		}
		_, err = l.log.Propose(t.Context(), tx)
		l.check(err)
		l.wantProblems(1000, 0, "at least 1000 tables are damaged")
		if lines := l.problems(); len(lines) != 6 {
			t.Errorf("%d warnings", len(lines))
		}
	})
}

func TestDamageReturnsWithAnUndrop(t *testing.T) {
	t.Parallel()
	inReviewedLake(t, func(t *testing.T, l *lake) {
		l.intact()
		l.check(os.Remove(path(l.intact().data)))
		l.verify()
		l.wantProblems(1, 0)

		l.dropPlainly()
		l.wantProblems(0, 0)

		name := catalog.Path{"ns", "t"}
		dropped, err := l.cat.History.FindDropped(t.Context(), "", catalog.TableObject, name, "", seesAll{})
		l.check(err)
		_, err = l.cat.History.Undrop(t.Context(), ledger.Change{}, "", catalog.Undrop{Kind: catalog.TableObject, Path: name, Dropped: dropped, As: name})
		l.check(err)
		l.wantProblems(1, 0, "table-damaged: table ns.t")
		l.expect(worker.Expire, "skipped")
	})
}
