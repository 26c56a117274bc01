//go:build integration

package schedules

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	warehouse = "default"
	principal = "client"
	// requestTimeout is the deadline of the clients' requests.
	requestTimeout = 4 * time.Second
	// idempotencyLifetime is longer than a schedule, so no idempotency record expires. Clock jumps must not change that.
	idempotencyLifetime = time.Hour
)

var namespace = []string{"ns"}

func tableName(table int) string { return "t" + strconv.Itoa(table) }

var errNoCluster = errors.New("the node's state has no cluster id")

// signal wakes all goroutines that wait for it.
type signal struct {
	mu   sync.Mutex
	next chan struct{}
}

func (s *signal) wait() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next == nil {
		s.next = make(chan struct{})
	}
	return s.next
}

func (s *signal) wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.next != nil {
		close(s.next)
		s.next = nil
	}
}

// startClients starts a reader and a writer, which end with the process.
func (p *process) startClients(random *rand.Rand) {
	p.startClient(random, func(ctx context.Context, _ *rand.Rand) {
		_, _ = p.read(ctx, cluster.Linearizable) // this read may fail; checkReadyServes checks when reads must succeed
	})
	p.startClient(random, func(ctx context.Context, random *rand.Rand) {
		switch again, ok := p.model.takeRepeat(); {
		case p.quiet.Load():
		case ok && again.key != "":
			p.transact(ctx, again)
		case ok:
			p.resend(ctx, again)
		case random.IntN(2) == 0:
			p.transact(ctx, repeat{table: random.IntN(tables), key: fmt.Sprintf("%016x", random.Uint64())})
		default:
			_ = p.propose(ctx, random.IntN(tables)) // a write may fail too
		}
	})
}

func (p *process) startClient(seeds *rand.Rand, request func(context.Context, *rand.Rand)) {
	random := rand.New(rand.NewPCG(seeds.Uint64(), 0))
	p.clients.Go(func() {
		for {
			select {
			case <-p.ctx.Done():
				return
			case <-time.After(between(random, time.Millisecond, 600*time.Millisecond)):
			case <-p.model.rush.wait():
			}
			ctx, cancel := context.WithTimeout(p.ctx, requestTimeout)
			request(ctx, random)
			cancel()
		}
	})
}

// read reads the tables, and has the model check the result.
func (p *process) read(ctx context.Context, c cluster.Consistency) (point, error) {
	f := p.model.lowerBoundOf(p.id, c == cluster.Linearizable)
	v, err := p.node.View(ctx, c, 0)
	if err != nil {
		return point{}, err
	}
	defer v.Close()
	seen, err := p.model.observe(p.id, v)
	if err != nil {
		return point{}, err
	}
	p.model.checkRead(p.id, f, seen)
	if seen.timeline == nil {
		return seen, errNoCluster
	}
	if c == cluster.Linearizable {
		totals.add("linearizable read")
		p.caughtUp.Store(true)
	}
	return seen, nil
}

// plan builds the next change to a table, based on the state v. It returns the timeline of that state, the model's record of the change, and
// the transaction that makes the change.
func (p *process) plan(v *state.View, table int, key string) (*timeline, *change, *command.Transaction, error) {
	seen, err := p.model.observe(p.id, v)
	if err != nil || seen.timeline == nil {
		return nil, nil, nil, errors.Join(err, errNoCluster)
	}
	c := p.model.newChange(table, seen.tables[table], key)
	at := state.TableKey(warehouse, namespace, tableName(table))
	was, _, err := v.Get(at)
	if err != nil {
		return nil, nil, nil, err
	}
	value, err := state.Encode(&state.Table{MetadataLocation: c.String()})
	return seen.timeline, c, &command.Transaction{
		Preconditions: []*command.Precondition{command.KeyUnchanged(at, was.Revision)},
		Writes:        []*command.Write{command.PutValue(at, value)},
	}, err
}

// repeat is a request that a client sends again, through any node.
type repeat struct {
	// table and key describe the request if it has an Idempotency-Key.
	table int
	key   string

	// The remaining fields are set if the request is a raw transaction. first is the result of the first attempt, or the
	// zero value if that result is unknown.
	timeline *timeline
	change   *change
	tx       *command.Transaction
	first    command.Result
}

// offerRepeat queues a request to be sent again. It queues every request with an unknown outcome, and about a third of the other requests.
func (m *model) offerRepeat(r repeat, unknown bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if unknown || len(m.changes)%3 == 0 {
		m.repeats = append(m.repeats, r)
	}
}

func (m *model) takeRepeat() (r repeat, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if ok = len(m.repeats) > 0; ok {
		r, m.repeats = m.repeats[0], m.repeats[1:]
	}
	return r, ok
}

// propose proposes a change of a table. It returns nil if the cluster has applied or rejected the change.
func (p *process) propose(ctx context.Context, table int) error {
	v, err := p.node.View(ctx, cluster.Stale, 0)
	if err != nil {
		return err
	}
	l, c, tx, err := p.plan(v, table, "")
	v.Close()
	if err != nil {
		return err
	}
	result, err := p.node.Propose(ctx, tx)
	unknown := errors.Is(err, cluster.ErrUnknown)
	switch {
	case unknown:
		totals.add("change with an unknown outcome")
	case err != nil:
		p.model.refused(p.id, l, c)
		return err
	case result.Outcome == command.Applied:
		p.model.acknowledged(p.id, l, c, result.Revision)
	default:
		p.model.refused(p.id, l, c)
	}
	if result.Outcome != command.Expired {
		p.model.offerRepeat(repeat{timeline: l, change: c, tx: tx, first: result}, unknown)
	}
	return err
}

// resend sends a transaction again, and checks that the result is the same as in the first attempt (invariant I3 in DESIGN.md).
func (p *process) resend(ctx context.Context, r repeat) {
	// A real node never resends a transaction after its process has ended. So the test must not resend a transaction after a possible data loss
	// either: by then, the revisions in the transaction may belong to different changes.
	if p.node.ClusterID() != r.timeline.id || p.model.mayFork() {
		return
	}
	result, err := p.node.Propose(ctx, proto.CloneOf(r.tx))
	if err != nil {
		return // this result does not reveal the outcome of the first attempt
	}
	totals.add("resent transaction")
	switch {
	case result.Outcome == command.Expired:
		// After a clock jump, the cluster may have forgotten the first attempt.
		if seen, err := p.read(ctx, cluster.Linearizable); err == nil && seen.timeMs <= r.tx.GetDeadlineMs() {
			p.model.update(func() {
				p.model.contradiction(r.timeline, "I3: change %v expires on %s before its deadline", r.change, p.id)
			})
		}
	case r.first != command.Result{} && result != r.first:
		p.model.update(func() {
			p.model.contradiction(r.timeline, "I3: change %v gets %+v on %s, and got %+v first", r.change, result, p.id, r.first)
		})
	case result.Outcome == command.Applied:
		p.model.acknowledged(p.id, r.timeline, r.change, result.Revision)
	default:
		p.model.refused(p.id, r.timeline, r.change)
	}
}

// transact commits a table change through the ledger, using the request's Idempotency-Key.
func (p *process) transact(ctx context.Context, r repeat) {
	request := ledger.Change{Principal: principal, Key: r.key, Fingerprint: []byte(r.key)}
	result, err := p.ledger.Transact(ctx, request, func(_ context.Context, plan *ledger.Plan) error {
		l, c, tx, err := p.plan(plan.View, r.table, r.key)
		if err != nil {
			return ledger.Unreadable(err)
		}
		plan.Require(tx.GetPreconditions()...)
		plan.Write(tx.GetWrites()...)
		plan.OnApplied(func(result ledger.Result) { p.model.acknowledged(p.id, l, c, result.Revision) })
		plan.OnAbandoned(func() { p.model.refused(p.id, l, c) })
		return nil
	})
	if result.IdempotencyRecord != nil {
		totals.add("stored answer")
	} else {
		p.model.offerRepeat(r, ledger.KindOf(err) == ledger.KindCommitUnknown)
	}
}
