package backup_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/ops/backup"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func TestBackupAfterAStepBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCrew(t, "a")
		c.elect("a")
		await.True(t, "the first backup", func() bool { return c.uploaded.Load() == 1 })
		c.log.Leap(t, 10*time.Minute)
		awaitPolls()
		c.log.Leap(t, -10*time.Minute)
		await.True(t, "the second backup", func() bool { return c.uploaded.Load() == 2 })
		awaitPolls()
		if n := len(c.list()); n != 2 {
			t.Errorf("there are %d backups", n)
		}
	})
}

func TestALeapAgesNoBackup(t *testing.T) {
	t.Parallel()
	s := newHarness(t)
	var last *backup.Manifest
	for range 2 {
		s.addRows(1)
		last = s.create(s.repository())
	}
	const leap = 48 * time.Hour
	from := uint64(last.Time.UnixMilli())
	keep := backup.Retention{MaxAge: time.Hour, Gaps: calendar.Gaps{{FromMs: from, ToMs: from + uint64(leap.Milliseconds())}}}
	for want, passed := range []time.Duration{time.Minute, 2 * time.Hour} {
		later := s.repository(func(o *backup.Options) { o.Now = func() time.Time { return last.Time.Add(leap + passed) } })
		if gone, err := later.Prune(t.Context(), keep); err != nil || len(gone) != want {
			t.Errorf("%s after the leap, %v are deleted: %v", passed, gone, err)
		}
	}
}
