//go:build integration || long_random

package schedules

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/ops/restore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
	"github.com/floeberg/floeberg/test/helpers/long"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the seed of the first schedule")
	schedules = flag.Uint64("schedules", 0, "the number of schedules, with consecutive seeds (default 60, and 200 in make long)")
	repeats   = flag.Uint64("repeat", 1, "how often each schedule runs")
	failures  = flag.Int64("failures", 5, "the number of failed schedules that ends the search")
)

// logDir keeps the logs of failed schedules.
var logDir = os.TempDir()

func TestMain(m *testing.M) {
	// Keep the files in memory if there is room. Syncs to a disk would only cost time, because a process crash loses no unsynced write.
	if free, err := disk.Free("/dev/shm"); err == nil && free > 1<<30 {
		if err := os.Setenv("TMPDIR", "/dev/shm"); err != nil {
			panic(err)
		}
	}
	// Collect garbage less often, because the heap is small and each start of a node allocates megabytes.
	debug.SetGCPercent(400)
	clustertest.VerifyTestMain(m)
}

func TestSchedules(t *testing.T) {
	count := cmp.Or(*schedules, long.Size[uint64](60, 200)) * *repeats
	if testing.Short() {
		count = min(count, 10)
	}
	// Use workers instead of t.Parallel, which would keep all waiting subtests in memory.
	var workers sync.WaitGroup
	var next, ended atomic.Uint64
	var failed atomic.Int64
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < count && failed.Load() < *failures; i = next.Add(1) - 1 {
				seed := *firstSeed + i / *repeats
				// Give each subtest a unique name. Go would add a "#" to duplicate names, and a backup's location must not contain "#".
				if !t.Run(fmt.Sprintf("%d.%d", seed, i%*repeats), func(t *testing.T) {
					clustertest.Run(t, func(t *testing.T) { newRun(t, seed).play() })
				}) {
					failed.Add(1)
				}
				ended.Add(1)
			}
		})
	}
	workers.Wait()
	fmt.Printf("%d schedules, %d failed\n%s", ended.Load(), failed.Load(), &totals)
}

// run is one schedule with its cluster. Only the test's goroutine changes it; clients use the model.
type run struct {
	t       *testing.T
	seed    uint64
	c       *clustertest.Cluster
	model   *model
	journal *journal
	nodes   []*node
	// random is a separate generator for the current step, so that the number of values that one step draws does not
	// change the later steps.
	random *rand.Rand

	// founders is the number of nodes that bootstrap a cluster. It is 0 once all nodes must join an existing cluster instead.
	founders int
	// If the field "snapshots" is set, the nodes truncate their logs each second. If the field "verifies" is set, leaders compare the nodes'
	// states often.
	snapshots, verifies bool
	// split is set while nodes still have their data directories from before a recovery.
	split bool
	// restoring keeps clients from writing, because a restore needs an empty cluster.
	restoring bool
	// place is the backup store; nil before the first backup.
	place *restore.Place
	// mayHaveLost is set once a step has run that may lose acknowledged changes while the cluster keeps its id.
	mayHaveLost bool
	backup      *backedUp
	images      *images
	// restores counts the restores that have failed, because a new attempt needs a new id.
	restores int
}

const (
	fewestSteps = 8
	mostSteps   = 18
)

func newRun(t *testing.T, seed uint64) *run {
	random := rand.New(rand.NewPCG(seed, 0))
	r := &run{
		t: t, seed: seed, random: random, journal: newJournal(),
		founders: oneOf(random, 3, 3, 3, 3, 3, 3, 3, 5), snapshots: random.IntN(2) == 0, verifies: random.IntN(2) == 0,
	}
	r.model = newModel(r.journal)
	// One machine is spare.
	for i := range r.founders + 1 {
		r.nodes = append(r.nodes, &node{index: i, id: clustertest.ID(i), used: i < r.founders})
	}
	r.c = clustertest.Start(t, clustertest.Options{
		Nodes: len(r.nodes), Stopped: true, Adjust: r.adjust, Machine: r.wrapMachine, Logger: r.journal.logger,
	})
	return r
}

// play runs the schedule until its end or the first violation.
func (r *run) play() {
	defer r.report()
	r.journal.printf("%d nodes; frequent snapshots: %t; frequent comparisons: %t", r.founders, r.snapshots, r.verifies)
	steps := drawSteps(r.random, fewestSteps+r.random.IntN(mostSteps-fewestSteps+1))
	r.startAll()
	// Some schedules begin during the bootstrap.
	if r.random.IntN(8) == 0 {
		r.pause(between(r.random, 0, time.Second))
	} else {
		r.demandWhole()
	}
	for i, s := range steps {
		if r.model.isForked() {
			break
		}
		r.random = rand.New(rand.NewPCG(r.seed, uint64(i+1)))
		pause := oneOf(r.random, 0, 10*time.Millisecond, 200*time.Millisecond, 200*time.Millisecond, time.Second, 3*time.Second)
		pause = between(r.random, pause/2, pause*3/2)
		// Start requests, so that some are in flight during the step.
		r.model.rush.wake()
		time.Sleep(between(r.random, 0, 6*time.Millisecond))
		before := r.journal.length()
		if s.do(r); r.journal.length() == before {
			continue // no node was eligible for the step
		}
		r.pause(pause)
		if pause >= time.Second {
			r.checkReadyServes()
		}
	}
	r.restoreHealth()
}

// pause lets time pass, and checks the nodes meanwhile. It ends the test after a violation.
func (r *run) pause(d time.Duration) {
	for end := time.Now().Add(d); ; time.Sleep(min(time.Until(end), 100*time.Millisecond)) {
		r.checkNodes()
		if r.journal.hasViolations() {
			r.t.FailNow()
		}
		if !time.Now().Before(end) {
			return
		}
	}
}

// fatalf ends the schedule with a violation.
func (r *run) fatalf(format string, args ...any) {
	r.journal.violation(format, args...)
	r.t.FailNow()
}

// must ends the schedule after an error of a step.
func (r *run) must(err error) {
	if err != nil {
		r.fatalf("%v", err)
	}
}

// report ends the clients, and prints the schedule if it has failed.
func (r *run) report() {
	state := r.describe()
	for _, n := range r.nodes {
		if n.process != nil {
			n.process.end()
			r.healDisk(n)
		}
	}
	if !r.journal.hasViolations() && !r.t.Failed() {
		return
	}
	path, err := r.journal.saveLog(r.seed)
	if err != nil {
		path = err.Error()
	}
	r.t.Errorf("the schedule:\n%s\nthe nodes at its end:\n%s\ntheir log: %s\n"+
		"to repeat it: go test -tags integration ./test/suites/schedules -seed %d -schedules 1 -repeat 100 -failures 1",
		r.journal.schedule(), state, path, r.seed)
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func between(random *rand.Rand, shortest, longest time.Duration) time.Duration {
	return shortest + time.Duration(random.Int64N(int64(longest-shortest)+1))
}
