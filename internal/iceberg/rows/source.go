package rows

import (
	"context"
	"io"
	"iter"
	"runtime/debug"

	"github.com/floeberg/floeberg/internal/base/pipeline"
	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

const (
	// wholeFileBytes is the size up to which a file is read with one call.
	wholeFileBytes = 8 << 20
	// tailBytes is the size of the first read from a larger file. Most footers fit into it.
	tailBytes = 256 << 10
	// prefetchBytes limits the data files, or the files of equality deletes, that are read ahead.
	prefetchBytes = 4 * wholeFileBytes
)

// aheadLimit scales a limit for reading ahead down if the process has less memory than a worker has by default.
func aheadLimit(bytes int64) int64 {
	const defaultMemory = 768 << 20 // Go's limit in a worker of 1,024 MB
	return bytes * min(debug.SetMemoryLimit(-1), defaultMemory) / defaultMemory
}

// source is the bytes of a file in the store.
type source struct {
	// ctx is for the reads of the Parquet library, which passes no context.
	ctx   context.Context
	store Store
	path  string
	size  int64
	// whole holds the entire content of a small file. tail holds the end of a large file, or nothing.
	whole, tail []byte
	// preview is true if only the first rows of the file are likely to be read.
	preview bool
	// failed is the store's last error. The Parquet library does not always wrap it.
	failed error
}

// newSource reads a small file, or the tail of a large one.
func newSource(ctx context.Context, store Store, path string, size int64) (s *source, err error) {
	const smallestFile = 12
	s = newRangeSource(ctx, store, path, size)
	switch {
	case size < smallestFile:
		return nil, damaged("its size is %d bytes by the manifest", size)
	case size > wholeFileBytes:
		s.tail, err = s.readRange(size-tailBytes, tailBytes)
		if err != nil {
			return nil, err
		}
		return s, nil
	}
	s.whole, err = store.Get(ctx, path, wholeFileBytes)
	if err != nil {
		return nil, err
	}
	if int64(len(s.whole)) != size {
		return nil, unsafely("the file has %d bytes, but %d by the manifest", len(s.whole), size)
	}
	return s, nil
}

// sourceBytes returns how many bytes newSource reads from a file.
func sourceBytes(f *scan.File) int64 {
	if f.Size > wholeFileBytes {
		return tailBytes
	}
	return max(f.Size, 0)
}

func newRangeSource(ctx context.Context, store Store, path string, size int64) *source {
	return &source{ctx: ctx, store: store, path: path, size: size}
}

func (s *source) readRange(offset, length int64) ([]byte, error) {
	return s.store.ReadRange(s.ctx, s.path, offset, int(length))
}

// readBytes returns the usual size of a read from a column.
func (s *source) readBytes() int64 {
	switch {
	case s.whole != nil:
		return 0
	case s.preview:
		return headReadBytes
	}
	return partBytes
}

// ReadAt implements io.ReaderAt.
func (s *source) ReadAt(p []byte, offset int64) (n int, err error) {
	switch tailOffset := s.size - int64(len(s.tail)); {
	case offset < 0 || offset >= s.size:
	case s.whole != nil:
		n = copy(p, s.whole[offset:])
	case offset >= tailOffset:
		n = copy(p, s.tail[offset-tailOffset:])
	case len(p) > 0:
		body, err := s.readRange(offset, min(int64(len(p)), s.size-offset))
		if err != nil {
			s.failed = err
			return 0, err
		}
		n = copy(p, body)
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// explain returns the cause of an error from the Parquet library. If the store has failed, that is the store's error. Otherwise the
// file is reported as damaged.
func (s *source) explain(err error) error {
	if s.failed != nil {
		return s.failed
	}
	return damaged("%.120v", err) // The text may end in the whole path of a deeply nested column.
}

// prefetch yields, for each of count files, a function that returns the file's source. It reads the next files ahead. The loop must call each
// function once, and must not use a source after its end.
func prefetch(ctx context.Context, store Store, count int, file func(i int) *scan.File) iter.Seq2[int, func() (*source, error)] {
	size := func(i int) int64 { return sourceBytes(file(i)) }
	read := func(ctx context.Context, i int) (*source, error) {
		return newSource(ctx, store, file(i).Path, file(i).Size)
	}
	return func(yield func(int, func() (*source, error)) bool) {
		ahead := pipeline.NewReadAhead(ctx, count, aheadLimit(prefetchBytes), size, read)
		defer ahead.Stop()
		for i := range count {
			if !yield(i, func() (*source, error) { return ahead.Get(i) }) {
				return
			}
		}
	}
}
