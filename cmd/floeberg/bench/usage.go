package bench

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strconv"

	"github.com/prometheus/procfs"
)

// usage is the total CPU time and memory of the server's processes.
type usage struct{ cpuSeconds, memoryBytes float64 }

var (
	cpuMetric    = regexp.MustCompile(`(?m)^process_cpu_seconds_total (\S+)`)
	memoryMetric = regexp.MustCompile(`(?m)^process_resident_memory_bytes (\S+)`)
)

// usage returns the server's resource usage. If Options.PIDs is set, it reads the usage of those local processes. Otherwise it reads the
// metrics of each node.
func (r *run) usage(ctx context.Context) (*usage, error) {
	all := &usage{}
	for _, pid := range r.PIDs {
		var stat procfs.ProcStat
		process, err := procfs.NewProc(pid)
		if err == nil {
			stat, err = process.Stat()
		}
		if err != nil {
			return nil, fmt.Errorf("process %d: %w", pid, err)
		}
		all.cpuSeconds += stat.CPUTime()
		all.memoryBytes += float64(stat.ResidentMemory())
	}
	if len(r.PIDs) > 0 {
		return all, nil
	}
	for _, address := range r.addresses {
		page, _, err := r.exchange(ctx, address, http.MethodGet, "/metrics", nil)
		if err != nil {
			return nil, err
		}
		cpu, memory := cpuMetric.FindSubmatch(page), memoryMetric.FindSubmatch(page)
		if cpu == nil || memory == nil {
			return nil, fmt.Errorf("%s has no metrics of its process", address)
		}
		for sum, text := range map[*float64][]byte{&all.cpuSeconds: cpu[1], &all.memoryBytes: memory[1]} {
			value, err := strconv.ParseFloat(string(text), 64)
			if err != nil {
				return nil, err
			}
			*sum += value
		}
	}
	return all, nil
}
