package cluster_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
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
	if err := s.AwaitReady(within(t, 30*time.Second)); err != nil {
		t.Fatal(err)
	}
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
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	var longest time.Duration
	go func() {
		var errs []error
		for ctx.Err() == nil {
			began := time.Now()
			res, err := c.Commit(t.Context(), ns, name, nil, []client.Object{client.SetProperty("at", began.String())})
			longest = max(longest, time.Since(began))
			if err != nil {
				errs = append(errs, err)
			} else if res.Status != http.StatusOK {
				errs = append(errs, errors.New(res.String()))
			}
		}
		done <- errors.Join(errs...)
	}()
	leader := s.Nodes[s.MustLeader(t)]
	began := time.Now()
	err := leader.Term(20 * time.Second)
	took := time.Since(began)
	s.MustLeader(t)
	cancel()
	if failed := <-done; err != nil || failed != nil {
		t.Errorf("ending the leader: %v\nrequests that failed meanwhile: %v", err, failed)
	}
	t.Logf("the leader ended in %s; the longest write took %s", took.Round(time.Millisecond), longest.Round(time.Millisecond))
}

// TestWithoutMajority kills two of three nodes. The third must answer 503 only if a change was
// not made, and 500 if it may have been made.
func TestWithoutMajority(t *testing.T) {
	t.Parallel() // it mostly waits
	s := start(t, cluster.Options{})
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
	// The first change is sent at once, the others after the node has noticed that it is alone.
	changes := map[string]<-chan answer{
		"first":  askLater(t.Context(), c, 0, create("first")),
		"second": askLater(t.Context(), c, 1500*time.Millisecond, create("second")),
		"third":  askLater(t.Context(), c, 3*time.Second, create("third")),
	}
	bounded := askLater(t.Context(), c, 7*time.Second, read("bounded"))
	// The client gives up while its request waits for a leader. The change must not be made
	// later.
	impatient := askLater(within(t, 4*time.Second), c, 2*time.Second, create("left"))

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
		t.Errorf("a bounded read after more than 5 s: %s", a.res)
	}
	must.Do(t, c, http.StatusOK, read("stale"))
	for path, want := range map[string]int{"/health": http.StatusOK, "/ready": http.StatusServiceUnavailable} {
		if status, _, err := s.Nodes[alone].Get(t.Context(), path); err != nil || status != want {
			t.Errorf("%s without a majority: %d %v, want %d", path, status, err, want)
		}
	}

	for i, n := range s.Nodes {
		if i != alone {
			if err := n.Start(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := s.AwaitReady(within(t, 30*time.Second)); err != nil {
		t.Fatal(err)
	}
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

// answer is a response or an error.
type answer struct {
	res *client.Response
	err error
}

// askLater sends a request after a delay and returns a channel for its answer.
func askLater(ctx context.Context, c *client.Client, after time.Duration, r client.Request) <-chan answer {
	answers := make(chan answer, 1)
	go func() {
		select {
		case <-time.After(after):
		case <-ctx.Done():
		}
		res, err := c.Do(ctx, r)
		answers <- answer{res, err}
	}()
	return answers
}

// TestPausedLeader stops the leader's process until the others have a new one, and continues
// it. Its first answer must include the writes made meanwhile.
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

// TestFirstStartInPieces starts the nodes of a new cluster one by one, and stops and restarts
// one before there is a quorum.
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
		err := cluster.Await(within(t, 10*time.Second), n.ID+" to answer", func(ctx context.Context) error {
			_, _, err := n.Get(ctx, "/health")
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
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
	if err := s.AwaitReady(within(t, 30*time.Second)); err != nil {
		t.Fatal(err)
	}
	// There must be one cluster: all nodes have a change made through one of them.
	ns := must.Namespace(t, s.At(0))
	for i := range s.Nodes {
		must.Do(t, s.At(i), http.StatusOK, client.Get(s.At(i).NamespacePath(ns)))
	}
}

// TestKeyOutlivesNodes repeats a change after a leadership transfer, and after all nodes were
// killed and restarted.
func TestKeyOutlivesNodes(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	c := s.Client()
	ns := must.Namespace(t, c)
	r := client.CreateTableRequest(c, ns, "once")
	r.Key = uuid.NewString()
	first := must.Do(t, c, http.StatusOK, r)

	leader := s.Nodes[s.MustLeader(t)]
	if err := leader.Term(20 * time.Second); err != nil {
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
	if err := s.AwaitReady(within(t, 30*time.Second)); err != nil {
		t.Fatal(err)
	}
	for i := range s.Nodes {
		again := must.Do(t, s.At(i), http.StatusOK, r)
		if !first.SameBody(again) {
			t.Errorf("after all were killed: first %s\nagain %s", first, again)
		}
		must.Load(t, s.At(i), ns, "once")
	}
}
