package cluster_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/process"
)

func percentiles(b *testing.B, took []time.Duration) {
	b.Helper()
	slices.Sort(took)
	at := func(p int) float64 { return float64(took[(len(took)-1)*p/100].Microseconds()) / 1000 }
	b.ReportMetric(at(50), "p50-ms")
	b.ReportMetric(at(95), "p95-ms")
	b.ReportMetric(at(99), "p99-ms")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkPropose measures proposals per second with three nodes on one disk and real syncs.
func BenchmarkPropose(b *testing.B) {
	c := clustertest.Start(b, clustertest.Options{TCP: true})
	for _, via := range []string{"leader", "follower"} {
		for _, clients := range []int{1, 10, 100} {
			b.Run(fmt.Sprintf("%s/%d", via, clients), func(b *testing.B) {
				n := c.Node(c.Leader())
				if via == "follower" {
					n = c.Node(c.Follower())
				}
				var mu sync.Mutex
				var took []time.Duration
				var next atomic.Int64
				b.ResetTimer()
				start := time.Now()
				var wg sync.WaitGroup
				for range clients {
					wg.Go(func() {
						for {
							i := next.Add(1)
							if i > int64(b.N) {
								return
							}
							began := time.Now()
							if _, err := n.Propose(context.Background(), put(fmt.Sprintf("k%d", i%1000), "0123456789012345678901234567890123456789")); err != nil {
								b.Error(err)
								return
							}
							d := time.Since(began)
							mu.Lock()
							took = append(took, d)
							mu.Unlock()
						}
					})
				}
				wg.Wait()
				b.ReportMetric(float64(b.N)/time.Since(start).Seconds(), "proposals/s")
				percentiles(b, took)
			})
		}
	}
}

// BenchmarkReadIndex measures a linearizable read in an idle cluster.
func BenchmarkReadIndex(b *testing.B) {
	c := clustertest.Start(b, clustertest.Options{TCP: true})
	for _, via := range []string{"leader", "follower"} {
		n := c.Node(c.Leader())
		if via == "follower" {
			n = c.Node(c.Follower())
		}
		for _, clients := range []int{1, 10, 100} {
			b.Run(fmt.Sprintf("%s/%d", via, clients), func(b *testing.B) {
				var mu sync.Mutex
				var took []time.Duration
				var next atomic.Int64
				b.ResetTimer()
				start, before := time.Now(), process.ProcessorTime(b)
				var wg sync.WaitGroup
				for range clients {
					wg.Go(func() {
						for next.Add(1) <= int64(b.N) {
							began := time.Now()
							view, err := n.View(context.Background(), cluster.Linearizable, 0)
							if err != nil {
								b.Error(err)
								return
							}
							view.Close()
							d := time.Since(began)
							mu.Lock()
							took = append(took, d)
							mu.Unlock()
						}
					})
				}
				wg.Wait()
				b.ReportMetric(float64((process.ProcessorTime(b)-before).Microseconds())/float64(b.N), "cpu-us/read")
				b.ReportMetric(float64(b.N)/time.Since(start).Seconds(), "reads/s")
				percentiles(b, took)
			})
		}
	}
}

// BenchmarkReadAfterWrite measures a linearizable read on one follower right after a write through
// the other one.
func BenchmarkReadAfterWrite(b *testing.B) {
	for _, commit := range []time.Duration{0, 5 * time.Millisecond} {
		b.Run(fmt.Sprintf("commit-timeout=%v", commit), func(b *testing.B) {
			c := clustertest.Start(b, clustertest.Options{TCP: true, Adjust: func(_ int, o *cluster.Options) { o.CommitTimeout = commit }})
			leader := c.Leader()
			writer, reader := c.Node((leader+1)%3), c.Node((leader+2)%3)
			var took []time.Duration
			b.ResetTimer()
			for i := range b.N {
				if _, err := writer.Propose(context.Background(), put("a", fmt.Sprint(i))); err != nil {
					b.Fatal(err)
				}
				began := time.Now()
				view, err := reader.View(context.Background(), cluster.Linearizable, 0)
				if err != nil {
					b.Fatal(err)
				}
				view.Close()
				took = append(took, time.Since(began))
				time.Sleep(10 * time.Millisecond) // isolated: nothing is under way
			}
			percentiles(b, took)
		})
	}
}

// BenchmarkReadAmongWrites measures a linearizable read on a follower while the leader commits 200
// transactions per second.
func BenchmarkReadAmongWrites(b *testing.B) {
	c := clustertest.Start(b, clustertest.Options{TCP: true})
	leader, reader := c.Node(c.Leader()), c.Node(c.Follower())
	ctx, stop := context.WithCancel(context.Background())
	var writes sync.WaitGroup
	writes.Go(func() {
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for i := 0; ; i++ {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			writes.Go(func() {
				if _, err := leader.Propose(context.Background(), put("a", fmt.Sprint(i))); err != nil {
					b.Error(err)
				}
			})
		}
	})
	took := make([]time.Duration, 0, b.N)
	b.ResetTimer()
	for range b.N {
		began := time.Now()
		view, err := reader.View(context.Background(), cluster.Linearizable, 0)
		if err != nil {
			b.Fatal(err)
		}
		view.Close()
		took = append(took, time.Since(began))
		time.Sleep(2 * time.Millisecond)
	}
	b.StopTimer()
	stop()
	writes.Wait()
	percentiles(b, took)
}

// BenchmarkIdle measures the CPU time of three idle nodes, in percent of a core.
func BenchmarkIdle(b *testing.B) {
	for _, commit := range []time.Duration{0, 5 * time.Millisecond} {
		b.Run(fmt.Sprintf("commit-timeout=%v", commit), func(b *testing.B) {
			clustertest.Start(b, clustertest.Options{TCP: true, Adjust: func(_ int, o *cluster.Options) { o.CommitTimeout = commit }})
			time.Sleep(time.Second)
			before, start := process.ProcessorTime(b), time.Now()
			time.Sleep(5 * time.Second)
			b.ReportMetric(100*float64(process.ProcessorTime(b)-before)/float64(time.Since(start)), "%core")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// BenchmarkFailover measures the time from the death of a leader to the first write.
func BenchmarkFailover(b *testing.B) {
	c := clustertest.Start(b, clustertest.Options{TCP: true})
	var took []time.Duration
	for i := range b.N {
		leader := c.Leader()
		writer := c.Node((leader + 1) % 3)
		start := time.Now()
		killed := make(chan struct{})
		go func() {
			defer close(killed)
			c.KillNode(leader)
		}()
		for c.Running(leader) {
			time.Sleep(100 * time.Microsecond)
		}
		mustPropose(b, writer, put("a", fmt.Sprint(i)))
		took = append(took, time.Since(start))
		<-killed
		c.StartNode(leader)
		c.WaitReady()
	}
	percentiles(b, took)
}
