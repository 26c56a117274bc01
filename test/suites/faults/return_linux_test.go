//go:build faults || long_faults

package faults

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/load"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/network"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

var (
	away    = flag.Duration("away", 3*time.Second, "how long a node is at least away under load before it comes back")
	returns = flag.Int("returns", 1, "how often one does")
)

// lackedOnReturn is the number of log entries that a restarted node lacks. Over a bad network, fetching these entries takes longer than the node's
// timeout for finding a leader.
const lackedOnReturn = 700

// shortLogs are flags that make the nodes truncate their Raft logs early, so that a node that was down needs a snapshot.
// They also set the debug level, at which the node writes a log line about that snapshot.
var shortLogs = []string{
	"--raft-trailing-logs", "64", "--raft-snapshot-threshold", "128", "--raft-snapshot-interval", "1s", "--log-level", "debug",
}

// TestLongAway kills a follower and restarts it long after. The follower gets the missing entries from the log or from a snapshot. It must accept no
// client until it has caught up.
func TestLongAway(t *testing.T) {
	parallel(t)
	for name, snapshot := range catchUps {
		t.Run(name, func(t *testing.T) {
			long.Subtests(t, "log")
			t.Parallel()
			longAway(t, snapshot)
		})
	}
}

func BenchmarkLimitLongAway(b *testing.B) {
	for name, snapshot := range catchUps {
		b.Run(name, func(b *testing.B) {
			trial.LimitGaps(b, func(t testing.TB) load.Gaps { return longAway(t, snapshot) })
		})
	}
}

// catchUps lists the ways in which a follower can catch up. The value is true if the follower needs a snapshot.
var catchUps = map[string]bool{"log": false, "snapshot": true}

// longAway repeatedly kills a follower and restarts it much later. For each restart, longAway returns the longest time without a write.
func longAway(t testing.TB, snapshot bool) (gaps load.Gaps) {
	var o cluster.Options
	if snapshot {
		o.Args = shortLogs
	}
	c, tr := trial.Start(t, o)
	for range *returns {
		must(t, c.AwaitReady(trial.Context(t)))
		i := c.Follower(t)
		tr.Inject(c.Nodes[i].Kill9)
		killed, had := time.Now(), readStanding(t, c.But(i)).Commit
		awaitEntries(t, tr, c.But(i), had+lackedOnReturn)
		if snapshot {
			awaitTruncated(t, c, had+lackedOnReturn/2)
		}
		hold(*away - time.Since(killed))
		lacks := readStanding(t, c.But(i)).Commit - had
		began := time.Now()
		must(t, c.Nodes[i].Start())
		opened := shutUntilReady(t, c.Nodes[i])
		tr.AwaitProgress()
		t.Logf("%d entries behind: clients were refused for %s", lacks, opened.Sub(began).Round(time.Millisecond))
		gaps = append(gaps, tr.Load.LongestGap(began, time.Now()))
	}
	tr.Verify(trial.NoFailure)
	if snapshot && !strings.Contains(c.Logs(1<<20), "Installed remote snapshot") {
		t.Error("the node got no snapshot")
	}
	return gaps
}

// awaitEntries runs the load at full speed until the cluster has committed an index.
func awaitEntries(t testing.TB, tr *trial.Trial, c *client.Client, index uint64) {
	t.Helper()
	defer tr.Load.Burst()()
	await.Success(t, fmt.Sprintf("entry %d", index), func() error {
		if commit := readStanding(t, c).Commit; commit < index {
			return fmt.Errorf("the last entry is %d", commit)
		}
		return nil
	})
}

// awaitTruncated waits until no running node has the given index in its log any more.
func awaitTruncated(t testing.TB, c *cluster.Cluster, index uint64) {
	t.Helper()
	for _, n := range c.Nodes {
		if !n.Running() {
			continue
		}
		await.Success(t, n.ID+" to truncate its log", func() error {
			metrics, err := n.Metrics(t.Context())
			if first := metrics["floeberg_raft_log_first_index"]; err == nil && first <= float64(index) {
				err = fmt.Errorf("it begins at %v, not after %d", first, index)
			}
			return err
		})
	}
}

// standing is the state of a cluster as one of its nodes reports it.
type standing struct {
	Commit  uint64 `json:"commit_index"`
	Members []struct {
		ID      string  `json:"id"`
		Applied *uint64 `json:"applied_index"`
	} `json:"members"`
}

func readStanding(t testing.TB, c *client.Client) (s standing) {
	t.Helper()
	res, err := c.Do(trial.Context(t), client.Request{Method: http.MethodGet, Path: "/management/v1/cluster"})
	must(t, err)
	must(t, res.Decode(&s))
	return s
}

// applied returns the last entry that a member has applied, or 0 if the member does not respond.
func (s standing) applied(id string) uint64 {
	for _, m := range s.Members {
		if m.ID == id && m.Applied != nil {
			return *m.Applied
		}
	}
	return 0
}

// shutUntilReady waits until a restarted node accepts clients, and checks that it is ready
// then.
func shutUntilReady(t testing.TB, n *cluster.Node) (opened time.Time) {
	t.Helper()
	status, body := letIn(t, n)
	opened = time.Now()
	if status != http.StatusOK {
		t.Errorf("%s accepted clients before it was ready: %s", n.ID, strings.TrimSpace(body))
	}
	return opened
}

// letIn waits until a node responds to /ready, and returns the response. Until then, the node must refuse connections.
func letIn(t testing.TB, n *cluster.Node) (status int, body string) {
	t.Helper()
	must(t, await.Check(trial.Context(t), n.ID+" to accept clients", func(ctx context.Context) (err error) {
		status, body, err = n.Get(ctx, "/ready")
		if err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("%s must refuse connections, got %v", n.ID, err)
		}
		return err
	}))
	return status, body
}

func BenchmarkLimitSlowReturn(b *testing.B) {
	trial.LimitGaps(b, func(t testing.TB) load.Gaps { return slowReturn(t, 10*time.Second) })
}

func slowReturn(t testing.TB, stopWithin time.Duration) load.Gaps {
	m := mesh(t, 3, cluster.Options{})
	i := m.Follower(t)
	n, but := m.Nodes[i], m.But(i)
	had := readStanding(t, but).Commit
	must(t, n.Kill9())

	busy := trial.New(t, m.Cluster, but, load.Options{Namespace: "busy"})
	busy.Go(but, 4*trial.Workers)
	awaitEntries(t, busy, but, had+lackedOnReturn)
	busy.Stop()

	far := others(m.Cluster, i)
	for _, other := range far {
		m.network.Between(i, other, network.Link{Delay: 100 * time.Millisecond})
	}
	// comingBack starts the node and returns when it has begun to catch up.
	comingBack := func() {
		t.Helper()
		must(t, n.Start())
		from := had
		must(t, await.Check(trial.Context(t), n.ID+" to catch up", func(context.Context) error {
			if now := readStanding(t, but).applied(n.ID); now > from {
				had = now
				return nil
			}
			return errors.New("no progress")
		}))
		// Accept status 200 too, because the node may have caught up in the meantime.
		if status, body, err := n.Get(t.Context(), "/ready"); status != http.StatusOK && !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a node that catches up must refuse connections, got %d %s %v", status, body, err)
		}
	}
	comingBack()
	must(t, kill(m.Cluster, far...))
	// If the node caught up before the kill, it remains ready until it notices that the leader is gone.
	status, body := letIn(t, n)
	await.True(t, n.ID+" to miss the leader", func() bool {
		if status == http.StatusOK {
			status, body = letIn(t, n)
		}
		return status != http.StatusOK
	})
	if status != http.StatusServiceUnavailable || !strings.Contains(body, "leader") {
		t.Errorf("without the others: %d %s", status, body)
	}
	own := m.At(i)
	res, err := own.Do(trial.Context(t), client.Request{
		Method: http.MethodGet, Path: own.NamespacePath(), Header: http.Header{"Floeberg-Consistency": {"stale"}},
	})
	if err != nil || res.Status != http.StatusOK {
		t.Errorf("a stale read without the others: %v %v", res, err)
	}
	must(t, n.Kill9())
	restart(t, m.Cluster, far...)
	for _, other := range far {
		must(t, await.Check(trial.Context(t), "the others to be ready", m.Nodes[other].Ready))
	}

	calm := trial.New(t, m.Cluster, but, load.Options{Namespace: "calm", Pause: 100 * time.Millisecond})
	calm.Go(m.Client(), trial.Workers)
	calm.AwaitProgress()
	comingBack()
	must(t, n.Term(stopWithin))
	calm.AwaitProgress()
	began := time.Now()
	comingBack()
	opened := shutUntilReady(t, n)
	m.network.Heal() // from here on, the bad network would only slow the test down
	t.Logf("clients were refused for %s", opened.Sub(began).Round(time.Millisecond))
	calm.Stop()
	gap := calm.Load.LongestGap(began, time.Now())
	busy.Verify(trial.NoFailure)
	calm.Verify(trial.NoFailure)
	return load.Gaps{gap}
}
