package maintenance_test

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// addSummaries commits snapshots without files to a branch of a table, as a streaming writer would. last is the id of the latest
// snapshot so far. It returns the id of the last new snapshot.
func (l *lake) addSummaries(name, branch string, last int64, count int, summary string) int64 {
	l.t.Helper()
	list := l.write(fmt.Sprintf("%s/ns/%s/metadata/snap-%d.avro", l.root, name, last), manifesttest.List(last, nil))
	var updates []string
	for range count {
		parent := "null"
		if last++; last > 1 {
			parent = fmt.Sprint(last - 1)
		}
		updates = append(updates, fmt.Sprintf(`{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%s,"sequence-number":%[1]d,"timestamp-ms":%[3]d,
			"manifest-list":%[4]q,"summary":{"operation":"overwrite","flink.job-id":"a","total-records":"1000"%[5]s}}}`, last, parent, l.log.NowMs(), list, summary))
	}
	l.commit(name, fmt.Sprintf(`[%s,{"action":"set-snapshot-ref","ref-name":%q,"type":"branch","snapshot-id":%d}]`, strings.Join(updates, ","), branch, last))
	return last
}

func (l *lake) change(count int, summary string) {
	l.t.Helper()
	l.lastID = l.addSummaries("t", "main", l.lastID, count, summary)
}

// wantRunsAfter advances the time by d, and lets the scheduler work before and after that. It then checks the total number of runs.
func (l *lake) wantRunsAfter(d time.Duration, want int64) {
	l.t.Helper()
	settle()
	l.log.skip(d)
	if settle(); l.runs.Load() != want {
		l.t.Fatalf("%d runs, want %d; the status is %+v", l.runs.Load(), want, l.status())
	}
}

const manyDeleteFiles = `,"added-delete-files":"20"`

func TestBusyTableRunsEarly(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(*lake)
		busy   bool
	}{
		"commits":            {func(l *lake) { l.change(100, "") }, true},
		"fewer commits":      {func(l *lake) { l.change(99, "") }, false},
		"delete files":       {func(l *lake) { l.change(10, `,"added-delete-files":"2"`) }, true},
		"fewer delete files": {func(l *lake) { l.change(19, `,"added-delete-files":"1"`) }, false},
		"deletes":            {func(l *lake) { l.change(2, `,"added-position-deletes":"20","added-equality-deletes":"30"`) }, true},
		"fewer deletes":      {func(l *lake) { l.change(1, `,"added-equality-deletes":"99"`) }, false},
		"maintenance":        {func(l *lake) { l.change(1, manyDeleteFiles+`,"floeberg.maintenance":"deletes"`) }, false},
		"other branch":       {func(l *lake) { l.addSummaries("t", "b", l.lastID, 1, manyDeleteFiles) }, false},
		"compact is off":     {func(l *lake) { l.set("floeberg.maintenance", "expire"); l.change(100, "") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.keepScheduling()
				l.setNamespace("compact")
				l.change(1, manyDeleteFiles)
				l.wantRunsAfter(time.Minute, 0)
				l.wantRunsAfter(5*time.Minute, 1)
				tc.change(l)
				if tc.busy {
					l.wantRunsAfter(5*time.Minute, 2)
				} else {
					l.wantRunsAfter(45*time.Minute, 1)
				}
				l.wantRunsAfter(30*time.Minute, 2)
			})
		})
	}
}

// The table gets busy during a run of ten minutes, and receives no further commit. The next run must start twenty minutes after the first run
// has ended.
func TestBusyTableWaitsTwiceAsLongAsItsRun(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.keepScheduling()
		l.setNamespace("compact")
		l.change(1, manyDeleteFiles)
		ended := make(chan struct{})
		l.once(func(c *worker.Call) bool { return c.Op == worker.OpResult }, func() error {
			l.change(1, manyDeleteFiles)
			<-time.After(10 * time.Minute)
			close(ended)
			return nil
		})
		<-ended
		l.wantRunsAfter(15*time.Minute, 1)
		l.wantRunsAfter(5*time.Minute, 2)
	})
}

func TestBusyTableWaitsAfterAFailedCompaction(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.keepScheduling()
		l.setNamespace("compact")
		l.change(1, manyDeleteFiles)
		l.check(os.Remove(path(l.location + "/metadata/snap-0.avro")))
		l.wantRunsAfter(5*time.Minute, 1)
		l.change(1, manyDeleteFiles)
		l.wantRunsAfter(45*time.Minute, 1)
		l.wantRunsAfter(30*time.Minute, 2)
	})
}

// This test logs the processor time for scheduling changed tables. Each table has 50 commits, which is too few to make it busy, so the
// scheduler has to read all snapshots. Set CHANGED_TABLES=10000 for more tables.
func TestChangedTablesCostLittle(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		tables, err := strconv.Atoi(cmp.Or(os.Getenv("CHANGED_TABLES"), "10"))
		l.check(err)
		l.setNamespace("compact")
		for i := range tables {
			name := fmt.Sprint("t", i)
			l.create(name, nil)
			l.addSummaries(name, "main", 0, 50, `,"flink.operator-id":"`+strings.Repeat("x", 300)+`"`)
		}
		cpu := process.ProcessorTime(t)
		l.keepScheduling()
		settle()
		t.Logf("scheduling %d tables takes %s of processor time", tables, process.ProcessorTime(t)-cpu)
		if l.wantRunsAfter(10*time.Minute, 0); l.status().Scheduled != tables {
			t.Errorf("the status is %+v", l.status())
		}
	})
}
