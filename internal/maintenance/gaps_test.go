package maintenance_test

import (
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// update simulates a job that reads table t for the given duration and then commits the given number of files. It
// reports whether no other snapshot was committed during the read, as PyIceberg requires.
func (l *lake) update(reads time.Duration, files int) bool {
	_, before := l.load()
	<-time.After(reads)
	_, after := l.load()
	l.add(l.dataFiles(make([]int64, files)...)...)
	return before.NextSnapshotOrdinal() == after.NextSnapshotOrdinal()
}

func (l *lake) dataFileCount() (files int64) {
	for _, m := range l.manifests() {
		files += m.Files()
	}
	return files
}

func TestRunsAvoidPeriodicJobs(t *testing.T) {
	t.Parallel()
	const period, turns = 100 * time.Second, 12
	for name, tc := range map[string]struct {
		interval time.Duration
		// The jobs run alternately. Each job is a list with the read duration of each of its statements.
		jobs [][]time.Duration
		// slowCommit delays the first commit of maintenance.
		slowCommit time.Duration
	}{
		"varying length":      {interval: period, jobs: [][]time.Duration{{10}, {50}, {30}, {5}, {45}}},
		"short interval":      {interval: period / 24, jobs: [][]time.Duration{{10}, {50}, {30}, {5}, {45}}},
		"long interval":       {interval: period * 19 / 10, jobs: [][]time.Duration{{40}, {20}}},
		"several statements":  {interval: period, jobs: [][]time.Duration{{20, 10, 5}, {30}, {5, 8}}},
		"two long statements": {interval: period, jobs: [][]time.Duration{{10, 33}}},
		"run outlasts gap":    {interval: period, jobs: [][]time.Duration{{50}}, slowCommit: 60 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.keepScheduling()
				l.configure(maintenance.SettingsChange{Interval: tc.interval})
				l.once(func(c *worker.Call) bool { return c.Op == worker.OpCommit }, func() error { <-time.After(tc.slowCommit); return nil })
				<-time.After(time.Millisecond) // No commit has the same virtual time as a run.
				tick := time.Tick(period)
				for turn := range turns {
					for _, seconds := range tc.jobs[turn%len(tc.jobs)] {
						if !l.update(seconds*time.Second, 3) {
							t.Errorf("job %d has failed", turn)
						}
					}
					if turn == 1 {
						l.setNamespace("compact,manifests")
					}
					<-tick
				}
				if files := l.dataFileCount(); files >= 3*turns {
					t.Errorf("%d files are left; the status is %+v", files, l.status())
				}
			})
		})
	}
}

func TestUpdatedPartitionWaitsUntilItsJobStops(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.configure(maintenance.SettingsChange{Interval: time.Minute})
		l.setNamespace("compact")
		for range 8 {
			l.update(time.Minute, 1)
		}
		if files := l.dataFileCount(); files != 8 || l.runs.Load() == 0 {
			t.Errorf("%d runs have left %d files", l.runs.Load(), files)
		}
		if <-time.After(4 * time.Minute); l.dataFileCount() != 1 {
			t.Errorf("%d files are left; the status is %+v", l.dataFileCount(), l.status())
		}
	})
}

func TestUpdatesWithoutGapsGetTheirRuns(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.keepScheduling()
		l.configure(maintenance.SettingsChange{Interval: time.Minute})
		l.setNamespace("compact")
		for range 25 {
			l.update(3001*time.Millisecond, 1)
		}
		if files := l.dataFileCount(); files > 10 {
			t.Errorf("%d files are left; the status is %+v", files, l.status())
		}
	})
}
