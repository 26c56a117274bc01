package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// disturb transfers leadership, isolates leaders and crashes them until the context ends.
func disturb(ctx context.Context, t *testing.T, c *clustertest.Cluster, random *rand.Rand) {
	t.Helper()
	for kind := 0; ; kind++ {
		select {
		case <-time.After(time.Duration(20+random.IntN(100)) * time.Millisecond):
		case <-ctx.Done():
			return
		}
		leader := c.Leader()
		switch kind % 3 {
		case 0:
			if err := c.Node(leader).Transfer(ctx, ""); err != nil && ctx.Err() == nil {
				t.Logf("transfer: %v", err) // another election came first
			}
		case 1:
			c.Isolate(leader)
			select {
			case <-time.After(800 * time.Millisecond):
			case <-ctx.Done():
			}
			c.Heal(leader)
		case 2:
			c.KillNode(leader)
			c.StartNode(leader)
		}
	}
}

// think pauses a client between two requests. This limits the load, and lets time advance even if a node refuses every request immediately.
func think(random *rand.Rand) { time.Sleep(time.Duration(random.Int64N(int64(8 * time.Millisecond)))) }

// No transaction is proposed twice, even while leaders fail. Each transaction has the precondition that it has not been applied before, so a
// second copy would be rejected and would fail the test.
func TestProposalsAreAppliedOnce(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		var wg sync.WaitGroup
		var mu sync.Mutex
		unknown := make(map[string]bool)
		total := 0
		for client := range 6 {
			random := rand.New(rand.NewPCG(seed, uint64(client)+10))
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					think(random)
					n := c.Node((client + i) % 3)
					if n == nil {
						continue // this node is down; another one takes the next request
					}
					name := fmt.Sprintf("c%d-%d", client, i)
					limit, done := context.WithTimeout(context.Background(), 10*time.Second)
					r, err := n.Propose(limit, put(name, name, absent(name)))
					done()
					mu.Lock()
					total++
					switch {
					case errors.Is(err, cluster.ErrUnknown):
						unknown[name] = true // its node was killed while it waited
					case errors.Is(err, cluster.ErrUnavailable):
					case err != nil:
						t.Errorf("%s: %v", name, err)
					case r.Outcome != command.Applied:
						t.Errorf("%s through %s: %v (precondition %d)", name, n.ID(), r.Outcome, r.Failed)
					}
					mu.Unlock()
				}
			})
		}
		disturb(ctx, t, c, rand.New(rand.NewPCG(seed, 1)))
		wg.Wait()
		c.StartAll()
		c.WaitReady()
		t.Logf("%d proposals, %d of unknown outcome", total, len(unknown))
		sumsAgree(t, c)
	})
}

type access struct {
	key      string
	write    bool
	from, to string
}

type response struct {
	value   string // the result of a read
	applied bool   // the result of a write
	unknown bool
}

// register is the model for the linearizability check: one key with reads and compare-and-set. All written values are unique.
var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byKey := make(map[string][]porcupine.Operation)
		for _, op := range history {
			k := op.Input.(access).key
			byKey[k] = append(byKey[k], op)
		}
		var out [][]porcupine.Operation
		for _, ops := range byKey {
			out = append(out, ops)
		}
		return out
	},
	Init: func() any { return "" },
	Step: func(s, input, output any) (bool, any) {
		value, in, out := s.(string), input.(access), output.(response)
		switch {
		case !in.write:
			return out.value == value, value
		case out.unknown:
			// A write with an unknown outcome may take effect at any time after its call, even at the very end.
			if value == in.from {
				return true, in.to
			}
			return true, value
		case out.applied:
			return value == in.from, in.to
		default:
			return value != in.from, value
		}
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
}

// Reads and writes through all nodes are linearizable while leaders fail.
func TestLinearizability(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{})
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		var order atomic.Int64 // orders calls and returns, because many have the same virtual time
		var mu sync.Mutex
		var history []porcupine.Operation
		var forever []int // operations of unknown outcome have no end
		record := func(client int, call int64, in access, out response) {
			mu.Lock()
			defer mu.Unlock()
			if out.unknown {
				forever = append(forever, len(history))
			}
			history = append(history, porcupine.Operation{
				ClientId: client, Input: in, Call: call, Output: out, Return: order.Add(1),
			})
		}
		var wg sync.WaitGroup
		for client := range 6 {
			random := rand.New(rand.NewPCG(seed, uint64(client)+10))
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					think(random)
					n := c.Node(random.IntN(3))
					if n == nil {
						continue
					}
					name := fmt.Sprintf("k%d", random.IntN(4))
					oneRound(t, n, client, i, name, &order, record)
				}
			})
		}
		disturb(ctx, t, c, rand.New(rand.NewPCG(seed, 2)))
		wg.Wait()
		end := order.Add(1)
		for _, i := range forever {
			history[i].Return = end
		}
		t.Logf("%d operations, %d of unknown outcome", len(history), len(forever))
		if !porcupine.CheckOperations(register, history) {
			t.Error("the history is not linearizable")
		}
	})
}

func oneRound(t *testing.T, n *cluster.Node, client, i int, name string, order *atomic.Int64,
	record func(int, int64, access, response),
) {
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Second)
	defer cancel()
	call := order.Add(1)
	value, revision, err := read(ctx, n, cluster.Linearizable, name)
	if err != nil {
		return // a failed read does not constrain the history
	}
	record(client, call, access{key: name}, response{value: value})
	if i%2 == 1 {
		return
	}
	pre := absent(name)
	if revision > 0 {
		pre = atRevision(name, revision)
	}
	in := access{key: name, write: true, from: value, to: fmt.Sprintf("%d-%d", client, i)}
	call = order.Add(1)
	r, err := n.Propose(ctx, put(name, in.to, pre))
	switch {
	case errors.Is(err, cluster.ErrUnknown):
		record(client, call, in, response{unknown: true})
	case errors.Is(err, cluster.ErrUnavailable):
		// The write was not applied and never will be, so leave it out of the history.
	case err != nil:
		t.Errorf("propose: %v", err)
	case r.Outcome == command.Expired:
	default:
		record(client, call, in, response{applied: r.Outcome == command.Applied})
	}
}
