package pipeline

import "context"

// ReadAhead reads a list of files, or of parts of a file, before they are needed. It starts the reads in the order of the list, as far
// as its pipeline has room. The caller may need them in another order. Its methods are for one goroutine.
type ReadAhead[T any] struct {
	// End is the first read that only Request and Get may start. It begins as the number of reads.
	End int

	calls *Pipeline[T]
	size  func(i int) int64
	read  func(ctx context.Context, i int) (T, error)

	started []bool
	// next is the first read that Advance has not passed.
	next int
}

// NewReadAhead prepares count reads. size returns the memory for one of them. The caller must stop the result.
func NewReadAhead[T any](ctx context.Context, count int, maxBytes int64, size func(int) int64, read func(context.Context, int) (T, error)) *ReadAhead[T] {
	return &ReadAhead[T]{End: count, calls: New[T](ctx, maxBytes), size: size, read: read, started: make([]bool, count)}
}

// Get returns the result of read i. It must be called at most once for each read.
func (a *ReadAhead[T]) Get(i int) (T, error) {
	a.Request(i)
	a.Advance()
	value, err := a.calls.Collect(i)
	if err == nil {
		a.Advance()
	}
	return value, err
}

// Request starts read i now, unless it has been started.
func (a *ReadAhead[T]) Request(i int) {
	if !a.started[i] {
		a.started[i] = true
		a.calls.Start(i, a.size(i), func(ctx context.Context) (T, error) { return a.read(ctx, i) })
	}
}

// Advance starts the next reads for which the pipeline has room.
func (a *ReadAhead[T]) Advance() {
	for ; a.next < a.End && (a.started[a.next] || a.calls.HasRoom(a.size(a.next))); a.next++ {
		a.Request(a.next)
	}
}

// Stop cancels the remaining reads, and waits until they have returned.
func (a *ReadAhead[T]) Stop() { a.calls.Stop() }
