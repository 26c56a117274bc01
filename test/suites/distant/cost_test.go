//go:build distant

package distant_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/procfs"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/servers/storeproxy"
)

// cost has the figures of one turn.
type cost struct {
	began time.Time
	wall  time.Duration
	// cpu is the CPU time of the nodes and their workers, and storeCPU that of MinIO and the proxy.
	cpu, storeCPU time.Duration
	requests      storeproxy.Requests
	workerBytes   uint64
	duckDB        time.Duration // 0 if DuckDB has no such job
}

// measure calls job, and returns its cost.
func (s *site) measure(job func()) (c cost) {
	ctx, stop := context.WithCancel(s.b.Context())
	defer stop()
	var watcher sync.WaitGroup
	var workerBytes uint64
	watcher.Go(func() { workerBytes = s.watchWorkers(ctx) })
	cpu, storeCPU := s.clusterCPU(), s.storeCPU()
	c.began = time.Now()
	c.requests = s.proxy.Record(job)
	c.wall = time.Since(c.began)
	// A node counts the CPU time of a worker once that has ended.
	await.True(s.b, "the end of the workers", func() bool { return len(s.workers()) == 0 })
	stop()
	watcher.Wait()
	c.cpu, c.storeCPU, c.workerBytes = s.clusterCPU()-cpu, s.storeCPU()-storeCPU, workerBytes
	return c
}

func (s *site) stat(pid int) procfs.ProcStat {
	process, err := procfs.NewProc(pid)
	check(s.b, err)
	stat, err := process.Stat()
	check(s.b, err)
	return stat
}

// tick is the unit of the CPU times in /proc.
const tick = 10 * time.Millisecond

func (s *site) clusterCPU() (sum time.Duration) {
	for _, node := range s.cluster.Nodes {
		stat := s.stat(node.PID())
		sum += time.Duration(int(stat.UTime+stat.STime)+stat.CUTime+stat.CSTime) * tick
	}
	return sum
}

func (s *site) storeCPU() time.Duration {
	store, proxy := s.stat(s.store.PID()), s.stat(os.Getpid())
	return time.Duration(store.UTime+store.STime+proxy.UTime+proxy.STime) * tick
}

// workers returns the child processes of the nodes. It ignores errors, because threads and processes can end at any time.
func (s *site) workers() (workers []procfs.Proc) {
	for _, node := range s.cluster.Nodes {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", node.PID()))
		for _, thread := range threads {
			children, _ := os.ReadFile(thread)
			for child := range strings.FieldsSeq(string(children)) {
				pid, _ := strconv.Atoi(child)
				if worker, err := procfs.NewProc(pid); err == nil {
					workers = append(workers, worker)
				}
			}
		}
	}
	return workers
}

// watchWorkers returns the highest resident memory that any worker has had until ctx ends.
func (s *site) watchWorkers(ctx context.Context) (peak uint64) {
	for ticks := time.Tick(25 * time.Millisecond); ctx.Err() == nil; <-ticks {
		for _, worker := range s.workers() {
			if status, err := worker.NewStatus(); err == nil {
				peak = max(peak, status.VmHWM)
			}
		}
	}
	return peak
}

const header = `| case | wall time | CPU time | aim | store's CPU time | requests | in a row | at once | worker's memory | DuckDB | ratio |
| --- | --: | --: | --: | --: | --: | --: | --: | --: | --: | --: |`

func (c cost) row(title string) string {
	beside := "| |"
	if c.duckDB > 0 {
		beside = fmt.Sprintf("%.1f s | %.2f |", c.duckDB.Seconds(), c.wall.Seconds()/c.duckDB.Seconds())
	}
	return fmt.Sprintf("| %s | %.1f s | %.1f s | %.1f s | %.1f s | %d | %d | %d | %d MiB | %s", title, c.wall.Seconds(), c.cpu.Seconds(),
		(2*c.cpu + time.Second).Seconds(), c.storeCPU.Seconds(), len(c.requests), len(c.requests.InARow()), c.requests.AtOnce(), c.workerBytes>>20, beside)
}

// waits divides the wall time among the requests in a row. Each gets the time since the end of the previous one.
func (c cost) waits() string {
	chain := c.requests.InARow()
	counts, times, last := map[string]int{}, map[string]time.Duration{}, chain[0].Began
	for _, r := range chain {
		counts[describe(r)]++
		times[describe(r)] += r.Ended.Sub(last)
		last = r.Ended
	}
	before, after := chain[0].Began.Sub(c.began), c.began.Add(c.wall).Sub(last)
	text := fmt.Sprintf("%.2f s before the first request, %.2f s after the last; in a row:", before.Seconds(), after.Seconds())
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		text += fmt.Sprintf("\n%5d %-14s %6.2f s", counts[kind], kind, times[kind].Seconds())
	}
	return text
}

func describe(r storeproxy.Request) string {
	switch query, path := r.URL.Query(), r.URL.Path; {
	case query.Has("list-type"):
		return "listing"
	case query.Has("delete") || r.Method == http.MethodDelete:
		return "deletion"
	case strings.HasSuffix(path, ".metadata.json"):
		return r.Method + " metadata"
	case strings.Contains(path, "/snap-"):
		return r.Method + " list"
	case strings.HasSuffix(path, ".avro"):
		return r.Method + " manifest"
	case strings.HasSuffix(path, "-deletes.parquet"):
		return r.Method + " deletes"
	case strings.HasSuffix(path, ".parquet"):
		return r.Method + " data"
	}
	return r.Method + " other"
}
