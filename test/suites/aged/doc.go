// Package aged is the benchmark of a catalog that has been in use for a long time: make aged.
// docs/benchmarks.md has the method and the results.
package aged
