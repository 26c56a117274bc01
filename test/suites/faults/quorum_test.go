//go:build faults

package faults

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestQuorumLost kills two of three nodes under load. The third refuses changes without applying them, serves reads that may be stale, and reports
// why it is not ready. When the killed nodes are back, everything works again.
func TestQuorumLost(t *testing.T) {
	parallel(t)
	loseQuorum(t)
}

// BenchmarkLimitQuorumLost checks that a node without a quorum responds within 45 seconds. The node's request timeout is 30 seconds.
func BenchmarkLimitQuorumLost(b *testing.B) {
	for b.Loop() {
		trial.Limit(b, "answer", loseQuorum(b), 45*time.Second)
	}
}

// loseQuorum kills two of three nodes, and sends requests to the remaining node. It returns how long that node took to respond to all of these
// requests.
func loseQuorum(t testing.TB) time.Duration {
	// Bounded reads succeed until the node's state is older than this limit.
	c := cluster.Start(t, cluster.Options{Args: []string{"--max-staleness", "5m"}})
	alone := c.Follower(t)
	gone := others(c, alone)
	// Send no requests to the third node until the quorum is lost. Otherwise that node could acknowledge a write before it has applied the write
	// itself, and would then refuse bounded reads.
	tr := trial.New(t, c, c.But(alone), load.Options{})
	l := tr.Load
	tr.Go(c.But(alone), trial.Workers/2)
	tr.Inject(func() error { return kill(c, gone...) })
	tr.Go(c.Client(), trial.Workers/2)
	await.Success(t, "the node to report that it is not ready", func() error {
		status, body, err := c.Nodes[alone].Get(t.Context(), "/ready")
		if err == nil && status == http.StatusServiceUnavailable && strings.Contains(body, "leader") {
			t.Logf("/ready: %s", strings.TrimSpace(body))
			return nil
		}
		return unexpected(status, body, err)
	})

	last := c.At(alone)
	ask := func(r client.Request) <-chan *client.Response {
		response := make(chan *client.Response, 1)
		go func() {
			defer close(response)
			asked := time.Now()
			res, err := last.Do(trial.Context(t), r)
			if err != nil {
				t.Errorf("without a majority: %v", err)
				return
			}
			t.Logf("%s %s (%s) was answered with %d after %s", r.Method, r.Path, r.Header.Get("Floeberg-Consistency"), res.Status, time.Since(asked).Round(time.Millisecond))
			response <- res
		}()
		return response
	}
	read := func(consistency string) client.Request {
		return client.Request{
			Method: http.MethodGet, Path: last.TablePath(l.Namespace(), l.Tables()[0]),
			Header: http.Header{"Floeberg-Consistency": {consistency}},
		}
	}
	began := time.Now()
	create := ask(client.CreateTableRequest(last, l.Namespace(), "refused"))
	current := ask(read("linearizable"))
	for what, response := range map[string]struct {
		res  <-chan *client.Response
		want int
	}{
		"a change":            {create, http.StatusServiceUnavailable},
		"a linearizable read": {current, http.StatusServiceUnavailable},
		"a bounded read":      {ask(read("bounded")), http.StatusOK},
		"a stale read":        {ask(read("stale")), http.StatusOK},
	} {
		res := <-response.res
		if res == nil {
			continue // already reported above
		}
		if res.Status != response.want || res.Status == http.StatusServiceUnavailable && res.Header.Get("Retry-After") == "" {
			t.Errorf("%s without a majority: want %d, got %s, Retry-After %q", what, response.want, res, res.Header.Get("Retry-After"))
		}
	}
	waited := time.Since(began)

	restart(t, c, gone...)
	tr.Verify(trial.Trouble)
	look := client.Request{Method: http.MethodHead, Path: last.TablePath(l.Namespace(), "refused")}
	if res, err := last.Do(trial.Context(t), look); err != nil || res.Status != http.StatusNotFound {
		t.Errorf("a refused change was made: %v %v", res, err)
	}
	return waited
}
