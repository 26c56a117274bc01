//go:build faults || long_faults

package faults

import (
	"context"
	"errors"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/disk"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// TestDiskHangs lets the leader's disk hang under load: first the whole disk, and then single files. The other nodes take
// over without a failed request. The node responds to every request, says why it is not ready, and resumes when its disk
// recovers.
func TestDiskHangs(t *testing.T) {
	parallel(t)
	h := startHanging(t, "--raft-snapshot-threshold", "64", "--raft-snapshot-interval", "1s") // a snapshot flushes the state to disk
	for _, files := range []struct{ name, only, named string }{
		{"disk", "", "disk hangs"},
		{"audit", "audit", "an access to the audit log"},
		{"state", "state", "an access to the state"},
	} {
		t.Run(files.name, func(t *testing.T) {
			long.Subtests(t, "audit", "state")
			t.Logf("%+v", h.hangLeader(t, files.name, files.only, files.named))
		})
	}
	t.Run("stop", func(t *testing.T) {
		long.Only(t)
		h.stopFollower(t)
	})
}

func BenchmarkLimitDiskHangs(b *testing.B) {
	for b.Loop() {
		took := startHanging(b).hangLeader(b, "disk", "", "disk hangs")
		trial.Limit(b, "gap", took.Gap, 5*time.Second)
		trial.Limit(b, "unready", took.Unready, 5*time.Second)
		trial.Limit(b, "answer", took.Response, 5*time.Second)
	}
}

// hanging is a cluster whose disks can hang.
type hanging struct {
	*cluster.Cluster
	disks []*disk.Disk
}

func startHanging(t testing.TB, args ...string) hanging {
	dir := t.TempDir()
	disks := mountDisks(t, dir)
	return hanging{cluster.Start(t, cluster.Options{Dir: dir, Args: args}), disks}
}

// hangTimes holds three durations: the longest gap between writes, the time until the node became unready, and the node's
// slowest response.
type hangTimes struct{ Gap, Unready, Response time.Duration }

func (h hanging) hangLeader(t testing.TB, name, only, named string) (took hangTimes) {
	tr := trial.New(t, h.Cluster, h.Client(), load.Options{Namespace: name})
	i := h.MustLeader(t)
	n := h.Nodes[i]
	tr.Go(h.But(i), trial.Workers)
	asking, stop := context.WithCancel(t.Context())
	defer stop()
	asked := make(chan error, 1)
	var slowest time.Duration
	go func() {
		var err error
		slowest, err = askUntilDone(asking, h.At(i), tr.Load, true)
		asked <- err
	}()
	tr.Inject(func() error { h.disks[i].Set(disk.Faults{Hangs: true, Only: only}); return nil })
	defer h.disks[i].Set(disk.Faults{})
	began := time.Now()
	awaitUnready(t, n, named)
	took.Unready = time.Since(began)
	tr.AwaitProgress()
	if leader := h.MustLeader(t); leader == i {
		t.Errorf("%s still leads", n.ID)
	}
	for _, through := range []*client.Client{h.But(i), h.At(i)} {
		await.Success(t, "the status to name the disk", func() error { return warned(trial.Context(t), through, n.ID, named) })
	}
	metrics, err := n.Metrics(trial.Context(t))
	must(t, err)
	if hang, leads := metrics["floeberg_disk_hang_seconds"], metrics[`floeberg_raft_state{state="Leader"}`]; hang < 2 || leads != 0 {
		t.Errorf("the metrics show a hang of %v s, and leader: %v", hang, leads)
	}
	stop()
	if err := <-asked; err != nil {
		t.Error(err)
	}
	h.disks[i].Set(disk.Faults{})
	tr.Verify(trial.NoFailure)
	took.Gap, took.Response = tr.Gaps().Worst(), slowest
	return took
}

// stopFollower stops a follower while the follower's disk hangs. The follower must exit without being killed, and must log the reason. After
// the disk has recovered, the follower must start again from its existing files.
func (h hanging) stopFollower(t *testing.T) {
	tr := trial.New(t, h.Cluster, h.Client(), load.Options{Namespace: "stop"})
	i := h.Follower(t)
	n := h.Nodes[i]
	tr.Go(h.But(i), 2)
	tr.Inject(func() error { h.disks[i].Set(disk.Faults{Hangs: true}); return nil })
	defer h.disks[i].Set(disk.Faults{})
	awaitUnready(t, n, "disk hangs")
	var exit *exec.ExitError
	if err := n.Term(await.Timeout); !errors.As(err, &exit) || exit.ExitCode() != 1 || !strings.Contains(lastWords(n), "the disk hangs") {
		t.Errorf("the stop: %v: %s", err, lastWords(n))
	}
	h.disks[i].Set(disk.Faults{})
	restart(t, h.Cluster, i)
	tr.Verify(trial.NoFailure)
}

// awaitUnready waits until a node reports that it is not ready, with the given reason.
func awaitUnready(t testing.TB, n *cluster.Node, reason string) {
	t.Helper()
	await.Success(t, n.ID+" to be unready", func() error {
		status, body, err := n.Get(trial.Context(t), "/ready")
		if err == nil && status == http.StatusServiceUnavailable && strings.Contains(body, reason) {
			return nil
		}
		return unexpected(status, body, err)
	})
}
