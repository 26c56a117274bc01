package collector

import (
	"context"
	"errors"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/health"
)

const (
	megabyte = 1_000_000
	// minFreeBytes is the free space below which a disk is a problem.
	minFreeBytes = 100 * megabyte
	// freeSpaceWait is how long the check waits for the disk. After that, it uses the last known value.
	freeSpaceWait = 100 * time.Millisecond
)

// kindDiskFull names no Alert. FloebergDiskAlmostFull is only a warning, and must not suppress the critical alert.
var kindDiskFull = health.Register(health.Kind{
	Code: "disk-full", Severity: health.Critical, RootCause: true,
	Summary: "The disk of a node is full or almost full",
	Runbook: "operations.md#a-disk-is-slow-or-full",
})

// FreeSpace returns a check of the free space in a node's data directory. The function free measures it, as disk.Free does.
func FreeSpace(node, dir string, free func(dir string) (int64, error)) health.Check {
	var gauge disk.Gauge[int64]
	return func(context.Context) ([]health.Problem, error) {
		bytes, err := gauge.Get(freeSpaceWait, func() (int64, error) { return free(dir) })
		switch {
		case errors.Is(err, disk.ErrNoReading): // a disk that hangs has its own problem
			return nil, nil
		case err != nil:
			return nil, err
		case bytes >= minFreeBytes:
			return nil, nil
		}
		problem := kindDiskFull.Problemf("node %s has only %d MB free in %s, and fails when its disk is full: enlarge the disk, or free some space",
			node, bytes/megabyte, dir)
		return []health.Problem{problem}, nil
	}
}
