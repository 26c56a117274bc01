// Package disk provides a disk that fails on demand. The disk is a FUSE file system that forwards every request to a directory. It can also return
// ENOSPC, EROFS or EIO, be slow, or hang. Files can be mapped, locked, truncated and synced as on any file system.
//
// It needs Linux, root and /dev/fuse, and no external tool.
package disk
