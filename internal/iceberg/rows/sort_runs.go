package rows

import (
	"bufio"
	"bytes"
	"cmp"
	"container/heap"
	"errors"
	"io"
	"iter"

	"github.com/klauspost/compress/s2"
)

// runBlockBytes is the unit in which a run is compressed and read.
const runBlockBytes = 64 << 10

// runFile is a temporary file with runs: sequences of sorted records, with checksums.
type runFile struct {
	file TempFile
	// size must not exceed limit.
	size, limit int64
	ends        []int64 // of each run
}

// Write implements io.Writer.
func (f *runFile) Write(p []byte) (int, error) {
	n, err := f.file.Write(p)
	f.size += int64(n)
	return n, err
}

// add appends a run. The total size of the records is at most maxBytes.
func (f *runFile) add(records iter.Seq2[record, error], maxBytes int64) error {
	options := []s2.WriterOption{s2.WriterConcurrency(1), s2.WriterBlockSize(runBlockBytes)}
	// Compression takes a tenth of a sorted rewrite's time, so it begins only when space could get short.
	if f.size+maxBytes < f.limit/8 {
		options = append(options, s2.WriterUncompressed())
	}
	w := s2.NewWriter(f, options...)
	buffered := bufio.NewWriterSize(w, 2*runBlockBytes) // Each write to w takes a lock, which is slow for single records.
	for r, err := range records {
		if err == nil {
			_, err = buffered.Write(r)
		}
		if err != nil {
			return err
		}
	}
	if err := buffered.Flush(); err != nil {
		return err
	}
	err := w.Close()
	f.ends = append(f.ends, f.size)
	return err
}

// merged yields the records of all runs in order. A record is valid only until the next record is yielded.
func (f *runFile) merged() iter.Seq2[record, error] {
	return func(yield func(record, error) bool) {
		var runs runHeap
		begin := int64(0)
		for i, end := range f.ends {
			r := &runReader{number: i, from: s2.NewReader(io.NewSectionReader(f.file, begin, end-begin), s2.ReaderMaxBlockSize(runBlockBytes))}
			if err := r.advance(); err != nil {
				yield(nil, err)
				return
			}
			runs, begin = append(runs, r), end
		}
		for heap.Init(&runs); len(runs) > 0 && yield(runs[0].record, nil); {
			switch err := runs[0].advance(); {
			case err == nil:
				heap.Fix(&runs, 0)
			case errors.Is(err, io.EOF):
				heap.Pop(&runs)
			default:
				yield(nil, err)
				return
			}
		}
	}
}

// runReader iterates over the records of a run.
type runReader struct {
	number int
	from   *s2.Reader
	record record
	key    []byte
	// unread is the part of buffer that follows record.
	buffer, unread []byte
}

// advance moves to the next record. It returns io.EOF after the last one.
func (r *runReader) advance() error {
	if err := r.fill(recordHeader); err != nil {
		return err
	}
	size := recordSize(r.unread)
	if err := r.fill(size); err != nil {
		return err
	}
	r.record, r.unread = r.unread[:size], r.unread[size:]
	r.key = r.record.key()
	return nil
}

// fill extends unread to at least size bytes.
func (r *runReader) fill(size int) error {
	const leastBufferBytes = 4 << 10
	if len(r.unread) >= size {
		return nil
	}
	if len(r.buffer) < size {
		r.buffer = make([]byte, max(size, leastBufferBytes))
	}
	kept := copy(r.buffer, r.unread)
	n, err := io.ReadAtLeast(r.from, r.buffer[kept:], size-kept)
	r.unread = r.buffer[:kept+n]
	if kept > 0 && errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// runHeap is a min-heap of runs, ordered by their current records. If two records are equal, the earlier run comes first.
type runHeap []*runReader

// Len implements heap.Interface.
func (h *runHeap) Len() int { return len(*h) }

// Less implements heap.Interface.
func (h *runHeap) Less(i, j int) bool {
	a, b := (*h)[i], (*h)[j]
	return cmp.Or(bytes.Compare(a.key, b.key), a.number-b.number) < 0
}

// Swap implements heap.Interface.
func (h *runHeap) Swap(i, j int) { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }

// Push implements heap.Interface.
func (h *runHeap) Push(run any) { *h = append(*h, run.(*runReader)) }

// Pop implements heap.Interface.
func (h *runHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
