//go:build faults

package faults

import (
	"context"
	"errors"
	"net/http"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/disk"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// supervisor restarts nodes that exit by themselves, as systemd does. Such an exit is allowed only if the node's disk has failed since the process
// started. The exit can come seconds after the failure, when the disk already works again.
type supervisor struct {
	cluster *cluster.Cluster
	disks   []*disk.Disk // disks[i] belongs to node i; later nodes may have no entry
	errors  []int        // the error count of each disk when its node started
}

func supervise(c *cluster.Cluster, disks []*disk.Disk) *supervisor {
	return &supervisor{cluster: c, disks: disks, errors: make([]int, len(disks))}
}

// start starts a node that has ended.
func (s *supervisor) start(t testing.TB, i int) {
	t.Helper()
	s.errors[i] = s.disks[i].Met()
	must(t, s.cluster.Nodes[i].Start())
}

// diskFailed reports whether a node met a disk error since it started.
func (s *supervisor) diskFailed(i int) bool { return s.disks[i].Met() > s.errors[i] }

// restart restarts every node that has exited by itself. Nodes that the test stopped or killed stay down.
func (s *supervisor) restart(t testing.TB) {
	t.Helper()
	for i := range s.disks {
		n := s.cluster.Nodes[i]
		if n.PID() == 0 || n.Running() {
			continue
		}
		code, err := n.Exit(trial.Context(t))
		must(t, err)
		t.Logf("%s exited with code %d: %s", n.ID, code, lastWords(n))
		if !s.diskFailed(i) {
			t.Errorf("%s exited although its disk did not fail", n.ID)
		}
		if code != 1 {
			t.Errorf("%s exited with code %d; systemd restarts it only after 1", n.ID, code)
		}
		s.start(t, i)
	}
}

// during calls f and meanwhile restarts the nodes that exit by themselves.
func (s *supervisor) during(t testing.TB, f func() error) error {
	t.Helper()
	done := make(chan error, 1)
	go func() { done <- f() }()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
			s.restart(t)
		}
	}
}

// awaitReady waits until all nodes are ready.
func (s *supervisor) awaitReady(t testing.TB) {
	t.Helper()
	ctx := trial.Context(t)
	must(t, s.during(t, func() error {
		return await.Check(ctx, "all nodes to be ready", func(ctx context.Context) error {
			for _, n := range s.cluster.Nodes {
				if err := n.Ready(ctx); err != nil {
					return err
				}
			}
			return nil
		})
	}))
}

// unlessExited filters err, the error of an operation on the process of node i. If the process has exited by itself, unlessExited returns nil.
// Otherwise it returns err. The method supervisor.restart checks whether such an exit was allowed.
func (s *supervisor) unlessExited(t testing.TB, i int, err error) error {
	t.Helper()
	if err == nil {
		return nil
	}
	return await.Check(trial.Context(t), "the process to exit", func(context.Context) error {
		if s.cluster.Nodes[i].Running() {
			return err
		}
		return nil
	})
}

// stop stops a node with SIGTERM. The node must exit with code 0, unless the node was still starting or its disk has failed.
func (s *supervisor) stop(t testing.TB, i int) {
	t.Helper()
	n := s.cluster.Nodes[i]
	status, _, err := n.Get(t.Context(), "/metrics")
	starting := errors.Is(err, syscall.ECONNREFUSED) || err == nil && status == http.StatusServiceUnavailable
	err = n.Term(await.Timeout)
	var exit *exec.ExitError
	if errors.As(err, &exit) && (starting || s.diskFailed(i)) {
		t.Logf("%v, starting: %t, disk failed: %t", err, starting, s.diskFailed(i))
		return
	}
	must(t, err)
}
