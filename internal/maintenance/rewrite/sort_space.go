package rewrite

import (
	"errors"
	"os"
	"runtime/debug"

	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/iceberg/rows"
)

// maxSortBytes limits the rows that are sorted in memory.
const maxSortBytes = 128 << 20

// sortSpace divides a third of the process's memory limit, and the space for temporary files, among parallel sorts.
func sortSpace(sorts int64) rows.SortSpace {
	return rows.SortSpace{
		MemoryBytes: min(debug.SetMemoryLimit(-1)/3/sorts, maxSortBytes),
		CreateTemp:  func() (rows.TempFile, int64, error) { return createTemp(sorts) },
	}
}

// createTemp returns a file without a name, so the system frees it also if the process is killed. All sorts together may take half of
// the free space, because a node's data can be on the same disk.
func createTemp(sorts int64) (rows.TempFile, int64, error) {
	file, err := os.CreateTemp("", "floeberg-sort-")
	if err != nil {
		return nil, 0, err
	}
	free, err := disk.Free(os.TempDir())
	if err := errors.Join(err, os.Remove(file.Name())); err != nil {
		return nil, 0, errors.Join(err, file.Close())
	}
	return file, free / 2 / sorts, nil
}
