// Package storage reads and writes whole objects in object stores and local directories behind one small interface,
// and defines how their locations are spelled.
//
// It is made for a catalog's metadata files, which are written once under a new name, read whole and never changed.
// Three properties matter more here than speed:
//
//   - Put returns nil only if the object is durable, and never replaces an existing one. If the outcome is unknown, it
//     returns ErrUnavailable, and the object may or may not exist afterwards.
//   - A slow or dead store costs its callers an error in bounded time, and the process a bounded number of goroutines.
//     It never blocks anything else.
//   - A location outside the roots that a store was opened with is never touched, whatever a client sends.
//
// Locations are compared, confined and stored in one canonical spelling: see Canonical.
//
// All object stores share Bucket, with its retries and limits. A dialect for each cloud makes the requests: for S3
// with minio-go, for Google and Azure over plain HTTP, because their client libraries are far larger than this code.
package storage
