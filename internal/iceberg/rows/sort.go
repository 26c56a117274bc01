package rows

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
)

// SortSpace is the memory and the disk space for sorting.
type SortSpace struct {
	// MemoryBytes limits the rows in memory.
	MemoryBytes int64
	// CreateTemp returns an empty file, and the size that it may reach. It is called only for rows that exceed MemoryBytes.
	CreateTemp func() (file TempFile, maxBytes int64, err error)
}

// TempFile is a file that is gone when it is closed.
type TempFile interface {
	io.Writer
	io.ReaderAt
	io.Closer
	// Name returns the file's path, for messages.
	Name() string
}

const (
	// maxRuns limits the number of sorted runs in one merge, so that their read buffers take at most 32 MiB.
	maxRuns = 256
	// leastTempFiles is the minimum size of a full temporary file, as a multiple of the target size of a data file. With less temporary space,
	// the new data files could be small, and would be compacted again and again.
	leastTempFiles = 3
	// sortedBatchBytes lets a batch of records stay in the CPU's cache while each column is read from it.
	sortedBatchBytes = 256 << 10
	// tempAdvice ends the messages about temporary files.
	tempAdvice = "set TMPDIR of the node or worker to a writable directory with enough space for each of its --worker-cpus"
)

// sorter is a sink that sorts rows by the table's sort order before it passes them on. It is an external merge sort of records.
type sorter struct {
	layout *layout
	space  SortSpace
	to     *outputs

	row    []cursor // for each column of a batch
	record record
	buffer sortBuffer
	runs   *runFile // nil until the buffer is full
	// in is the digest of the rows that were added, and out is the digest of the rows that were passed on.
	in, out rowDigest
}

func newSorter(l *layout, space SortSpace, to *outputs) *sorter {
	return &sorter{layout: l, space: space, to: to, row: make([]cursor, len(l.columns))}
}

func (s *sorter) add(_ context.Context, i int, v *vector, rows int) error {
	s.in.add(v, s.layout.columns[i], rows)
	s.row[i].set(v)
	return nil
}

func (s *sorter) endBatch(ctx context.Context, rows int) error {
	s.in.endBatch()
	for range rows {
		s.record = nextRecord(s.record, s.layout, s.row)
		s.buffer.add(s.record)
	}
	if s.buffer.size < s.space.MemoryBytes {
		return nil
	}
	if err := s.spill(); err != nil {
		return err
	}
	// A flush ends the sort early. Each file is still sorted, but the ranges of the files overlap.
	switch full := s.runs.size+s.space.MemoryBytes > s.runs.limit; {
	case full && s.runs.size/leastTempFiles < s.layout.fileBytes:
		return s.tooLittleSpace()
	case full || len(s.runs.ends) == maxRuns:
		return s.flush(ctx)
	}
	return nil
}

// spill sorts the buffered records and moves them to the temporary file, as a new run.
func (s *sorter) spill() error {
	if s.runs == nil {
		file, limit, err := s.space.CreateTemp()
		if err != nil {
			return refuse("sorting needs a temporary file: %v; %s", err, tempAdvice)
		}
		if s.runs = (&runFile{file: file, limit: limit}); limit < s.space.MemoryBytes {
			return s.tooLittleSpace()
		}
	}
	if err := s.runs.add(s.buffer.sorted(), s.buffer.size); err != nil {
		return refuse("sorting needs a temporary file: %v; %s", err, tempAdvice)
	}
	return nil
}

func (s *sorter) tooLittleSpace() error {
	return refuse("sorting needs more than the %d MB that are available for %s; %s", s.runs.limit>>20, s.runs.file.Name(), tempAdvice)
}

// flush writes all rows so far, and completes the last new file.
func (s *sorter) flush(ctx context.Context) error {
	defer s.closeRuns()
	records := s.buffer.sorted()
	if s.runs != nil {
		if s.buffer.size > 0 {
			if err := s.spill(); err != nil {
				return err
			}
		}
		s.buffer, records = sortBuffer{}, s.runs.merged()
	}
	if err := s.write(ctx, records); err != nil {
		return err
	}
	if s.in.sum != s.out.sum {
		return errors.New("the sorted rows differ from the rows that were read")
	}
	return s.to.flush(ctx)
}

// write passes records on in batches, and checks their order.
func (s *sorter) write(ctx context.Context, records iter.Seq2[record, error]) error {
	var batch recordBatch
	var last []byte
	maxRows, maxBytes := s.layout.batchLimits()
	for r, err := range records {
		if err != nil {
			return fmt.Errorf("reading the temporary file of a sort: %w", err)
		}
		if bytes.Compare(last, r.key()) > 0 {
			return errors.New("the sorted rows are out of order")
		}
		last = append(last[:0], r.key()...)
		if batch.add(r); int64(len(batch.next)) >= maxRows || int64(len(batch.data)) >= min(maxBytes, sortedBatchBytes) {
			if err := s.writeBatch(ctx, &batch); err != nil {
				return err
			}
		}
	}
	return s.writeBatch(ctx, &batch)
}

func (s *sorter) writeBatch(ctx context.Context, batch *recordBatch) error {
	rows := len(batch.next)
	if err := ctx.Err(); err != nil || rows == 0 {
		return err
	}
	for i, c := range s.layout.columns {
		v := &s.row[i].vector
		batch.read(v, c)
		s.out.add(v, c, rows)
		if err := s.to.add(ctx, i, v, rows); err != nil {
			return err
		}
	}
	batch.reset()
	s.out.endBatch()
	return s.to.endBatch(ctx, rows)
}

func (s *sorter) closeRuns() {
	if s.runs != nil {
		_ = s.runs.file.Close() // Its content is not needed any more.
		s.runs = nil
	}
}

func (s *sorter) abort() {
	s.closeRuns()
	s.to.abort()
}
