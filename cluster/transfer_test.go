package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

// lossyDialer connects a node to the others. It can drop a response and close the connection.
type lossyDialer struct {
	dial cluster.Dial

	mu   sync.Mutex
	from string
	due  func() bool // nil while no response is to be dropped
	lost bool
	came int // number of reads that returned data after the drop
}

// loseResponse makes the dialer drop one response from the given address. The dialer drops the first response that arrives while the callback
// returns true. loseResponse itself does not wait.
func (w *lossyDialer) loseResponse(from string, due func() bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.from, w.due = from, due
}

func (w *lossyDialer) seen() (lost bool, came int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost, w.came
}

func (w *lossyDialer) loses(from string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case from != w.from:
	case w.lost:
		w.came++
	case w.due != nil && w.due():
		w.lost = true
		return true
	}
	return false
}

// Dial implements cluster.Dial.
func (w *lossyDialer) Dial(ctx context.Context, to string) (net.Conn, error) {
	conn, err := w.dial(ctx, to)
	if err != nil {
		return nil, err
	}
	return &lossyConn{Conn: conn, way: w, to: to}, nil
}

type lossyConn struct {
	net.Conn
	way *lossyDialer
	to  string
}

var errResponseLost = errors.New("the answer was lost")

func (c *lossyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err == nil && c.way.loses(c.to) {
		return 0, errors.Join(errResponseLost, c.Close())
	}
	return n, err
}

// A transfer without a named target moves leadership only once, even if the leader's response is lost and the request is repeated.
func TestTransferWithALostResponse(t *testing.T) {
	t.Parallel()
	for name, cutOff := range map[string]bool{"the next leader is heard of": false, "the next leader is not heard of at first": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clustertest.Run(t, func(t *testing.T) {
				const asker = 2
				var way lossyDialer
				c := clustertest.Start(t, clustertest.Options{Adjust: quick(2, func(i int, o *cluster.Options) {
					o.HeartbeatTimeout = 2 * time.Second // avoid elections other than the requested one
					if i == asker {
						o.Nonvoter, o.HeartbeatTimeout = true, time.Minute // the node keeps following the leader that it knows
						way.dial, o.Dial = o.Dial, way.Dial
					}
				})})
				leader := c.Leader()
				next := 1 - leader
				was := c.Node(leader)
				term := was.Status().Term
				if cutOff {
					c.Cut(asker, next)
					c.Cut(next, asker)
				}
				way.loseResponse(c.Address(leader), func() bool { return was.Status().State != "Leader" })
				ctx, done := within(t, 20*time.Second), make(chan error, 1)
				go func() { done <- c.Node(asker).Transfer(ctx, "") }()
				if cutOff {
					c.Await("the answer to be lost and the question to be repeated", func() string {
						lost, came := way.seen()
						// Wait for ten reads after the lost response. Ten reads are enough for a new connection to get the response to the repeated
						// request.
						if len(done) == 0 && (!lost || came < 10) {
							return fmt.Sprintf("lost: %t, then came %d times something", lost, came)
						}
						return ""
					})
					c.Heal(asker)
				}
				if err := <-done; err != nil {
					t.Fatal(err)
				}
				c.Await("the other node to lead", func() string {
					if s := c.Node(next).Status(); s.State != "Leader" {
						return s.State
					}
					return ""
				})
				if now := c.Node(next).Status().Term; now != term+1 {
					t.Errorf("the term went from %d to %d: leadership moved %d times", term, now, now-term)
				}
			})
		})
	}
}

// A voter with an empty directory responds to status requests but accepts no entries. A leadership transfer to such a voter
// must not block writes.
func TestTransferToAVoterThatTakesNoEntries(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		blank := -1
		c := clustertest.Start(t, clustertest.Options{Adjust: func(i int, o *cluster.Options) {
			if i == blank {
				o.GossipListen, o.Join, o.BootstrapExpect = "127.0.0.1:1", nil, cluster.NeverBootstrap // the node finds no other node
			}
		}})
		leader := c.Node(c.Leader())
		blank = c.Follower()
		c.EmptyNode(blank)
		c.StartNode(blank)
		mustPropose(t, leader, put("before", "1"))
		time.Sleep(time.Second)
		for i := range 3 {
			if err := leader.Transfer(within(t, 20*time.Second), clustertest.ID(blank)); !errors.Is(err, cluster.ErrRefused) {
				t.Errorf("transfer %d: %v, want a refusal", i, err)
			}
			mustPropose(t, leader, put("after", "1"))
		}
	})
}
