package config

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/floeberg/floeberg/internal/base/budget"
)

// unlimitedMB is the memory for which caches are sized if the process has no limit.
const unlimitedMB = 1024

// DefaultWorkerMB is a worker's memory limit on a machine with enough memory. LeastWorkerMB is the minimum that a
// worker needs.
const (
	DefaultWorkerMB = 1024
	LeastWorkerMB   = 128
)

// MaxWorkerCPUs is the highest value of --worker-cpus.
const MaxWorkerCPUs = 256

func parseWorkerMemory(c *Config, value string) error {
	if value == "0" {
		return nil
	}
	if err := parseCount(func(c *Config) *int { return &c.WorkerMemoryMB }, LeastWorkerMB, 1<<20)(c, value); err != nil {
		return fmt.Errorf("%w, or 0", err)
	}
	return nil
}

// MemoryLimitMB returns the memory that this process may use, by GOMEMLIMIT or the limit of its
// container, or 0 without a limit.
func MemoryLimitMB() int {
	if limit := debug.SetMemoryLimit(-1); limit < math.MaxInt64 {
		return int(limit / 3 * 4 >> 20)
	}
	limit, err := memlimit.FromCgroup()
	if err != nil || limit > math.MaxInt64/2 {
		return 0
	}
	return int(limit >> 20)
}

// heapGrowth is the percentage by which the heap may grow between two garbage collections. With Go's default of
// 100, a node under load needs 30 MB more memory and 3 % less CPU time.
const heapGrowth = 60

// LimitMemory makes the garbage collector keep the heap small, especially near the memory limit of the process. The variables GOGC and
// GOMEMLIMIT take precedence. A quarter of the memory is left for the binary and the Raft log, which are memory-mapped.
func (c *Config) LimitMemory() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(heapGrowth)
	}
	if c.MemoryMB > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(c.MemoryMB) << 20 / 4 * 3)
	}
}

// MemoryShare returns the node's memory in bytes divided by part, to size a cache.
func (c *Config) MemoryShare(part int) int64 {
	return int64(cmp.Or(c.MemoryMB, unlimitedMB)) << 20 / int64(part)
}

// RequestMemory returns the memory limits for requests. All requests together may use three eighths of the node's memory.
func (c *Config) RequestMemory() budget.Limits {
	if c.MemoryMB == 0 {
		return budget.Unlimited
	}
	return budget.Limits{Total: 3 * c.MemoryShare(8)}
}

// MaxChangeBytes returns the size limit for one change in the Raft log, or 0 if the node's memory has no limit. Every node holds several
// copies of a change in memory. The limit is at least 5 MB, because a table is registered in parts of 4 MB.
func (c *Config) MaxChangeBytes() int {
	if c.MemoryMB == 0 {
		return 0
	}
	return int(min(max(5<<20, c.MemoryShare(48)), math.MaxInt32))
}

// fitMemory sets the limits that depend on the memory, unless they are given.
func (c *Config) fitMemory(limitMB int) {
	if c.values["memory-mb"] == "" {
		c.MemoryMB = limitMB
	}
	// Limit the worker to a quarter of the container's memory: if a container runs out of memory, the kernel may kill
	// all its processes.
	if fits := min(DefaultWorkerMB, cmp.Or(limitMB, math.MaxInt)/4); c.values["worker-memory-mb"] == "" && fits >= LeastWorkerMB {
		c.WorkerMemoryMB = fits
	}
	if c.values["plan-cache-mb"] == "" {
		c.PlanCacheMB = max(1, int(c.MemoryShare(16)>>20))
	}
	if c.values["http-max-connections"] == "" {
		c.Limits.MaxConnections = min(16384, int(c.MemoryShare(64<<10)))
	}
	if c.values["http-max-connections-per-address"] == "" {
		c.Limits.MaxConnectionsPerAddress = min(4096, c.Limits.MaxConnections-c.Limits.MaxConnections/4)
	}
}
