//go:build upgrades

package failover

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	check "github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/trial"
)

var (
	turns     = flag.Int("turns", 9, "how often BenchmarkBesideEtcd injects each fault")
	chartFile = flag.String("chart", "", "the SVG file for the chart of BenchmarkBesideEtcd")
)

// system is a cluster of three processes.
type system interface {
	// leader waits until all nodes serve, and returns the one that leads.
	leader(b *testing.B) int
	// write reports whether a write through a node was acknowledged.
	write(ctx context.Context, node int) bool
	pid(node int) int
	// restart kills a node if it runs, and starts it.
	restart(b *testing.B, node int)
}

// catalog is a cluster of floeberg with a table for each node.
type catalog struct {
	*cluster.Cluster
	namespace string
	tables    []string
	clients   []*client.Client
}

func newCatalog(b *testing.B, nodes *cluster.Cluster) *catalog {
	c := &catalog{Cluster: nodes, namespace: check.Namespace(b, nodes.Client())}
	for i := range c.Nodes {
		table, _ := check.Table(b, c.Client(), c.namespace)
		c.tables, c.clients = append(c.tables, table), append(c.clients, c.At(i))
	}
	return c
}

func (c *catalog) pid(node int) int { return c.Nodes[node].PID() }

func (c *catalog) leader(b *testing.B) int {
	must(b, c.AwaitReady(trial.Context(b)))
	return c.MustLeader(b)
}

func (c *catalog) restart(b *testing.B, node int) {
	must(b, c.Nodes[node].Kill9())
	must(b, c.Nodes[node].Start())
}

func (c *catalog) write(ctx context.Context, node int) bool {
	updates := []client.Object{client.SetProperty("value", client.NewName("v"))}
	res, err := c.clients[node].Commit(ctx, c.namespace, c.tables[node], nil, updates)
	return err == nil && res.Status == http.StatusOK
}

// mixedCatalog is a cluster in which one node runs the last release. The benchmark makes sure that this node is a follower whenever it injects a
// fault.
type mixedCatalog struct{ *catalog }

func (c mixedCatalog) leader(b *testing.B) int {
	for c.catalog.leader(b) == 0 {
		must(b, c.Nodes[0].Term(time.Minute))
		must(b, c.Nodes[0].Start())
	}
	return c.MustLeader(b)
}

// timeline has the times of the acknowledged writes in order, relative to the start of a fault.
type timeline []time.Duration

// gap returns the longest time without a write after the fault.
func (l timeline) gap() (longest time.Duration) {
	for i := 1; i < len(l); i++ {
		longest = max(longest, l[i]-max(l[i-1], 0))
	}
	return longest
}

// measureFailover sends a signal to the leader, and returns the times of the acknowledged writes around that signal. Each follower has one
// client, which writes with pauses of 10 ms.
func measureFailover(b *testing.B, s system, signal syscall.Signal) timeline {
	leader, ctx := s.leader(b), trial.Context(b)
	fault := time.Now().Add(time.Second + rand.N(time.Second/2))
	var writes [2]timeline
	var clients sync.WaitGroup
	for i := range writes {
		clients.Go(func() {
			for backoff.Sleep(ctx, 10*time.Millisecond) {
				if !s.write(ctx, (leader+1+i)%3) {
					continue
				}
				writes[i] = append(writes[i], time.Since(fault))
				if time.Since(fault) > chartEnd {
					return
				}
			}
		})
	}
	time.Sleep(time.Until(fault))
	must(b, syscall.Kill(s.pid(leader), signal))
	clients.Wait()
	must(b, ctx.Err())
	s.restart(b, leader)
	s.leader(b)
	return slices.Sorted(slices.Values(slices.Concat(writes[:]...)))
}

// cpuTime returns the CPU time of all threads of all nodes. It needs Linux.
func cpuTime(b *testing.B, s system) (total time.Duration) {
	for node := range 3 {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", s.pid(node)))
		must(b, err)
		for _, thread := range threads {
			text, err := os.ReadFile(thread)
			must(b, err)
			var used time.Duration
			_, err = fmt.Sscan(string(text), &used)
			must(b, err)
			total += used
		}
	}
	return total
}

// BenchmarkBesideEtcd measures the CPU time of idle clusters, and then the pause of writes after the loss of the leader.
// All clusters run side by side, and each fault is injected into one cluster after the other.
func BenchmarkBesideEtcd(b *testing.B) {
	names := []string{"floeberg", "etcd", "released", "mixed"}
	systems := []system{
		newCatalog(b, cluster.Start(b, cluster.Options{})),
		startEtcd(b),
		newCatalog(b, cluster.Start(b, cluster.Options{Binary: cluster.LastRelease.MustBinary(b)})),
		mixedCatalog{newCatalog(b, startMixed(b))},
	}
	const idle = 20 * time.Second
	time.Sleep(idle) // let the startup work finish
	var before []time.Duration
	for _, s := range systems {
		before = append(before, cpuTime(b, s))
	}
	time.Sleep(idle)
	for i, s := range systems {
		fmt.Printf("idle   %-8s %.1f ms of CPU time per second\n", names[i], 1000*float64(cpuTime(b, s)-before[i])/float64(idle))
	}

	var rows []chartRow
	for _, fault := range []struct {
		name   string
		signal syscall.Signal
	}{{"killed", syscall.SIGKILL}, {"silent", syscall.SIGSTOP}} {
		results := make([][]timeline, len(systems))
		for range *turns {
			for i, s := range systems {
				results[i] = append(results[i], measureFailover(b, s, fault.signal))
			}
		}
		for i, all := range results {
			slices.SortFunc(all, func(x, y timeline) int { return int(x.gap() - y.gap()) })
			fmt.Printf("%s %-8s P50 %d ms, maximum %d ms\n", fault.name, names[i], all[*turns/2].gap().Milliseconds(), all[*turns-1].gap().Milliseconds())
		}
		own, rival := results[0][*turns/2], results[1][*turns/2]
		b.ReportMetric(float64(own.gap())/float64(rival.gap()), fault.name+"/etcd")
		rows = append(rows, chartRow{"floeberg, leader " + fault.name, ownColor, own}, chartRow{"etcd, leader " + fault.name, rivalColor, rival})
	}
	if *chartFile != "" {
		must(b, os.WriteFile(*chartFile, drawChart(rows), 0o644))
	}
}
