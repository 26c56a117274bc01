package disk

import (
	"os"
	"sync/atomic"
)

var syncs atomic.Uint64

// Syncs returns how many syncs this process has made through this package.
func Syncs() uint64 { return syncs.Load() }

// Sync is File.Sync, and counts the call.
func Sync(f *os.File) error {
	syncs.Add(1)
	return f.Sync()
}
