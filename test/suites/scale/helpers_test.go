//go:build integration

package scale_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

const (
	// tablesEnv sets the number of tables.
	tablesEnv   = "SCALE_TABLES"
	usualTables = 5_000
	// roundsEnv names the environment variable that sets the number of rounds. Each round measures the latency of commits before, during and
	// after a snapshot, and compares the results.
	roundsEnv = "SCALE_ROUNDS"
	// rateEnv sets the commits per second of the background load. The load commits to separate tables.
	rateEnv   = "SCALE_RATE"
	usualRate = 200
	writers   = 40
)

func tables(t *testing.T) int {
	t.Helper()
	return number(t, tablesEnv, usualTables)
}

// number reads a number from the environment.
func number(t *testing.T, name string, usual int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return usual
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s: %q is not a positive number", name, text)
	}
	return n
}

// calmTime returns how long to measure without a snapshot, as a baseline.
func calmTime(count int) time.Duration {
	return min(time.Minute, 2*time.Second+time.Duration(count)*50*time.Microsecond)
}

func leaderOf(t *testing.T, s *cluster.Cluster) *cluster.Node {
	t.Helper()
	i, err := s.Leader(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s.Nodes[i]
}

func must(t *testing.T, c *client.Client, r client.Request) *client.Response {
	t.Helper()
	res, err := c.Do(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	if res.Status != http.StatusOK {
		t.Fatalf("%s %s: %s", r.Method, r.Path, res)
	}
	return res
}

// run runs a command and parses the JSON that it prints.
func run(t *testing.T, into any, addr string, args ...string) {
	t.Helper()
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), binary, args...)
	cmd.Env = append(os.Environ(), "FLOEBERG_ADDR="+addr, "FLOEBERG_KEY="+cluster.Key)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, into)
	}
	if err != nil {
		t.Fatalf("%v: %v: %s", args, err, stderr.String())
	}
}

// load sends commits at a steady rate.
type load struct {
	c     *client.Client
	ticks chan struct{}
	stop  context.CancelFunc
	group sync.WaitGroup

	mu     sync.Mutex
	failed []string
	took   []time.Duration
	missed int
}

func newLoad(t *testing.T, c *client.Client) *load {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &load{c: c, ticks: make(chan struct{}), stop: cancel}
	must(t, c, client.NamespaceRequest(c, nil, "busy"))
	for i := range writers {
		name := fmt.Sprintf("t%d", i)
		must(t, c, client.CreateTableRequest(c, "busy", name))
		l.group.Go(func() { l.write(ctx, name) })
	}
	interval := time.Second / time.Duration(number(t, rateEnv, usualRate))
	l.group.Go(func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			select {
			case l.ticks <- struct{}{}:
			default:
				l.mu.Lock()
				l.missed++
				l.mu.Unlock()
			}
		}
	})
	return l
}

func (l *load) write(ctx context.Context, name string) {
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-l.ticks:
		}
		update := client.Object{"action": "set-properties", "updates": client.Object{"n": strconv.Itoa(n)}}
		begun := time.Now()
		res, err := l.c.Do(context.WithoutCancel(ctx), client.CommitRequest(l.c, "busy", name, nil, []client.Object{update}))
		took := time.Since(begun)
		l.mu.Lock()
		l.took = append(l.took, took)
		switch {
		case err != nil:
			l.failed = append(l.failed, err.Error())
		case res.Status != http.StatusOK:
			l.failed = append(l.failed, res.String())
		}
		l.mu.Unlock()
	}
}

func (l *load) end(t *testing.T) {
	t.Helper()
	l.stop()
	l.group.Wait()
	if len(l.failed) > 0 {
		t.Errorf("%d commits failed, the first with %s", len(l.failed), l.failed[0])
	}
}

// stats are the latencies of commits in a span of time, and the memory of a node.
type stats struct {
	commits, missed    int
	p50, p95, p99, max time.Duration
	over               time.Duration
	// These fields are resident memory in bytes. own is the anonymous memory (RssAnon) at the start of the span, and mapped
	// is the file-backed memory (RssFile) at that time. The Max fields are peaks.
	own, mapped, ownMax, mappedMax, residentMax float64
}

func (f stats) String() string {
	return fmt.Sprintf("%d in %s (%d ticks found all writers busy), P50 %s, P95 %s, P99 %s, worst %s; "+
		"leader's memory up to %.0f MB (its own %.0f → %.0f, of mapped files %.0f → %.0f)",
		f.commits, f.over.Round(time.Second), f.missed, f.p50.Round(10*time.Microsecond), f.p95.Round(10*time.Microsecond),
		f.p99.Round(10*time.Microsecond), f.max.Round(10*time.Microsecond), f.residentMax/1e6, f.own/1e6, f.ownMax/1e6, f.mapped/1e6, f.mappedMax/1e6)
}

func (l *load) during(ctx context.Context, what func(), leader *cluster.Node) stats {
	l.mu.Lock()
	l.took, l.missed = nil, 0
	l.mu.Unlock()
	watched, stop := context.WithCancel(ctx)
	var f stats
	var group sync.WaitGroup
	group.Go(func() {
		for watched.Err() == nil {
			if m, err := memoryOf(leader.PID()); err == nil {
				if f.residentMax == 0 {
					f.own, f.mapped = m["RssAnon"], m["RssFile"]
				}
				f.residentMax, f.ownMax, f.mappedMax = max(f.residentMax, m["VmRSS"]), max(f.ownMax, m["RssAnon"]), max(f.mappedMax, m["RssFile"])
			}
			select {
			case <-watched.Done():
			case <-time.After(200 * time.Millisecond):
			}
		}
	})
	begun := time.Now()
	what()
	over := time.Since(begun)
	l.mu.Lock()
	took, missed := slices.Clone(l.took), l.missed
	l.mu.Unlock()
	stop()
	group.Wait()
	f.over, f.missed = over, missed
	slices.Sort(took)
	f.commits = len(took)
	if len(took) > 0 {
		at := func(q float64) time.Duration { return took[min(int(q*float64(len(took))), len(took)-1)] }
		f.p50, f.p95, f.p99, f.max = at(.50), at(.95), at(.99), took[len(took)-1]
	}
	return f
}

// memoryOf reads the memory usage of a process from /proc, in bytes.
func memoryOf(pid int) (map[string]float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return nil, err
	}
	sizes := make(map[string]float64)
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, ":")
		kb, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(value), "kB")), 64)
		if err == nil {
			sizes[name] = kb * 1024
		}
	}
	return sizes, nil
}
