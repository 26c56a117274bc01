//go:build integration

package schedules

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
)

const (
	// leapAfter is how long a clock jump must last before the cluster's time follows it. It is short, so that some clock jumps of a schedule last
	// longer and others don't.
	leapAfter = 1500 * time.Millisecond
	// keptFor is how long history and dropped objects are kept. It is longer than any schedule, and shorter than any amount by which leapClocks
	// moves the clocks.
	keptFor = time.Hour
	year    = 365 * 24 * time.Hour
)

// leapClocks moves the clocks of all nodes, or of all but one, by hours or more. Sometimes it does that while all nodes are down.
func (r *run) leapClocks() {
	r.dropNamespace()
	nodes := r.shuffled(isUsed)
	nodes = nodes[:len(nodes)-r.random.IntN(2)]
	by := oneOf(r.random, 2*time.Hour, 14*time.Hour, 30*24*time.Hour, year, 3*year) * oneOf[time.Duration](r.random, -1, 1, 1)
	off := r.random.IntN(3) == 0
	r.journal.step("clock leap", "%s by %s; all nodes restart: %t", named(nodes...), by, off)
	running := r.matching(isRunning)
	if off {
		r.crash(running...)
	}
	for _, n := range nodes {
		n.clock.Store(int64(by))
	}
	for _, n := range running {
		if off {
			r.start(n)
		}
	}
	r.pause(oneOf(r.random, 0, time.Second, 3*time.Second))
}

func (r *run) correctClocks() {
	r.journal.step("right clocks", "on all nodes")
	for _, n := range r.nodes {
		n.clock.Store(0)
	}
}

// setTime makes the cluster accept the clocks' time, as an operator's command would. The clocks may be wrong.
func (r *run) setTime() {
	if n := r.pick(isReady); n != nil {
		r.journal.step("set time", "through %s: %v", named(n), request(n.process.node.SetTime))
	}
}

// repairClusterTime makes the cluster accept the time of the nodes' clocks, as an operator would. All clocks must be correct. It returns why
// the cluster's time is still wrong, or "" if that time is correct.
func (r *run) repairClusterTime(leader *cluster.Node) string {
	if err := request(leader.SetTime); err != nil {
		return "the time can't be set: " + err.Error()
	}
	for _, n := range r.matching(isReady) {
		if ahead := time.Until(state.Time(n.process.node.NowMs())); ahead.Abs() > calendar.MaxStepMs*time.Millisecond {
			return fmt.Sprintf("the time on %s is %s ahead", n, ahead)
		}
	}
	return ""
}

// dropNamespace creates and drops a namespace. The dropped namespace then waits for its purge, as a dropped table does. Any
// of the requests may fail.
func (r *run) dropNamespace() {
	n := r.pick(isReady)
	if n == nil {
		return
	}
	p, path := n.process, catalog.Namespace{uuid.NewString()}
	c := p.newCatalog(p.ledger)
	defer c.Close()
	if request(func(ctx context.Context) error {
		_, err := p.ledger.Transact(ctx, ledger.Change{}, func(_ context.Context, plan *ledger.Plan) error {
			return errors.Join(
				plan.Put(state.WarehouseKey(warehouse), &state.Warehouse{Name: warehouse, Root: "file:///unused"}),
				plan.Put(state.HistorySettingsKey(), &state.HistorySettings{MaxAgeMs: uint64(keptFor.Milliseconds())}))
		})
		if err == nil {
			_, err = c.CreateNamespace(ctx, ledger.Change{}, warehouse, path, nil)
		}
		if err == nil {
			_, err = c.DropNamespace(ctx, ledger.Change{}, warehouse, path)
		}
		return err
	}) == nil {
		totals.add("dropped namespace")
	}
}

func (p *process) newCatalog(l *ledger.Ledger) *catalog.Catalog {
	c, err := catalog.New(catalog.Options{
		Ledger: l, Tasks: tasks.NewQueue(l, ""), NewUUID: uuid.NewString, CacheBytes: 1 << 20, Logger: p.model.journal.logger,
		Stores: func(context.Context, string) (metadata.Store, error) {
			return nil, errors.New("the schedules have no store")
		},
	})
	if err != nil {
		panic(err)
	}
	return c
}

// trimmer wraps a node for the code that trims history and dropped objects. Nothing in a schedule is old enough to be trimmed, so trimmer
// reports each attempt to write to the Raft log as a violation.
type trimmer struct {
	*cluster.Node
	journal *journal
}

func (t trimmer) Propose(_ context.Context, tx *command.Transaction) (command.Result, error) {
	t.journal.violation("%s deletes something before its time, with the calendar %+v at %d: %v", t.ID(), t.Calendar(), t.NowMs(), tx)
	return command.Result{}, cluster.ErrUnavailable
}

// startTrimming trims history and dropped objects on each node, because any node may believe that it is the leader.
func (p *process) startTrimming(random *rand.Rand) {
	c := p.newCatalog(ledger.New(trimmer{p.node, p.model.journal}, ledger.Options{}))
	p.clients.Go(func() {
		<-p.ctx.Done()
		c.Close()
	})
	p.startClient(random, func(ctx context.Context, _ *rand.Rand) {
		if c.History.Trim(ctx) == nil && p.node.Calendar().OffsetMs != 0 {
			totals.add("trimming after a leap")
		}
	})
}
