//go:build integration

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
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
