package backup_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/ops/backup"
)

// history is a fake log whose entries all have the same content. CatchUp applies the committed entries.
type history struct {
	content, applied, committed uint64
	reverts                     []backup.Revert
	// refusal is the error to return when a revert is reported, or nil.
	refusal error
}

func (h *history) Fingerprint() fsm.Fingerprint {
	return fsm.Fingerprint{Index: h.applied, Term: 1, Content: h.content}
}

func (h *history) HasApplied(f fsm.Fingerprint) bool {
	return f.Index <= h.applied && (f.Content == 0 || f.Content == h.content)
}

func (h *history) CatchUp(context.Context) error {
	h.applied = max(h.applied, h.committed)
	return nil
}

func (h *history) writes(o *backup.Options) {
	o.Log = h
	o.Reverted = func(_ context.Context, r backup.Revert) error {
		h.reverts = append(h.reverts, r)
		return h.refusal
	}
}

func wantLine(t *testing.T, v *backup.Repository, want uint64) {
	t.Helper()
	if line, err := v.Mark(t.Context()); err != nil || line != want {
		t.Fatalf("line %d, %v; want line %d", line, err, want)
	}
}

func TestDeposedLeaderFindsNoRevert(t *testing.T) {
	t.Parallel()
	s := newHarness(t)
	leader, deposed := &history{content: 1, applied: 900}, &history{content: 1, applied: 500, committed: 900}
	wantLine(t, s.repository(leader.writes), 0)
	if m := s.create(s.repository(deposed.writes)); m.Line != 0 {
		t.Errorf("the late backup is of line %d", m.Line)
	}
	wantLine(t, s.repository(leader.writes), 0)
	if reverts := slices.Concat(leader.reverts, deposed.reverts); len(reverts) > 0 {
		t.Errorf("false alarms: %+v", reverts)
	}
}

// A revert is detected even if the backups come from an older binary, which writes no marks.
func TestRevertInAStoreWithoutMarks(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ ahead, line uint64 }{"the cluster has the backup": {0, 0}, "the backup is ahead": {1, 1}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newHarness(t)
			m := s.create(s.repository())
			wantLine(t, s.repository((&history{content: 1, applied: m.Index - tc.ahead}).writes), tc.line)
		})
	}
}

// A revert is detected even if an older binary, which writes no marks, archived the lost entries after the last mark.
func TestRevertBehindAnOldMark(t *testing.T) {
	t.Parallel()
	s := newHarness(t)
	v := s.repository((&history{content: 1, applied: 100}).writes)
	wantLine(t, v, 0)
	log, err := v.Archive(0)
	if err == nil {
		_, _, err = log.Write(t.Context(), 0, []fsm.Entry{{Index: 900, Term: 1, Type: 1}})
	}
	if err != nil {
		t.Fatal(err)
	}
	wantLine(t, s.repository((&history{content: 1, applied: 500}).writes), 1)
}

func TestRevertBeginsALine(t *testing.T) {
	t.Parallel()
	s := newHarness(t)
	before := s.repository((&history{content: 1, applied: 900}).writes)
	abandoned := s.create(before)
	log, err := before.Archive(0)
	if err == nil {
		_, _, err = log.Write(t.Context(), 0, []fsm.Entry{{Index: 900, Term: 1, Type: 1}})
	}
	if err != nil {
		t.Fatal(err)
	}

	reverted := &history{content: 2, applied: 950, refusal: errDown}
	v := s.repository(reverted.writes)
	if _, err := v.Create(t.Context(), s.log.Machine(), about, nil); !errors.Is(err, errDown) || len(s.files()) != 2 {
		t.Fatalf("a backup before the revert is recorded: %v; the store has %q", err, s.files())
	}
	reverted.refusal = nil
	wantLine(t, v, 1)
	if r := reverted.reverts; len(r) != 2 || r[0] != r[1] || r[0].Index != 900 || r[0].Line != 1 {
		t.Errorf("the reverts are %+v", r)
	}
	if m, err := s.repository().Find(t.Context(), backup.NewestID); !errors.Is(err, backup.ErrNoSnapshot) {
		t.Errorf("the newest backup of a line without one: %+v, %v", m, err)
	}
	if m, err := s.repository().Find(t.Context(), abandoned.ID); err != nil || !m.Abandoned {
		t.Errorf("the abandoned backup: %+v, %v", m, err)
	}

	current := s.create(v)
	if m, err := s.repository().Find(t.Context(), backup.NewestID); err != nil || m.ID != current.ID || m.Line != 1 || len(reverted.reverts) != 2 {
		t.Errorf("the newest backup: %+v, %v; %d reverts", m, err, len(reverted.reverts))
	}
	for _, step := range []struct {
		keep           backup.Retention
		gone, segments int
	}{{backup.Retention{Keep: 1, Abandoned: true}, 0, 1}, {backup.Retention{Keep: 2}, 0, 1}, {backup.Retention{Keep: 1}, 1, 0}} {
		gone, err := v.Prune(t.Context(), step.keep)
		segments, failed := log.List(t.Context())
		if err != nil || failed != nil || len(gone) != step.gone || slices.Contains(gone, current.ID) || len(segments) != step.segments {
			t.Errorf("%+v deletes %q and leaves %v: %v, %v", step.keep, gone, segments, err, failed)
		}
	}
}

func TestDeletionsWaitForTheComparison(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ outage, readOnly, wait time.Duration }{
		"the store returns":    {time.Minute, 0, time.Minute},
		"the store stays away": {time.Hour, 0, 10 * time.Minute},
		"on old data":          {time.Hour, 20 * time.Minute, 29 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := newHarness(t)
				s.store.set(func(f *faultyStore) { f.down = true })
				back := time.AfterFunc(tc.outage, func() { s.store.set(func(f *faultyStore) { f.down = false }) })
				defer back.Stop()
				began := time.Now()
				k, err := backup.StartScheduler(backup.SchedulerOptions{
					Store: s.store, Root: s.root, ClusterID: func() string { return clusterID }, Log: &history{content: 1, applied: 900},
					Source: s.log.Machine(), Revision: func() (uint64, error) { return 0, nil }, About: func() backup.About { return about },
					Leading: func() bool { return true }, LeaderID: func() string { return about.Node }, Peers: &crew{},
					Now: time.Now, Interval: time.Hour, Scratch: t.TempDir(), Logger: slog.New(slog.DiscardHandler),
					ReadOnly: func() bool { return time.Since(began) < tc.readOnly },
				})
				if err != nil {
					t.Fatal(err)
				}
				<-k.Compared()
				if waited := time.Since(began); waited < tc.wait || waited > tc.wait+time.Minute {
					t.Errorf("deletions have waited for %s", waited)
				}
				if err := k.Stop(context.Background()); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
