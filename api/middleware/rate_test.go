package middleware_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/middleware"
)

// clock is a fake clock that only the test advances.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func newClock() *clock { return &clock{now: time.Unix(1_800_000_000, 0)} }

func (c *clock) time() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) pass(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

func rates(t *testing.T, opts middleware.RateOptions) *middleware.Rates {
	t.Helper()
	return middleware.NewRates(opts)
}

// wait returns the retry delay of a refusal in seconds, or 0 if the request was allowed.
func wait(t *testing.T, err error) int {
	t.Helper()
	if err == nil {
		return 0
	}
	var refused *middleware.RateError
	if !errors.As(err, &refused) || !errors.Is(err, middleware.ErrTooMany) {
		t.Fatalf("got %v", err)
	}
	return refused.Seconds()
}

func TestRateOfAPrincipal(t *testing.T) {
	t.Parallel()
	c := newClock()
	refused := 0
	r := rates(t, middleware.RateOptions{PerPrincipal: 2, Now: c.time, Limited: func(limit string) {
		if limit != middleware.LimitPrincipal {
			t.Errorf("told of %s", limit)
		}
		refused++
	}})
	// The burst is ten seconds' worth of requests. After it, two requests per second are allowed.
	for i := range 20 {
		h := http.Header{}
		if n := wait(t, r.LimitPrincipal(h, "a")); n != 0 {
			t.Fatalf("request %d: wait %d s", i, n)
		}
		want := fmt.Sprintf(`"principal";r=%d;t=%d`, 19-i, (i+2)/2)
		if h.Get("RateLimit") != want || h.Get("RateLimit-Policy") != `"principal";q=20;w=10` {
			t.Fatalf("request %d: %v, want %s", i, h, want)
		}
	}
	h := http.Header{}
	if n := wait(t, r.LimitPrincipal(h, "a")); n != 1 || h.Get("RateLimit") != `"principal";r=0;t=10` {
		t.Errorf("wait %d s, %v", n, h)
	}
	if n := wait(t, r.LimitPrincipal(http.Header{}, "b")); n != 0 {
		t.Errorf("another one waits %d s", n)
	}
	// The advised delay is long enough, and refused requests don't count toward the limit.
	for range 100 {
		_ = r.LimitPrincipal(http.Header{}, "a")
	}
	c.pass(time.Second)
	for range 2 {
		if n := wait(t, r.LimitPrincipal(http.Header{}, "a")); n != 0 {
			t.Errorf("still waits %d s", n)
		}
	}
	if n := wait(t, r.LimitPrincipal(http.Header{}, "a")); n != 1 {
		t.Errorf("a third one a second: %d", n)
	}
	if refused != 102 {
		t.Errorf("told of %d refusals", refused)
	}
}

// Nodes share a limit: together they allow as many requests as a single node would.
func TestNodesShareALimit(t *testing.T) {
	t.Parallel()
	c, nodes := newClock(), 1
	r := rates(t, middleware.RateOptions{PerPrincipal: 30, Now: c.time, Nodes: func() int { return nodes }})
	taken := func() (n int) {
		for wait(t, r.LimitPrincipal(http.Header{}, "a")) == 0 {
			n++
		}
		return n
	}
	if n := taken(); n != 300 {
		t.Errorf("one node allows %d", n)
	}
	nodes = 3
	c.pass(time.Second)
	if n := taken(); n != 10 && n != 30 {
		t.Errorf("one of three allows %d in a second", n)
	}
	c.pass(time.Minute)
	if n := taken(); n != 100 {
		t.Errorf("one of three allows %d at once", n)
	}
	nodes = 0 // a node that sees no members still counts itself
	c.pass(time.Minute)
	_ = taken() // use up the old burst; the larger one fills gradually
	c.pass(time.Minute)
	if n := taken(); n != 300 {
		t.Errorf("the last one allows %d", n)
	}
	// With more nodes than requests per second, each node still allows an occasional request.
	few := rates(t, middleware.RateOptions{PerPrincipal: 1, Now: c.time, Nodes: func() int { return 100 }})
	if n := wait(t, few.LimitPrincipal(http.Header{}, "a")); n != 0 {
		t.Errorf("the first one waits %d s", n)
	}
	if n := wait(t, few.LimitPrincipal(http.Header{}, "a")); n != 100 {
		t.Errorf("wait %d s", n)
	}
}

func TestFailuresFromAnAddress(t *testing.T) {
	t.Parallel()
	c := newClock()
	r := rates(t, middleware.RateOptions{Failures: 1, Now: c.time})
	addr := netip.MustParseAddr
	if r.Suspicious(addr("1.2.3.4")) {
		t.Error("doubtful before anything failed")
	}
	for i := range 10 {
		if n := wait(t, r.Failed(addr("1.2.3.4"))); n != 0 {
			t.Fatalf("failure %d: wait %d s", i, n)
		}
	}
	if n := wait(t, r.Failed(addr("::ffff:1.2.3.4"))); n != 1 {
		t.Errorf("mapped into IPv6 it waits %d s", n)
	}
	if !r.Suspicious(addr("1.2.3.4")) || r.Suspicious(addr("1.2.3.5")) {
		t.Error("the wrong one is doubtful")
	}
	c.pass(time.Second)
	if r.Suspicious(addr("1.2.3.4")) {
		t.Error("it stays doubtful")
	}
	// The addresses of one IPv6 subscriber network share a limit.
	for i := range 11 {
		n := wait(t, r.Failed(addr(fmt.Sprintf("2001:db8:1:2::%x", i+1))))
		if (n != 0) != (i == 10) {
			t.Errorf("address %d of a line: wait %d s", i, n)
		}
	}
	if n := wait(t, r.Failed(addr("2001:db8:1:3::1"))); n != 0 {
		t.Errorf("another line waits %d s", n)
	}
}

// The rate limiter's memory is bounded, regardless of the requests of unauthenticated clients.
func TestMemoryOfRatesIsBounded(t *testing.T) {
	t.Parallel()
	c := newClock()
	r := rates(t, middleware.RateOptions{Failures: 1, Keys: 100, Now: c.time})
	for i := range 20_000 {
		_ = r.Failed(netip.AddrFrom4([4]byte{10, byte(i >> 16), byte(i >> 8), byte(i)}))
	}
	if n := middleware.Remembered(r); n > 1000 {
		t.Errorf("%d addresses are remembered", n)
	}
}

func TestNoRates(t *testing.T) {
	t.Parallel()
	r := rates(t, middleware.RateOptions{})
	for range 1000 {
		h := http.Header{}
		if err := errors.Join(r.LimitPrincipal(h, "a"), r.Failed(netip.Addr{})); err != nil || len(h) > 0 {
			t.Fatalf("%v, %v", err, h)
		}
	}
	if r.Suspicious(netip.Addr{}) {
		t.Error("doubtful")
	}
}
