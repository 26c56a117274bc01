package audit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
)

// tailBytes is how much of a file's end is read to find its last line.
const tailBytes = 2 * MaxLine

// lineStart is the beginning of every line.
var lineStart = []byte(`{"seq":`)

// recover finds the end of the chain and removes an unfinished line that a crash left.
func (f *File) recover() error {
	end, err := endOfLastLine(f.file, f.size)
	if err != nil {
		return fmt.Errorf("%s: %w", f.opts.Path, err)
	}
	if torn := f.size - end; torn > 0 {
		if err := f.file.Truncate(end); err != nil {
			return err
		}
		f.size, f.torn = end, torn
	}
	if f.size > 0 {
		if f.start, err = firstSeq(f.opts.Path); err != nil {
			return err
		}
	}
	files, err := Files(f.opts.Path)
	if err != nil {
		return err
	}
	for i := len(files) - 1; i >= 0 && f.lastSeq == 0; i-- {
		if err := f.continueFrom(files[i]); err != nil {
			return err
		}
	}
	f.next = f.lastSeq + 1
	if len(files) > 0 {
		f.setBegan(firstLine(files[0]))
	}
	return f.findOldest()
}

// continueFrom continues the hash chain from the last line of a file. It does nothing if the file is empty.
func (f *File) continueFrom(path string) error {
	lines, err := lastLines(path, tailBytes)
	if err != nil || len(lines) == 0 {
		return err
	}
	// Link the next line to the last line, even if the last line was altered.
	f.lastSum = hashLine(lines[len(lines)-1])
	for i := len(lines) - 1; i >= 0; i-- {
		if line, err := ParseLine(lines[i]); err == nil {
			f.lastSeq = line.Seq + uint64(len(lines)-1-i)
			return nil
		}
	}
	return foreignFileError(path)
}

func foreignFileError(path string) error {
	return fmt.Errorf("%s does not end in records of an audit log: move it away or choose another file", path)
}

// endOfLastLine returns the end of the last whole line of a file.
func endOfLastLine(file io.ReaderAt, size int64) (int64, error) {
	from := max(0, size-tailBytes)
	raw := make([]byte, size-from)
	if _, err := io.ReadFull(io.NewSectionReader(file, from, size-from), raw); err != nil {
		return 0, err
	}
	last := bytes.LastIndexByte(raw, '\n')
	switch torn := raw[last+1:]; {
	case len(torn) > 0 && !isUnfinishedLine(torn), last < 0 && from > 0:
		return 0, errors.New("does not end in records of an audit log: move it away or choose another file")
	}
	return from + int64(last) + 1, nil
}

// isUnfinishedLine reports whether bytes may be the beginning of a line, or the zeros that file systems leave in
// place of lost data.
func isUnfinishedLine(torn []byte) bool {
	torn = bytes.TrimRight(torn, "\x00")
	n := min(len(torn), len(lineStart))
	return bytes.Equal(torn[:n], lineStart[:n])
}

// lastLines returns the whole lines at the end of a file, the oldest first. The parameter most limits how many bytes it reads.
func lastLines(path string, most int64) ([][]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	from := max(0, info.Size()-most)
	raw := make([]byte, info.Size()-from)
	n, err := file.ReadAt(raw, from)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	raw = raw[:n]
	if from > 0 { // from may be within a line
		_, raw, _ = bytes.Cut(raw, []byte("\n"))
	}
	raw, _, found := cutLast(raw, '\n')
	if !found {
		return nil, nil
	}
	return bytes.Split(raw, []byte("\n")), nil
}

func cutLast(raw []byte, sep byte) (before, after []byte, found bool) {
	i := bytes.LastIndexByte(raw, sep)
	if i < 0 {
		return raw, nil, false
	}
	return raw[:i], raw[i+1:], true
}

// firstSeq returns the number of a file's first line, or 0 if the file is empty.
func firstSeq(path string) (uint64, error) {
	line, err := firstLine(path)
	if err != nil || line == nil {
		return 0, err
	}
	return line.Seq, nil
}

// firstLine returns a file's first line, or nil if the file is empty.
func firstLine(path string) (*Line, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	first, err := bufio.NewReader(io.LimitReader(file, MaxLine+1)).ReadBytes('\n')
	if errors.Is(err, io.EOF) && len(first) == 0 {
		return nil, nil
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	line, err := ParseLine(bytes.TrimSuffix(first, []byte("\n")))
	if err != nil {
		return nil, fmt.Errorf("%s does not start with a record of an audit log: move it away or choose another file", path)
	}
	return line, nil
}

// first implements history. It returns 0 if the earliest lines are missing although the number of files is below the maximum.
// Rotation deletes a file only at that maximum, so something else has removed those lines. After a result of 0, the cluster keeps
// the line number that it has stored, and a verification reports the loss. Otherwise a restart would hide the loss.
func (f *File) first() uint64 {
	if f.oldest > 1 && !f.full {
		return 0
	}
	return f.oldest
}

// findOldest finds the oldest line that the next rotation keeps. The cluster stores this line's number, and a verification expects
// the line to exist. So the line must survive until the cluster has stored a higher number.
func (f *File) findOldest() error {
	f.oldest = 0
	files, err := Files(f.opts.Path)
	if err != nil {
		return err
	}
	if f.full = f.opts.Keep > 0 && len(files) >= f.opts.Keep; f.full {
		files = files[len(files)+1-f.opts.Keep:]
	}
	for _, path := range files {
		if f.oldest, err = firstSeq(path); err != nil || f.oldest > 0 {
			return err
		}
	}
	return nil
}

// tail implements history.
func (f *File) tail(most int64) ([][]byte, error) {
	files, err := Files(f.opts.Path)
	if err != nil {
		return nil, err
	}
	var out [][]byte
	for i := len(files) - 1; i >= 0 && most > 0; i-- {
		lines, err := lastLines(files[i], most)
		if err != nil {
			return nil, err
		}
		for _, line := range lines {
			most -= int64(len(line)) + 1
		}
		out = append(lines, out...)
	}
	return out, nil
}
