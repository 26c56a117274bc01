// Package manifest reads and writes the Avro files between a snapshot and its data files:
// manifest lists and manifests.
//
// It performs no I/O of its own. Clients write these files, so the memory and the nesting
// depth are limited, and any deviation is an error. Fields are found by name in the schema
// of the file. Files of all format versions can therefore be read by the same code, and
// unneeded fields are skipped without decoding.
//
// [Read] returns the compact form that scans need. [Layout.Records] and [ReadListed] return
// every field, for a [Writer] and for [ListOf].
package manifest
