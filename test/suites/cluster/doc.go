// Package cluster tests real processes of the binary: signals, restarts, backups and the command line.
//
// The tests need no root, and no tools that Go can't build, except for those with the build tag engines.
// Limits of time are checked by the benchmarks named BenchmarkLimit….
package cluster
