package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/base/timetext"
)

// timekeeper runs while this node leads. When the voters' clocks leap (make a large jump), it decides whether to set replicated time to the
// clocks.
type timekeeper struct {
	leapAfter    time.Duration // see Options
	clock        *clock
	statuses     func(context.Context, []raft.Server) []memberStatus
	awaitApplied func() error
	write        func(*command.Command) error
	logger       *slog.Logger

	// seen is the clock reading at which the current leap was first observed. It is reset if a later comparison
	// disagrees or the term changes. Only observe uses seen and term.
	seen reading
	term uint64
}

// takeBackAfter is how long the clocks must stay at an earlier time before replicated time is set back to match them. It applies only if the
// jump back undoes a recent leap forward. The wait is short, because commits to some tables fail during the wait.
const takeBackAfter = 10 * time.Second

// begin determines the cluster time before a new leader writes its first entry. If this node has not learned the time
// since its start, it asks the members. If no member knows the time either, the whole cluster was down, and the
// downtime is derived from the wall clocks.
func (k *timekeeper) begin(ctx context.Context, servers []raft.Server) error {
	if k.clock.known() > 0 {
		return nil
	}
	members := k.statuses(ctx, servers)
	for _, m := range members {
		k.clock.heard(m.status.GetNowMs())
	}
	clocks := reading{cmp.Or(k.clock.compare(members), k.clock.read()), time.Now()}
	if k.clock.known() > 0 {
		return nil
	}
	if err := k.awaitApplied(); err != nil {
		return err
	}
	steady, _ := k.clock.machine.SteadyMs()
	if now := k.clock.calendar().Time(k.clock.now()); steady > 0 && clocks.now() > now && isLeap(now, clocks.now()) {
		if err := k.set(clocks, true); err != nil {
			return err
		}
	}
	k.clock.heard(k.clock.calendar().Steady(clocks.now()))
	return nil
}

// observe compares the voters' clocks with replicated time. If a leap has persisted long enough, it sets replicated
// time to the clocks.
func (k *timekeeper) observe(term uint64, members []memberStatus) {
	compared := k.clock.compare(members) > 0
	clocks := reading{k.clock.leap(), time.Now()}
	if !compared || clocks.ms == 0 {
		k.seen = reading{}
		return
	}
	if term != k.term || isLeap(k.seen.now(), clocks.ms) {
		k.seen, k.term = clocks, term
		k.logger.Warn(k.leapWarning(clocks.ms))
	}
	if wait := k.timeout(clocks.ms); wait > 0 && time.Since(k.seen.at) >= wait {
		if err := k.set(clocks, false); err != nil {
			k.logger.Info("the cluster's time was not set", "error", err)
		}
	}
}

// timeout returns how long a leap must persist before replicated time is set to the clocks. It returns 0 if an operator must decide. A
// backward leap needs an operator, unless it undoes a recent forward leap, because setting the time back triggers a repair of the tables. If
// the clocks were wrong, this repair would destroy the tables' snapshot timestamps.
func (k *timekeeper) timeout(clocksMs uint64) time.Duration {
	dates := k.clock.calendar()
	switch now := dates.Time(k.clock.now()); {
	case clocksMs > now:
		return k.leapAfter
	case dates.Gaps.TakenBack(now, clocksMs):
		return min(takeBackAfter, k.leapAfter)
	}
	return 0
}

func (k *timekeeper) compare(ctx context.Context, servers []raft.Server) error {
	if k.clock.compare(k.statuses(ctx, servers)) == 0 {
		return refuse("too few voters have reported their clocks; floeberg cluster status names those that don't respond")
	}
	return nil
}

// setNow sets replicated time to the clocks immediately if they have leaped. It runs at an operator's request.
func (k *timekeeper) setNow(ctx context.Context, servers []raft.Server) error {
	if err := k.compare(ctx, servers); err != nil {
		return err
	}
	clocks := reading{k.clock.leap(), time.Now()}
	if clocks.ms == 0 {
		return nil
	}
	// Write in a goroutine, because the write blocks while a disk hangs. The transaction's deadline prevents a
	// delayed write from being applied.
	done := make(chan error, 1)
	go func() { done <- k.set(clocks, false) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// set sets replicated time to the clocks. If time moves back, existing records may have timestamps in the future, so
// set also schedules their repair.
func (k *timekeeper) set(clocks reading, afterStart bool) error {
	steady := k.clock.now()
	from, to := k.clock.calendar().Time(steady), clocks.now()
	tx := &command.Transaction{
		Id: make([]byte, command.IDBytes), DeadlineMs: steady + 2*calendar.MaxStepMs,
		SetTime: &command.SetTime{OffsetMs: int64(to - steady), AfterStart: afterStart},
	}
	_, _ = rand.Read(tx.Id) // never fails
	if to < from {
		tx.Writes = []*command.Write{command.PutValue(state.TimeRepairKey(), nil)}
	}
	if err := k.write(&command.Command{Kind: &command.Command_Transaction{Transaction: tx}}); err != nil {
		return err
	}
	level := slog.LevelWarn
	if afterStart {
		level = slog.LevelInfo
	}
	k.logger.Log(context.Background(), level, "the cluster's time was set to the clocks", "from", state.Time(from), "to", state.Time(to))
	return nil
}

// problems returns a problem while replicated time and the clocks differ. It also returns a problem for one day after
// replicated time has jumped forward to follow the clocks.
func (k *timekeeper) problems() []health.Problem {
	if clocks := k.clock.leap(); clocks > 0 {
		return kindTimeWrong.Problems(k.leapWarning(clocks))
	}
	problems := kindClockWrong.Problems(k.clock.stepWarnings()...)
	dates := k.clock.calendar()
	for _, g := range slices.Backward(dates.Gaps) {
		if !g.Off && dates.Time(k.clock.now()) < dates.Gaps.TrustedFrom(g) {
			return append(problems, kindTimeLeaped.Problemf("the cluster's time has followed a leap of the clocks by %s, which purges, history, expiry and backups don't count: "+
				"check that the clocks are right", leapText(state.Time(g.ToMs).Sub(state.Time(g.FromMs)))))
		}
	}
	return problems
}

func (k *timekeeper) leapWarning(clocksMs uint64) string {
	ahead := Time{NowMs: k.clock.calendar().Time(k.clock.now()), ClocksMs: clocksMs}.Ahead()
	text := fmt.Sprintf("the cluster's time is %s ahead of the clocks of most voters", leapText(ahead))
	if ahead < 0 {
		text = fmt.Sprintf("the clocks of most voters are %s ahead of the cluster's time", leapText(-ahead))
	}
	if wait := k.timeout(clocksMs); wait > 0 {
		text += ", which follows them if that lasts for " + timetext.FormatDuration(wait)
	}
	return text + ": check NTP or chrony on all nodes; if the clocks are right, run floeberg cluster time update"
}

func leapText(d time.Duration) string {
	if d > time.Hour {
		d = d.Round(time.Minute)
	}
	return timetext.FormatDuration(d.Round(time.Second))
}
