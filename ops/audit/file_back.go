package audit

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"os"
	"slices"
	"time"
)

// readBackBytes is how much of a file is read at once when reading backwards.
const readBackBytes = 256 << 10

// readBack implements history. It opens the current file before listing the older files. If the current file is rotated meanwhile,
// the same file also appears among the older files, and readOlderBack skips it.
func (f *File) readBack(ctx context.Context, until time.Time, visit func(line []byte) bool) error {
	current, err := os.Open(f.opts.Path)
	var known os.FileInfo
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return err
	default:
		defer current.Close()
		if known, err = current.Stat(); err != nil {
			return err
		}
	}
	older, err := f.older()
	if err != nil {
		return err
	}
	if current != nil {
		if more, err := readFileBack(ctx, current, known.Size(), until, visit); err != nil || !more {
			return err
		}
	}
	for _, path := range slices.Backward(older) {
		if more, err := readOlderBack(ctx, path, known, until, visit); err != nil || !more {
			return err
		}
	}
	return nil
}

// readOlderBack reads a rotated file backwards. The parameter known is a file that the caller has already read. If path is the same
// file, readOlderBack skips it.
func readOlderBack(ctx context.Context, path string, known os.FileInfo, until time.Time, visit func([]byte) bool) (more bool, err error) {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return true, nil // deleted meanwhile
	}
	if err != nil {
		return false, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return false, err
	}
	if known != nil && os.SameFile(info, known) {
		return true, nil
	}
	return readFileBack(ctx, file, info.Size(), until, visit)
}

// readFileBack calls visit with each whole line of a file, newest first. It skips lines with a time after the parameter until. It
// returns false if visit returned false.
func readFileBack(ctx context.Context, file io.ReaderAt, size int64, until time.Time, visit func([]byte) bool) (more bool, err error) {
	end, err := endBefore(ctx, file, size, until)
	if err != nil {
		return false, err
	}
	// rest is the end of a line that starts before the current block. torn is true until the loop has skipped the unfinished line
	// at the end, which is the text after the last line break.
	var rest []byte
	torn := true
	for end > 0 {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		from := max(0, end-readBackBytes)
		block := make([]byte, end-from, end-from+int64(len(rest)))
		if _, err := io.ReadFull(io.NewSectionReader(file, from, end-from), block); err != nil {
			return false, err
		}
		end = from
		if torn {
			last := bytes.LastIndexByte(block, '\n')
			if last < 0 {
				continue
			}
			block, torn = block[:last], false
		} else {
			block = append(block, rest...)
		}
		for {
			before, line, found := cutLast(block, '\n')
			if !found {
				break
			}
			if !visit(line) {
				return false, nil
			}
			block = before
		}
		// Text longer than MaxLine is not a valid line. Keep only enough of it to detect that.
		rest = block[:min(len(block), MaxLine+1)]
	}
	return torn || visit(rest), nil
}

// endBefore returns the file offset after the last line whose time is at or before the parameter until. If until is zero, it
// returns the end of the file. The lines are sorted by time, so endBefore uses a binary search.
func endBefore(ctx context.Context, file io.ReaderAt, size int64, until time.Time) (int64, error) {
	if until.IsZero() {
		return size, nil
	}
	// Invariant: the lines before offset begin have times <= until, and the lines from offset end on have times > until.
	begin, end := int64(0), size
	for begin < end {
		middle := begin + (end-begin)/2
		line, next, err := lineFrom(ctx, file, middle, end)
		switch {
		case err != nil:
			return 0, err
		case line != nil && !line.Time.After(until):
			begin = next
		case middle == begin:
			return begin, nil
		default:
			end = middle
		}
	}
	return begin, nil
}

// lineFrom returns the first valid line that starts in the byte range [from, to), and the offset of the following line. If no valid line
// starts in that range, it returns a nil line.
func lineFrom(ctx context.Context, file io.ReaderAt, from, to int64) (line *Line, next int64, err error) {
	at := max(0, from-1)
	counted := &counter{in: io.NewSectionReader(file, at, math.MaxInt64-at)}
	in := bufio.NewReaderSize(counted, 16<<10)
	begins := func() int64 { return at + counted.n - int64(in.Buffered()) }
	if from > 0 { // from may be within a line
		if _, _, err := readLine(in); err != nil && !errors.Is(err, io.EOF) {
			return nil, 0, err
		}
	}
	for begins() < to {
		if err := ctx.Err(); err != nil {
			return nil, 0, err
		}
		raw, whole, err := readLine(in)
		if errors.Is(err, io.EOF) || err == nil && !whole {
			return nil, 0, nil
		}
		if err != nil {
			return nil, 0, err
		}
		if line, err := ParseLine(raw); err == nil {
			return line, begins(), nil
		}
	}
	return nil, 0, nil
}

type counter struct {
	in io.Reader
	n  int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	c.n += int64(n)
	return n, err
}
