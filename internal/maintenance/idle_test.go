package maintenance_test

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/process"
)

// Each table has one run when maintenance is switched on, and none after that. IDLE_TABLES=100000 makes more tables.
func TestIdleTablesCostNothing(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		tables, err := strconv.Atoi(cmp.Or(os.Getenv("IDLE_TABLES"), "100"))
		l.check(err)
		for i := range tables {
			name := fmt.Sprint("t", i)
			l.addSnapshot(name, 1, l.write(l.create(name, nil)+"/metadata/snap-1.avro", manifesttest.List(1, nil)))
		}
		l.log.skip(10 * day)
		l.keepScheduling()
		idleHour := func(when string) {
			cpu, index, runs := process.ProcessorTime(t), l.log.Index(), l.runs.Load()
			<-time.After(time.Hour)
			if l.log.Index() != index || l.runs.Load() != runs {
				t.Errorf("%s, an hour has had %d log entries and %d runs", when, l.log.Index()-index, l.runs.Load()-runs)
			}
			t.Logf("%s, an hour takes %s of processor time", when, process.ProcessorTime(t)-cpu)
		}
		idleHour("without maintenance")

		l.before.Store(new(func(c *worker.Call) error {
			if c.Op == worker.OpBegin {
				<-time.After(50 * time.Millisecond)
			}
			return nil
		}))
		l.setNamespace("all")
		settle()
		l.log.skip(time.Hour)
		// A run takes 50 ms, and the next one follows at once.
		<-time.After(time.Duration(tables)*time.Second/10 + 5*time.Second)
		if s := l.status(); l.runs.Load() != int64(tables) || s.Scheduled+s.Backlog+s.Running+s.SkippedCount != 0 {
			t.Fatalf("after %d runs, the status is %+v", l.runs.Load(), s)
		}

		// Each call to the store would fail now.
		l.check(os.Rename(l.dir, l.dir+"-away"))
		l.log.skip(100 * day)
		idleHour("with maintenance")
	})
}
