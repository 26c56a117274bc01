//go:build aged

package aged

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// cpuTime returns the CPU time that the nodes have used. It reads the processes' CPU clocks, because /proc counts only in steps of 10 ms.
func (s *site) cpuTime(nodes ...*cluster.Node) (sum time.Duration) {
	for _, n := range nodes {
		var t unix.Timespec
		check(s.b, unix.ClockGettime(int32(^n.PID()<<3|2), &t)) // the id that clock_getcpuclockid(3) returns
		sum += time.Duration(t.Nano())
	}
	return sum
}

func (s *site) memory(n *cluster.Node) string {
	p, err := procfs.NewProc(n.PID())
	check(s.b, err)
	status, err := p.NewStatus()
	check(s.b, err)
	return fmt.Sprintf("%d MB anonymous, %d MB resident at the peak", status.RssAnon>>20, status.VmHWM>>20)
}

func (s *site) scrape(n *cluster.Node) (m cluster.Metrics) {
	await.Success(s.b, "metrics", func() (err error) {
		m, err = n.Metrics(s.b.Context())
		return err
	})
	return m
}

// measureIdle measures the CPU usage of an idle cluster, with and without HAProxy's health checks. In these checks, each proxy opens a TLS connection
// to each node every second.
func (s *site) measureIdle() {
	const seconds = 10
	leader, follower := s.Nodes[s.MustLeader(s.b)], s.Nodes[s.Follower(s.b)]
	fmt.Printf("- After the requests: %s; state of %.0f MB\n", s.memory(follower), s.scrape(follower)["floeberg_pebble_disk_bytes"]/(1<<20))
	for _, proxies := range []int{3, 0} {
		leaderCPU, followerCPU, began := s.cpuTime(leader), s.cpuTime(follower), time.Now()
		for range seconds {
			s.each(proxies*len(s.Nodes), func(i int) error { return s.Nodes[i%len(s.Nodes)].Ready(s.b.Context()) })
			time.Sleep(time.Second)
		}
		percent := 100 / ms(time.Since(began))
		fmt.Printf("- Idle with %d proxies: leader %.1f %% of a core, follower %.1f %%\n", proxies, ms(s.cpuTime(leader)-leaderCPU)*percent, ms(s.cpuTime(follower)-followerCPU)*percent)
	}
}

// evict removes a file from the page cache, as a reboot does.
func evict(path string, entry fs.DirEntry, err error) error {
	if err != nil || !entry.Type().IsRegular() {
		return err
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}

func (s *site) measureStart() {
	n := s.Nodes[s.Follower(s.b)]
	term := func() error { return n.Term(await.Timeout) }
	cold := func() error { return errors.Join(term(), filepath.WalkDir(n.Dir, evict)) }
	for _, end := range []struct {
		name string
		stop func() error
	}{{"SIGKILL", n.Kill9}, {"SIGTERM", term}, {"SIGTERM", term}, {"SIGTERM", term}, {"SIGTERM with a cold page cache", cold}} {
		check(s.b, end.stop())
		began := time.Now()
		check(s.b, n.Start())
		await.Success(s.b, "a ready node", func() error { return n.Ready(s.b.Context()) })
		fmt.Printf("- Start after %s: ready in %.0f ms, CPU %.0f ms, %s\n", end.name, ms(time.Since(began)), ms(s.cpuTime(n)), s.memory(n))
	}
}
