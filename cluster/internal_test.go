package cluster

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/fsm/calendar"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/await"
)

func testProposals(n, size int) []*proposal {
	out := make([]*proposal, n)
	for i := range out {
		out[i] = newProposal(&command.Transaction{Id: make([]byte, size)}, "")
	}
	return out
}

func TestBatcher(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	var mu sync.Mutex
	var sizes []int
	b := newBatcher(200, 1<<20, 1, func(batch []*proposal) {
		<-gate
		mu.Lock()
		sizes = append(sizes, len(batch))
		mu.Unlock()
		finishAll(batch, ProposalResult_STATUS_DECIDED)
	})
	defer b.close()
	ps := testProposals(200, 16)
	var wg sync.WaitGroup
	if !b.enqueue(ps[0]) {
		t.Fatal("the first was refused")
	}
	await.True(t, "the first batch", func() bool { return ps[0].state.Load() == taken })
	for _, p := range ps[1:] {
		if !b.enqueue(p) {
			t.Fatal("refused below the bound")
		}
	}
	for _, p := range ps {
		wg.Go(func() {
			if v := b.await(context.Background(), p); v.GetStatus() != ProposalResult_STATUS_DECIDED {
				t.Errorf("fate %v", v.GetStatus())
			}
		})
	}
	close(gate)
	wg.Wait()
	total := 0
	for i, n := range sizes {
		total += n
		if n > maxBatch {
			t.Errorf("batch %d has %d transactions", i, n)
		}
	}
	// The first batch has a single proposal, and the later ones are as full as possible.
	if sizes[0] != 1 || len(sizes) != 1+(199+maxBatch-1)/maxBatch || total != 200 {
		t.Errorf("batches of %v", sizes)
	}
}

func TestFullBatcher(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	b := newBatcher(2, 100, 1, func(batch []*proposal) { <-gate; finishAll(batch, ProposalResult_STATUS_DECIDED) })
	large := testProposals(1, 200)[0]
	if v := b.submit(context.Background(), large); v.GetStatus() != ProposalResult_STATUS_BUSY {
		t.Errorf("more bytes than the bound: %v", v.GetStatus())
	}
	ps := testProposals(4, 16)
	if !b.enqueue(ps[0]) {
		t.Fatal("the first was refused")
	}
	await.True(t, "the first batch", func() bool { return ps[0].state.Load() == taken })
	if !b.enqueue(ps[1]) || !b.enqueue(ps[2]) {
		t.Fatal("refused below the bound")
	}
	if b.enqueue(ps[3]) {
		t.Error("a third one was let into a queue of two")
	}
	// A proposal can be withdrawn while it is queued, but not after the batcher has taken it into a batch.
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	if v := b.await(ended, ps[1]); v.GetStatus() != ProposalResult_STATUS_NOT_PROPOSED {
		t.Errorf("withdrawn: %v", v.GetStatus())
	}
	if v := b.await(ended, ps[0]); v.GetStatus() != ProposalResult_STATUS_UNKNOWN {
		t.Errorf("taken: %v", v.GetStatus())
	}
	close(gate)
	b.close()
	if v := b.submit(context.Background(), testProposals(1, 16)[0]); v.GetStatus() != ProposalResult_STATUS_NOT_PROPOSED {
		t.Errorf("after the close: %v", v.GetStatus())
	}
	if b.bytes != 0 {
		t.Errorf("%d bytes are waiting", b.bytes)
	}
}

func TestBatcherLimitsEntries(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var sizes []int
	gate := make(chan struct{})
	b := newBatcher(100, 1<<30, 1, func(batch []*proposal) {
		<-gate
		sum := 0
		for _, p := range batch {
			sum += p.size
		}
		mu.Lock()
		sizes = append(sizes, sum)
		mu.Unlock()
		finishAll(batch, ProposalResult_STATUS_DECIDED)
	})
	defer b.close()
	ps := append(testProposals(8, 200<<10), testProposals(1, 2<<20)...)
	for _, p := range ps {
		if !b.enqueue(p) {
			t.Fatal("refused")
		}
	}
	close(gate)
	for _, p := range ps {
		b.await(context.Background(), p)
	}
	for _, size := range sizes {
		if size > maxBatchBytes && size < 2<<20 {
			t.Errorf("an entry of %d bytes: %v", size, sizes)
		}
	}
}

// A caller of join never gets the result of a request that was sent before join was called.
func TestRounds(t *testing.T) {
	t.Parallel()
	var asked atomic.Uint64
	r := newRounds(time.Minute, func(context.Context) (uint64, error) {
		n := asked.Add(1)
		time.Sleep(100 * time.Microsecond) // long enough for others to come meanwhile
		return n, nil
	})
	defer r.close()
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			for range 100 {
				before := asked.Load()
				got, err := r.join(context.Background())
				if err != nil || got <= before {
					t.Errorf("asked %d before, answer %d (%v)", before, got, err)
				}
			}
		})
	}
	wg.Wait()
	if n := asked.Load(); n >= 800 {
		t.Errorf("%d questions for 800 callers", n)
	}
}

func TestCloseOfRounds(t *testing.T) {
	t.Parallel()
	began := make(chan struct{})
	r := newRounds(time.Minute, func(ctx context.Context) (uint64, error) {
		close(began)
		<-ctx.Done()
		return 0, ctx.Err()
	})
	ctx, cancel := context.WithCancel(context.Background())
	go func() { <-began; cancel() }()
	if _, err := r.join(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("a caller that gave up gets %v", err)
	}
	r.close()
	if _, err := r.join(context.Background()); !errors.Is(err, ErrClosed) {
		t.Errorf("after the close: %v", err)
	}
}

type fixedTime struct {
	ms uint64
	at time.Time
}

func (m *fixedTime) SteadyMs() (uint64, time.Time) { return m.ms, m.at }

func (*fixedTime) Calendar() calendar.Calendar { return calendar.Calendar{} }

func TestClock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		off := time.Hour
		m := &fixedTime{}
		c := &clock{machine: m, logger: slog.New(slog.DiscardHandler), wall: func() time.Time { return time.Now().Add(off) }}
		ms := func() uint64 { return uint64(time.Now().UnixMilli()) }
		own := ms() + uint64(off.Milliseconds())
		if got := c.now(); got != own {
			t.Errorf("before there is any time: %d, want this machine's %d", got, own)
		}
		if c.known() > 0 {
			t.Error("ready without a word from a leader")
		}

		// A follower uses the leader's timestamp, however wrong its own clock is.
		m.ms, m.at = 5_000, time.Now()
		time.Sleep(250 * time.Millisecond)
		if got := c.now(); got != 5_250 {
			t.Errorf("a quarter of a second after the stamp 5000: %d", got)
		}
		c.heard(9_000)
		if got := c.now(); got != 9_000 || c.known() == 0 {
			t.Errorf("the leader says 9000: %d, ready %v", got, c.known() > 0)
		}
		c.heard(100)
		c.heard(0)
		time.Sleep(time.Millisecond)
		if got := c.now(); got != 9_001 {
			t.Errorf("it went back to %d", got)
		}

		// A leader continues from the last replicated time until it has compared its clock with those of a majority.
		if got := c.stamp(); got != 9_001 {
			t.Errorf("stamp without other clocks: %d, want 9001", got)
		}
		c.compare(clocksOf(off, 0, 0))
		if got := c.stamp(); got != 9_001 || c.leap() != ms() {
			t.Errorf("stamp beside clocks that are a leap ahead: %d, want 9001", got)
		}
		c.heard(ms() - calendar.MaxStepMs)
		if got := c.stamp(); got != ms() {
			t.Errorf("stamp %d, want %d", got, ms())
		}
		m.ms, m.at = ms()+2_000, time.Now() // stamped by an earlier leader whose clock is ahead
		time.Sleep(3 * time.Millisecond)
		if got := c.stamp(); got != m.ms+3 {
			t.Errorf("stamp behind a leader that was ahead: %d, want %d", got, m.ms+3)
		}
		// Steady time is now ahead of the voters' clocks, so steady time advances more slowly until the clocks have caught up.
		for range 20 {
			before := c.stamp()
			time.Sleep(time.Second)
			c.compare(clocksOf(off, 0, 0))
			if got := c.stamp(); got < before+800 || got > before+1000 {
				t.Errorf("in one second replicated time went from %d to %d", before, got)
			}
		}
		if got := c.stamp(); got != ms() {
			t.Errorf("replicated time %d has not become right: %d", got, ms())
		}
	})
}

// A process pause distorts one clock comparison, because the leader reads old responses or a member reads old requests.
// That must not be reported as a wrong clock.
func TestPauseIsNoWrongClock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		newClock := func() *clock {
			return &clock{machine: &fixedTime{}, wall: time.Now, logger: slog.New(slog.DiscardHandler)}
		}
		leader, member := newClock(), newClock()
		const pause = 3 * time.Second
		leader.compare(clocksOf(0, -pause, -pause))
		for range 2 * minComparisons { // several announcements per comparison, as happens after an election
			time.Sleep(2 * comparisonPause)
			if warnings := member.agree(leader.announce()); len(warnings) > 0 || member.ahead() != 0 {
				t.Fatalf("after one wrong comparison: %q, and the metric is %v", warnings, member.ahead())
			}
		}
		for range minComparisons {
			time.Sleep(time.Second)
			leader.compare(clocksOf(0, -pause, -pause))
			member.agree(leader.announce())
		}
		if warnings := member.agree(0); len(warnings) != 1 || member.ahead() != pause {
			t.Errorf("the clock stays ahead: %q, and the metric is %v", warnings, member.ahead())
		}
	})
}

// clocksOf returns the responses of voters whose clocks are off by the given offsets.
func clocksOf(off ...time.Duration) []memberStatus {
	out := make([]memberStatus, len(off))
	for i, o := range off {
		if o != silent {
			out[i].clock = reading{uint64(time.Now().Add(o).UnixMilli()), time.Now()}
		}
	}
	return out
}

// silent stands for a voter that does not respond, or whose binary is too old to send its time.
const silent = time.Duration(math.MinInt64)

func TestMajorityTime(t *testing.T) {
	t.Parallel()
	const unknown = silent
	for _, tc := range []struct {
		clocks []time.Duration
		want   time.Duration
	}{
		{[]time.Duration{time.Hour}, time.Hour},
		{[]time.Duration{time.Hour, 0}, 0},
		{[]time.Duration{time.Hour, silent}, unknown},
		{[]time.Duration{time.Hour, 0, time.Second}, time.Second},
		{[]time.Duration{-time.Hour, 0, time.Second}, 0},
		{[]time.Duration{time.Hour, 0, silent}, 0},
		{[]time.Duration{time.Hour, silent, silent}, unknown},
		{[]time.Duration{time.Hour, time.Hour, 0, silent, silent}, 0},
		{[]time.Duration{time.Hour, time.Hour, 0, 0, 0}, 0},
		{nil, unknown},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &clock{machine: &fixedTime{}, wall: time.Now, logger: slog.New(slog.DiscardHandler)}
			c.compare(clocksOf(tc.clocks...))
			want := uint64(0)
			if tc.want != unknown {
				want = uint64(time.Now().Add(tc.want).UnixMilli())
			}
			if got := c.announce(); got != want {
				t.Errorf("clocks off by %v: %d, want %d", tc.clocks, got, want)
			}
		})
	}
}

func TestProposalStatusOf(t *testing.T) {
	t.Parallel()
	for _, err := range []error{raft.ErrNotLeader, raft.ErrLeadershipTransferInProgress, raft.ErrEnqueueTimeout} {
		if got := proposalStatusOf(err); got != ProposalResult_STATUS_NOT_PROPOSED {
			t.Errorf("%v: %v", err, got)
		}
	}
	for _, err := range []error{raft.ErrLeadershipLost, raft.ErrRaftShutdown, raft.ErrAbortedByRestore, errors.New("disk full")} {
		if got := proposalStatusOf(err); got != ProposalResult_STATUS_UNKNOWN {
			t.Errorf("%v: %v", err, got)
		}
	}
}

func TestCheckCompatible(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		oldest, newest, inUse uint32
		why                   string
	}{
		{1, 2, 1, ""},
		{1, 3, 2, ""},
		{2, 3, 2, ""},
		{1, 1, 2, "n9 runs a version that is too old: the cluster uses command version 2, and it knows up to 1: upgrade it"},
		{3, 5, 2, "n9 runs a version that is too new: the cluster uses command version 2, and it knows 3 and up: " +
			"start it with a binary that supports 2, or upgrade the cluster first"},
	} {
		err := checkCompatible(&HelloResponse{Id: "n9", OldestCommand: tc.oldest, NewestCommand: tc.newest}, tc.inUse)
		if tc.why == "" && err != nil || tc.why != "" && (!errors.Is(err, ErrRefused) || err.Error() != tc.why) {
			t.Errorf("from %d to %d, where %d is in use: %v, want %q", tc.oldest, tc.newest, tc.inUse, err, tc.why)
		}
	}
}
