// Package disk provides a disk that fails on demand: a FUSE file system that passes every request
// on to a folder, or returns ENOSPC, EROFS or EIO, is slow, or hangs. Files can be mapped, locked,
// truncated and synced as on any file system.
//
// It needs Linux, root and /dev/fuse, and no external tool.
package disk
