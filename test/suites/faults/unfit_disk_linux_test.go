//go:build faults || long_faults

package faults

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/disk"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

// unfitDisk describes a disk fault that prevents a node from keeping up with the others.
type unfitDisk struct {
	name   string
	faults disk.Faults
	pick   func(*cluster.Cluster, testing.TB) int
	reason string // a regular expression for the node's reason
	warned string // the status warning about the disk
}

var unfitDisks = []unfitDisk{
	{"slow", disk.Faults{Slow: 300 * time.Millisecond}, (*cluster.Cluster).Follower, "behind the leader|disk hangs", "slow disk"},
	{"full", disk.Faults{Full: true}, (*cluster.Cluster).MustLeader, "no space left on device", "no space left on device"},
}

// TestUnfitDisk makes a node unable to follow the others: the disk of a follower gets too slow, or the disk of the leader
// gets full. The node must report that it is not ready, the status must give the reason, and every request to the node
// must get a response.
func TestUnfitDisk(t *testing.T) {
	parallel(t)
	for _, unfit := range unfitDisks {
		t.Run(unfit.name, func(t *testing.T) {
			long.Subtests(t, "slow")
			t.Parallel()
			t.Logf("%+v", unfit.run(t))
		})
	}
}

func BenchmarkLimitUnfitDisk(b *testing.B) {
	for _, unfit := range unfitDisks {
		b.Run(unfit.name, func(b *testing.B) {
			for b.Loop() {
				took := unfit.run(b)
				trial.Limit(b, "unready", took.Unready, 5*time.Second)
				trial.Limit(b, "warning", took.Warning, 5*time.Second)
				trial.Limit(b, "answer", took.Response, 3*time.Second)
			}
		})
	}
}

// reactions records how fast a node reacted to a bad disk. Unready is the time until the node became unready. Warning is the additional time
// until the cluster's status gave the reason. Response is the node's longest response time.
type reactions struct{ Unready, Warning, Response time.Duration }

func (u unfitDisk) run(t testing.TB) (took reactions) {
	// Start a new cluster, which has too little data to flush its state. A node would exit if its disk became full during a flush.
	dir := t.TempDir()
	disks := mountDisks(t, dir)
	c := cluster.Start(t, cluster.Options{Dir: dir})
	tr := trial.New(t, c, c.Client(), load.Options{Namespace: u.name})
	i := u.pick(c, t)
	healthy := c.But(i)
	tr.Go(healthy, trial.Workers)

	// Run at full speed, because even a slow disk may keep up with a paced load.
	endBurst := tr.Load.Burst()
	tr.Inject(func() error { disks[i].Set(u.faults); return nil })
	began := time.Now()
	asking, stop := context.WithCancel(t.Context())
	defer stop()
	var slowest time.Duration
	asked := make(chan error, 1)
	go func() {
		var err error
		slowest, err = askUntilDone(asking, c.At(i), tr.Load, false)
		asked <- err
	}()
	// On a busy machine the disk may even keep up with a burst, so slow it down further until the node falls behind.
	worsen := func() {
		faults := u.faults
		faults.Slow *= 1 + time.Since(began)/(5*time.Second)
		disks[i].Set(faults)
	}
	await.Success(t, "the node to be unready", func() error {
		worsen()
		status, body, err := c.Nodes[i].Get(t.Context(), "/ready")
		if err == nil && status == http.StatusServiceUnavailable && regexp.MustCompile(u.reason).MatchString(body) {
			return nil
		}
		return unexpected(status, body, err)
	})
	took.Unready = time.Since(began)
	await.Success(t, "the status to give the reason", func() error {
		worsen()
		return warned(trial.Context(t), healthy, c.Nodes[i].ID, u.warned)
	})
	took.Warning = time.Since(began) - took.Unready
	endBurst()
	tr.AwaitProgress()
	hold(15*time.Second - time.Since(began))
	stop()
	if err := <-asked; err != nil {
		t.Error(err)
	}
	took.Response = slowest
	disks[i].Set(disk.Faults{})
	tr.Verify(trial.NoFailure)
	return took
}

// warned returns an error unless the cluster's status shows a node as unhealthy and has a warning
// that names the node and contains the text.
func warned(ctx context.Context, c *client.Client, id, text string) error {
	res, err := c.Do(ctx, client.Request{Method: http.MethodGet, Path: "/management/v1/cluster"})
	if err != nil {
		return err
	}
	var status management.ClusterStatus
	if err := res.Decode(&status); err != nil {
		return err
	}
	unhealthy := slices.ContainsFunc(status.Members, func(m management.Member) bool { return m.ID == id && m.Health == "unhealthy" })
	named := slices.ContainsFunc(status.Warnings, func(w string) bool { return strings.HasPrefix(w, id) && strings.Contains(w, text) })
	if !unhealthy || !named {
		return fmt.Errorf("%s", res)
	}
	return nil
}

// askUntilDone reads a table and creates namespaces until ctx ends, and returns the longest response time. It returns an error if a response is
// neither a success nor a refusal with Retry-After. If hangs is set, there is one exception: until the node first refuses a write, writes may have
// an unknown outcome. This is because a leader can propose writes before it notices that its disk hangs.
func askUntilDone(ctx context.Context, c *client.Client, l *load.Load, hangs bool) (slowest time.Duration, err error) {
	table := c.TablePath(l.Namespace(), l.Tables()[0])
	refusesWrites := false
	for i := 0; ctx.Err() == nil; i++ {
		request := client.Request{Method: http.MethodGet, Path: table}
		if i%2 == 1 {
			request = client.NamespaceRequest(c, nil, fmt.Sprintf("%s_%d", l.Namespace(), i))
		}
		began := time.Now()
		own, cancel := context.WithTimeout(context.WithoutCancel(ctx), await.Timeout)
		res, err := c.Do(own, request)
		cancel()
		if err != nil {
			return 0, err
		}
		slowest = max(slowest, time.Since(began))
		refused := res.Status == http.StatusServiceUnavailable && res.Header.Get("Retry-After") != ""
		isWrite := request.Method != http.MethodGet
		refusesWrites = refusesWrites || isWrite && refused
		inFlight := hangs && isWrite && !refusesWrites && res.Status == http.StatusInternalServerError && res.Error().Type == "CommitStateUnknownException"
		if res.Status != http.StatusOK && !refused && !inFlight {
			return 0, fmt.Errorf("%s %s: %s", request.Method, request.Path, res)
		}
		if refused && !isWrite && !strings.Contains(res.Error().Message, "ask another node") {
			return 0, fmt.Errorf("a refusal that does not name the reason: %s", res)
		}
		time.Sleep(20 * time.Millisecond) // the pace of the requests
	}
	return slowest, nil
}
