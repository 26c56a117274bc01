package audit_test

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/ops/audit"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func recordChange(t *testing.T, log *audit.Log) error {
	t.Helper()
	return log.AddBefore(t.Context(), audit.Record{Event: audit.Decision, Decision: audit.Allow})
}

// blockDirectory deletes a directory, and puts a file in its place.
func blockDirectory(t *testing.T, dir string) {
	t.Helper()
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir, nil, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Changes go on while the collector is down, even after its queue has filled. The file has every record.
func TestChangeWaitsOnlyForTheFile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir, collector := t.TempDir(), &testSink{fail: true}
		log := open(t, audit.Options{Sinks: []audit.Sink{collector, openFile(t, dir, newClock())}, OnFailure: audit.RefuseWithoutFile})
		const changes = 9000 // more than the queue holds
		for range changes {
			if err := recordChange(t, log); err != nil {
				t.Fatal(err)
			}
		}
		if n := len(lines(t, files(t, dir)...)); n != changes+1 {
			t.Errorf("the file has %d records", n)
		}
		if len(problems(log)) != 1 || len(log.Blockers()) != 0 {
			t.Errorf("problems %v, blockers %v", problems(log), log.Blockers())
		}
		collector.setFail(false)
		await.True(t, "the queued records", func() bool { return log.Status()[0].Waiting == 0 })
		synctest.Wait()
		events, lost := collector.events(t), log.Status()[0].Lost
		if !slices.Contains(events, audit.Lost) || uint64(len(events))+lost != changes+2 {
			t.Errorf("the collector got %d records, and %d were lost", len(events), lost)
		}
	})
}

func TestHangingCollectorDoesNotFailTheStop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		collector := &testSink{hold: make(chan struct{})}
		defer close(collector.hold)
		log, err := audit.Open(audit.Options{Node: "n1", Sinks: []audit.Sink{collector, openFile(t, t.TempDir(), newClock())}, OnFailure: audit.RefuseWithoutFile})
		if err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if err := log.Close(t.Context()); err != nil || time.Since(began) > 3*time.Second {
			t.Errorf("the stop took %v of virtual time: %v", time.Since(began), err)
		}
	})
}

func TestWorkingCollectorDoesNotReplaceTheFile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "audit")
		log := open(t, audit.Options{Sinks: []audit.Sink{&testSink{}, openFile(t, dir, newClock())}, OnFailure: audit.RefuseWithoutFile})
		synctest.Wait()
		blockDirectory(t, dir)
		if err := recordChange(t, log); !errors.Is(err, audit.ErrUnavailable) {
			t.Errorf("got %v", err)
		}
	})
}

// An idle log notices a failure when it is checked, and recovers without a new record.
func TestIdleLogIsCheckedAndRecovers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "audit")
		log := open(t, audit.Options{Sinks: []audit.Sink{openFile(t, dir, newClock())}, OnFailure: audit.RefuseWithoutFile})
		await.True(t, "the first sync", func() bool { return len(log.Marks()) == 1 })
		blockDirectory(t, dir)
		since := time.Now()
		log.CheckedSince(since)
		synctest.Wait()
		if len(log.Blockers()) != 1 {
			t.Fatal("the check found no failure")
		}
		if len(log.LastingBlockers(time.Second)) != 0 {
			t.Error("a failure that has just begun counts as lasting")
		}
		await.True(t, "a lasting failure", func() bool { return len(log.LastingBlockers(time.Second)) == 1 })
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		await.True(t, "the recovery", func() bool { return len(log.Blockers()) == 0 })
		await.True(t, "a successful check", func() bool { return log.CheckedSince(since) })
	})
}

func TestDeletedFileIsReplaced(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		deleted string
		reopen  bool
	}{"file": {deleted: "audit.jsonl"}, "directory": {}, "directory and SIGHUP": {reopen: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var logged bytes.Buffer
				dir := filepath.Join(t.TempDir(), "audit")
				file := openFile(t, dir, newClock(), func(o *audit.FileOptions) { o.Logger = slog.New(slog.NewTextHandler(&logged, nil)) })
				log := open(t, audit.Options{Sinks: []audit.Sink{file}, OnFailure: audit.RefuseWithoutFile})
				await.True(t, "the first sync", func() bool { return len(log.Marks()) == 1 })
				if err := os.RemoveAll(filepath.Join(dir, c.deleted)); err != nil {
					t.Fatal(err)
				}
				if c.reopen {
					log.Reopen()
				}
				for range 2 {
					if err := recordChange(t, log); err != nil {
						t.Fatal(err)
					}
				}
				if err := log.Close(t.Context()); err != nil {
					t.Fatal(err)
				}
				if got := lines(t, file.Path()); len(got) != 3 || parse(t, got[0]).Seq != 2 {
					t.Errorf("the new file has %q", got)
				}
				if strings.Count(logged.String(), "level=WARN") != 1 {
					t.Errorf("want one warning, got %q", logged.String())
				}
				v, err := audit.Verify(t.Context(), files(t, dir), heads(log.Marks()))
				if err != nil || v.OK {
					t.Errorf("the verification misses the deletion: %+v, %v", v, err)
				}
			})
		})
	}
}
