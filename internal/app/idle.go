package app

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// idlePeriod is how long a node must be idle before it returns memory.
	idlePeriod = 10 * time.Second
	// idleBytes is the most that an idle node allocates during idlePeriod. An idle node's calls to the other nodes allocate
	// about 6 MB.
	idleBytes = 16 << 20
)

// returnMemory releases unused memory to the operating system when the node first becomes idle, and again after each busy period.
// Otherwise Go would keep the memory that the busy period needed.
func returnMemory(ctx context.Context) {
	ticker := time.NewTicker(idlePeriod)
	defer ticker.Stop()
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(allocated)
	for busy := true; ; {
		last := allocated[0].Value.Uint64()
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		metrics.Read(allocated)
		idle := allocated[0].Value.Uint64()-last < idleBytes
		if idle && busy {
			runtime.GC() // a sync.Pool keeps its objects until the second collection
			debug.FreeOSMemory()
		}
		busy = !idle
	}
}
