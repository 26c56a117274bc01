// Package storage reads and writes whole objects in object stores and local directories behind one small interface.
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
// Locations are compared, confined and stored in one canonical spelling: see package storepath.
//
// Package provider opens a Store. Packages s3, gcs, azure and local implement its Backend. All object stores share Bucket,
// with its retries and limits, and a Dialect for each cloud makes the requests. Backends expect a Config with its
// defaults applied.
package storage
