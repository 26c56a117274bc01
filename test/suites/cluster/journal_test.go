package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestKilledAgainAndAgain kills a single node while clients write. No other node has a copy, so each acknowledged change
// must be on its disk.
func TestKilledAgainAndAgain(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1})
	c, n := s.At(0), s.Nodes[0]
	var made []string
	for round := range 12 {
		ctx, cancel := context.WithCancel(t.Context())
		var mu sync.Mutex
		var writers sync.WaitGroup
		begun := make(chan struct{}, 1000)
		for w := range 3 {
			writers.Go(func() {
				for k := 0; ctx.Err() == nil; k++ {
					ns := fmt.Sprintf("r%d_w%d_%d", round, w, k)
					res, err := c.Do(ctx, client.NamespaceRequest(c, nil, ns))
					if err != nil || res.Status != http.StatusOK {
						return
					}
					mu.Lock()
					made = append(made, ns)
					mu.Unlock()
					select {
					case begun <- struct{}{}:
					default:
					}
				}
			})
		}
		for range 10 * (round + 1) {
			<-begun
		}
		err := n.Kill9()
		cancel()
		writers.Wait()
		if err := errors.Join(err, n.Start(), s.AwaitReady(patient(t))); err != nil {
			t.Fatal(err)
		}
	}
	for _, ns := range made {
		must.Do(t, c, http.StatusNoContent, client.Request{Method: http.MethodHead, Path: c.NamespacePath(ns)})
	}
	t.Logf("%d changes", len(made))
}

// TestReturnToTheFirstRelease upgrades one node and goes back. After a crash, the first release would miss the entries in
// the journal, so it must refuse the directory. After a clean stop it can use it.
func TestReturnToTheFirstRelease(t *testing.T) {
	long.Only(t)
	t.Parallel()
	needProcesses(t)
	released := cluster.FirstRelease.MustBinary(t)
	s := start(t, cluster.Options{Binary: released})
	c, i := s.Client(), s.Follower(t)
	n := s.Nodes[i]
	ns := must.Namespace(t, c)
	run := func(binary string) {
		t.Helper()
		n.Binary = binary
		if err := errors.Join(n.Start(), s.AwaitReady(patient(t))); err != nil {
			t.Fatal(err)
		}
		name, _ := must.Table(t, s.At(i), ns)
		if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != must.Load(t, c, ns, name).MetadataLocation {
			t.Errorf("with %q the node has another table", binary)
		}
	}
	stop := func(by func() error) {
		t.Helper()
		if err := by(); err != nil {
			t.Fatal(err)
		}
	}
	term := func() error { return n.Term(await.Timeout) }
	stop(term)
	run("")
	stop(n.Kill9)
	n.Binary = released
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	code, err := n.Exit(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	if words := lastWords(t, n, code); !strings.Contains(words, "format 2") {
		t.Errorf("the first release after a crash: %s", words)
	}
	run("")
	stop(term)
	run(released)
	stop(n.Kill9)
	run("")
	if err := s.Verify(patient(t)); err != nil {
		t.Error(err)
	}
}
