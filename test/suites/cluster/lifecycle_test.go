//go:build integration

package cluster_test

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestStateOutlivesAllNodes kills all nodes at once and starts them in another order. All
// acknowledged changes must be there.
func TestStateOutlivesAllNodes(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	want := must.Append(t, c, ns, name)
	for _, n := range s.Nodes {
		if err := n.Kill9(); err != nil {
			t.Fatal(err)
		}
	}
	for i := range s.Nodes {
		if err := s.Nodes[len(s.Nodes)-1-i].Start(); err != nil {
			t.Fatal(err)
		}
	}
	awaitCluster(t, s)
	for i := range s.Nodes {
		if got := must.Load(t, s.At(i), ns, name); got.MetadataLocation != want.MetadataLocation || got.Metadata.Current() != want.Metadata.Current() {
			t.Errorf("node %d has %s, want %s", i, got.MetadataLocation, want.MetadataLocation)
		}
	}
}

// TestLeaderLeavesInOrder stops the leader with SIGTERM while a client writes. The leader exits
// with 0, and no request fails.
func TestLeaderLeavesInOrder(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	name, _ := must.Table(t, c, ns)
	stop := keepCommitting(t, c, ns, name)
	if err := s.Nodes[s.MustLeader(t)].Term(await.Timeout); err != nil {
		t.Error(err)
	}
	s.MustLeader(t)
	t.Logf("the slowest write took %s", slices.Max(stop()).Round(time.Millisecond))
}

// TestWithoutMajority kills two of three nodes. The third node may respond with 503 only if a change was certainly not made. If the change may have
// been made, the node must respond with 500.
func TestWithoutMajority(t *testing.T) {
	const staleness = 500 * time.Millisecond
	s := start(t, cluster.Options{Args: []string{"--max-staleness", staleness.String()}})
	alone := s.MustLeader(t)
	c := s.At(alone)
	ns := must.Namespace(t, c)
	for i, n := range s.Nodes {
		if i != alone {
			if err := n.Kill9(); err != nil {
				t.Fatal(err)
			}
		}
	}
	create := func(name string) client.Request {
		r := client.CreateTableRequest(c, ns, name)
		r.Key = client.NoKey
		return r
	}
	read := func(consistency string) client.Request {
		r := client.Get(c.NamespacePath(ns))
		r.Header = http.Header{"Floeberg-Consistency": {consistency}}
		return r
	}
	// The first change is sent at once, the second after the node has noticed that it is alone, and
	// the third after its state has become too old for bounded reads.
	changes := map[string]<-chan response{"first": ask(t.Context(), c, create("first"))}
	await.True(t, "the node to step down", func() bool {
		return scrape(t, s.Nodes[alone])[`floeberg_raft_state{state="Leader"}`] == 0
	})
	tooOld := time.After(staleness)
	changes["second"] = ask(t.Context(), c, create("second"))
	// The client gives up while its request waits for a leader. The change must not be made
	// later.
	impatient := ask(within(t, 2*time.Second), c, create("left"))
	<-tooOld
	changes["third"] = ask(t.Context(), c, create("third"))
	bounded := ask(t.Context(), c, read("bounded"))
	t.Parallel() // called late, so that other tests run while these requests wait 30 seconds for a leader

	outcomes := map[string]int{}
	for name, change := range changes {
		a := <-change
		if a.err != nil {
			t.Errorf("%s: %v", name, a.err)
			continue
		}
		outcomes[name] = a.res.Status
		retry, kind := a.res.Header.Get("Retry-After"), a.res.Error().Type
		switch a.res.Status {
		case http.StatusServiceUnavailable:
			if retry == "" {
				t.Errorf("%s: 503 without Retry-After", name)
			}
		case http.StatusInternalServerError:
			if retry != "" || kind != "CommitStateUnknownException" {
				t.Errorf("%s: %s, Retry-After %q", name, a.res, retry)
			}
		default:
			t.Errorf("%s, without a majority: %s", name, a.res)
		}
	}
	if a := <-impatient; a.err == nil {
		t.Errorf("a request without a majority was answered at once: %s", a.res)
	}
	if a := <-bounded; a.err != nil {
		t.Error(a.err)
	} else if a.res.Status != http.StatusServiceUnavailable {
		t.Errorf("a bounded read after more than %s: %s", staleness, a.res)
	}
	must.Do(t, c, http.StatusOK, read("stale"))
	must.Do(t, c, http.StatusOK, client.Get("/health"))
	must.Do(t, c, http.StatusServiceUnavailable, client.Get("/ready"))

	for i, n := range s.Nodes {
		if i != alone {
			if err := n.Start(); err != nil {
				t.Fatal(err)
			}
		}
	}
	awaitCluster(t, s)
	must.Do(t, s.Client(), http.StatusOK, client.NamespaceRequest(c, nil, client.NewName("after")))
	must.Do(t, s.Client(), http.StatusNotFound, client.Request{Method: http.MethodHead, Path: c.TablePath(ns, "left")})
	for name, status := range outcomes {
		res := must.Send(t, s.Client(), client.Request{Method: http.MethodHead, Path: c.TablePath(ns, name)})
		if status == http.StatusServiceUnavailable && res.Status != http.StatusNotFound {
			t.Errorf("%s was refused with 503, but was made", name)
		}
		t.Logf("%s: answered %d, afterwards %d", name, status, res.Status)
	}
}

// response is a response or an error.
type response struct {
	res *client.Response
	err error
}

// ask sends a request and returns a channel for its response.
func ask(ctx context.Context, c *client.Client, r client.Request) <-chan response {
	responses := make(chan response, 1)
	go func() {
		res, err := c.Do(ctx, r)
		responses <- response{res, err}
	}()
	return responses
}

// TestPausedLeader pauses the leader's process until the other nodes have elected a new leader, and then resumes the process. The old leader's first
// response must include the writes made meanwhile.
func TestPausedLeader(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	leader := s.Nodes[s.MustLeader(t)]
	if err := leader.Pause(); err != nil {
		t.Fatal(err)
	}
	var others []string
	for _, n := range s.Nodes {
		if n != leader {
			others = append(others, n.URL)
		}
	}
	rest := c.With(func(o *client.Options) { o.URLs = others })
	name, _ := must.Table(t, rest, ns)
	if err := leader.Resume(); err != nil {
		t.Fatal(err)
	}
	deposed := c.With(func(o *client.Options) { o.URLs = []string{leader.URL} })
	must.Load(t, deposed, ns, name)
}

// TestFirstStartInPieces starts the nodes of a new cluster one by one. It restarts one of the nodes before there is a quorum.
func TestFirstStartInPieces(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	s, err := cluster.Prepare(cluster.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.Logs(60))
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	up := func(n *cluster.Node) {
		t.Helper()
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		await.Success(t, n.ID+" to answer", func() error {
			_, _, err := n.Get(t.Context(), "/health")
			return err
		})
	}
	up(s.Nodes[2])
	if err := s.Nodes[2].Ready(t.Context()); err == nil {
		t.Error("one node of three reports that it is ready")
	}
	if err := s.Nodes[2].Kill9(); err != nil {
		t.Fatal(err)
	}
	up(s.Nodes[0])
	up(s.Nodes[2])
	up(s.Nodes[1])
	awaitCluster(t, s)
	// The nodes must have formed a single cluster: a change made through one node must be visible on all nodes.
	ns := must.Namespace(t, s.At(0))
	for i := range s.Nodes {
		must.Do(t, s.At(i), http.StatusOK, client.Get(s.At(i).NamespacePath(ns)))
	}
}

// TestKeyOutlivesNodes checks that a repeated request with the same Idempotency-Key gets the original response. It repeats the request after
// the leader has stopped, and again after all nodes were killed and restarted.
func TestKeyOutlivesNodes(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	r := client.CreateTableRequest(c, ns, "once")
	r.Key = uuid.NewString()
	first := must.Do(t, c, http.StatusOK, r)

	leader := s.Nodes[s.MustLeader(t)]
	if err := leader.Term(await.Timeout); err != nil {
		t.Fatal(err)
	}
	if again := must.Do(t, c, http.StatusOK, r); !first.SameBody(again) {
		t.Errorf("after the leader left: first %s\nagain %s", first, again)
	}
	if err := leader.Start(); err != nil {
		t.Fatal(err)
	}
	for _, n := range s.Nodes {
		if err := n.Kill9(); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range s.Nodes {
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
	}
	awaitCluster(t, s)
	for i := range s.Nodes {
		again := must.Do(t, s.At(i), http.StatusOK, r)
		if !first.SameBody(again) {
			t.Errorf("after all were killed: first %s\nagain %s", first, again)
		}
		must.Load(t, s.At(i), ns, "once")
	}
}
