//go:build long_cluster && linux

package soak_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

const (
	memoryMB = 256
	// periodMinutes is the time that a line of the output covers.
	periodMinutes = 10
	// levelPeriods is the number of periods that a run needs before the test requires its resource usage to level off. In a
	// shorter run, the caches are still filling.
	levelPeriods = 6
)

// TestSoak runs three nodes for a long time under a mixed load: appends, drops, scan plans, reads of the change feed, backups and maintenance.
// Each node must stay within its memory limit. In a long enough run, the resource usage must also level off.
func TestSoak(t *testing.T) {
	minutes, err := strconv.Atoi(cmp.Or(os.Getenv("SOAK_MINUTES"), "5"))
	if err != nil {
		t.Fatal("SOAK_MINUTES:", err)
	}
	c := startCluster(t)
	stop := newWorkload(t, c.Client()).start()
	var periods [][]usage
	for minute := 0; minute < minutes && !t.Failed(); minute += periodMinutes {
		end := min(minute+periodMinutes, minutes)
		peaks := watch(t, c, time.Duration(end-minute)*time.Minute)
		for i, p := range peaks {
			t.Logf("minutes %d to %d: %s %s", minute, end, c.Nodes[i].ID, p)
		}
		periods = append(periods, peaks)
	}
	t.Log("requests:", stop())
	checkBackgroundWork(t, c)
	if len(periods) >= levelPeriods {
		checkLevel(t, periods)
	}
	for _, n := range c.Nodes {
		peak := status(t, n).VmHWM >> 20
		t.Logf("%s had at most %d MB", n.ID, peak)
		if peak >= memoryMB {
			t.Errorf("%s has exceeded --memory-mb %d", n.ID, memoryMB)
		}
	}
}

// startCluster starts a cluster that runs maintenance every minute and backups every two minutes.
func startCluster(t *testing.T) *cluster.Cluster {
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	env := append(os.Environ(), "FLOEBERG_KEY="+cluster.Key)
	run := func(args ...string) {
		cmd := exec.CommandContext(t.Context(), binary, args...)
		cmd.Env = env
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	key := filepath.Join(t.TempDir(), "key")
	run("backup", "keygen", "--out", key)
	c := cluster.Start(t, cluster.Options{PurgeAtOnce: true, Maintenance: true, Args: []string{
		"--memory-mb", strconv.Itoa(memoryMB),
		"--backup-store", "file://" + t.TempDir(), "--backup-key", key, "--backup-upload-interval", "2m", "--backup-keep", "3",
	}})
	env = append(env, "FLOEBERG_ADDR="+c.Nodes[0].URL)
	run("maintenance", "update", "--interval", "1m", "--delete-delay", "30s")
	t.Log("nodes:", c.URLs())
	return c
}

// usage has the highest values of a node in a period. Sizes are in MB.
type usage struct {
	resident, own, mapped, heap uint64
	files, goroutines           int
	led                         bool
}

func (u usage) String() string {
	return fmt.Sprintf("resident %d MB (own %d, mapped files %d), heap %d MB, %d open files, %d goroutines, leader: %t",
		u.resident, u.own, u.mapped, u.heap, u.files, u.goroutines, u.led)
}

// watch samples all nodes for a time.
func watch(t *testing.T, c *cluster.Cluster, d time.Duration) []usage {
	peaks := make([]usage, len(c.Nodes))
	for end := time.Now().Add(d); time.Now().Before(end) && !t.Failed(); {
		time.Sleep(5 * time.Second)
		for i, n := range c.Nodes {
			s, m, p := status(t, n), scrape(t, n), &peaks[i]
			p.resident, p.own, p.mapped = max(p.resident, s.VmRSS>>20), max(p.own, s.RssAnon>>20), max(p.mapped, (s.RssFile+s.RssShmem)>>20)
			p.heap = max(p.heap, uint64(m["go_memstats_heap_alloc_bytes"])>>20)
			p.files, p.goroutines = max(p.files, int(m["process_open_fds"])), max(p.goroutines, int(m["go_goroutines"]))
			p.led = p.led || m[`floeberg_raft_state{state="Leader"}`] == 1
		}
	}
	return peaks
}

// checkLevel checks that resource usage has levelled off: it compares the last third of a run with the first two thirds. It
// uses the highest values across all nodes, because the leader may change during the run.
func checkLevel(t *testing.T, periods [][]usage) {
	highest := func(periods [][]usage) (most usage) {
		for _, u := range slices.Concat(periods...) {
			most.resident, most.files = max(most.resident, u.resident), max(most.files, u.files)
		}
		return most
	}
	split := len(periods) * 2 / 3
	before, after := highest(periods[:split]), highest(periods[split:])
	if after.resident > before.resident*11/10 {
		t.Errorf("the memory has grown from %d to %d MB in the last third", before.resident, after.resident)
	}
	if after.files > before.files*5/4 {
		t.Errorf("the open files have grown from %d to %d in the last third", before.files, after.files)
	}
}

// checkBackgroundWork checks that the nodes have done each kind of work.
func checkBackgroundWork(t *testing.T, c *cluster.Cluster) {
	var all []cluster.Metrics
	for _, n := range c.Nodes {
		all = append(all, scrape(t, n))
	}
	for _, series := range [][]string{
		{"floeberg_maintenance_results_total", `part="compact"`, `outcome="done"`},
		{"floeberg_maintenance_results_total", `part="expire"`, `outcome="done"`},
		{"floeberg_maintenance_deleted_files_total"},
		{"floeberg_purged_files_total"},
		{"floeberg_snapshot_upload_duration_seconds_count"},
		{"floeberg_log_archive_entries_total"},
	} {
		var sum float64
		for _, m := range all {
			sum += m.Sum(series[0], series[1:]...)
		}
		t.Logf("%v: %.0f", series, sum)
		if sum == 0 {
			t.Errorf("%v is 0", series)
		}
	}
}

func status(t *testing.T, n *cluster.Node) procfs.ProcStatus {
	t.Helper()
	process, err := procfs.NewProc(n.PID())
	if err != nil {
		t.Fatal(err)
	}
	s, err := process.NewStatus()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func scrape(t *testing.T, n *cluster.Node) (m cluster.Metrics) {
	t.Helper()
	await.Success(t, "the metrics of "+n.ID, func() (err error) {
		m, err = n.Metrics(t.Context())
		return err
	})
	return m
}
