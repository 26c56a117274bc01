// Package bounded declares the type for struct fields that hold a cache of limited size.
package bounded

import "github.com/maypok86/otter/v2"

// Cache has the methods of otter.Cache that floeberg uses. A field of the concrete type slows the build down:
// Go compiles all of its generic code again in each package that can reach the field.
type Cache[K comparable, V any] interface {
	GetIfPresent(key K) (V, bool)
	Set(key K, value V) (V, bool)
	Compute(key K, compute func(old V, found bool) (V, otter.ComputeOp)) (V, bool)
	ComputeIfAbsent(key K, compute func() (value V, cancel bool)) (V, bool)
	Invalidate(key K) (V, bool)
	EstimatedSize() int
	WeightedSize() uint64
	CleanUp()
	StopAllGoroutines() bool
}
