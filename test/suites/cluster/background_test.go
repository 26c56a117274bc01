//go:build integration

package cluster_test

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
)

// pace is the pause between two requests of a client that works in the background. Without it, the
// client and the nodes would take all processors.
const pace = 10 * time.Millisecond

// repeat calls the given function in a background loop, with a pause between the calls. The loop ends when the caller calls stop, or when the
// test ends. The stop function waits for the last call to return.
func repeat(t testing.TB, work func()) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			work()
			select {
			case <-ctx.Done():
				return
			case <-time.After(pace):
			}
		}
	})
	t.Cleanup(running.Wait)
	return func() {
		cancel()
		running.Wait()
	}
}

// keepCommitting commits to a table repeatedly until stop is called. stop returns the duration of each commit. Every commit must succeed.
func keepCommitting(t testing.TB, c *client.Client, ns, name string) (stop func() []time.Duration) {
	var took []time.Duration
	end := repeat(t, func() {
		ctx, cancel := context.WithTimeout(t.Context(), await.Timeout)
		defer cancel()
		began := time.Now()
		res, err := c.Commit(ctx, ns, name, nil, []client.Object{client.SetProperty("at", began.String())})
		took = append(took, time.Since(began))
		if err := status(res, err, http.StatusOK); err != nil && t.Context().Err() == nil {
			t.Errorf("a commit in the background: %v", err)
		}
	})
	return func() []time.Duration {
		end()
		return took
	}
}

// startLoad starts clients that read and change tables through all nodes. The returned function lets the clients send some more requests, stops
// them, and checks that every request got a normal response.
func startLoad(t *testing.T, c *cluster.Cluster) (finish func()) {
	t.Helper()
	l, err := load.New(patient(t), c.Client(), load.Options{Pause: 5 * pace})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	l.Go(ctx, c.Client(), 6)
	return func() {
		t.Helper()
		if err := l.AwaitProgress(patient(t)); err != nil {
			t.Error(err)
		}
		cancel()
		l.Wait()
		if _, err := l.Last(patient(t), c.Client()); err != nil {
			t.Error(err)
		}
		report := l.Report()
		t.Log(report)
		for _, err := range append(report.Failed, report.Wrong...) {
			t.Error(err)
		}
		if report.Codes["200"] == 0 {
			t.Error("no request succeeded")
		}
		if err := l.History.Check(await.Timeout); err != nil {
			t.Error(err)
		}
		if err := c.Verify(patient(t)); err != nil {
			t.Error(err)
		}
	}
}
