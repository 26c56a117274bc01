//go:build !linux

package disk

import "os"

// SyncData waits until the disk has the content of a file.
func SyncData(f *os.File) error { return Sync(f) }
