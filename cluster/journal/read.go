package journal

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// ErrOtherJournal is returned by Read if the given position and the file belong to different journals. A node creates a new journal at each
// start.
var ErrOtherJournal = errors.New("the position belongs to another journal")

// Read returns the complete batches that follow the given position. This position identifies the last batch that the database has stored. Read
// is used after a crash. If the crash interrupted the write of a batch, that batch may be missing. This loss is harmless, because the batch
// was never acknowledged.
//
// Each batch is written only after the previous one was synced. So a gap between batches, or a missing file, means that acknowledged values
// are damaged. The error for such damage is never an fs.PathError.
func Read(path string, moved Position) ([]Batch, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("the file is missing")
	}
	if err != nil {
		return nil, err
	}
	if len(data) != fileBlocks*blockBytes {
		return nil, fmt.Errorf("it has %d bytes, not %d", len(data), fileBlocks*blockBytes)
	}
	batches, journal := parseFile(data)
	if len(batches) > 0 && journal != moved.Journal {
		return nil, ErrOtherJournal
	}
	if at := zeroSector(data); at >= 0 && isFilled(moved.Journal) {
		return nil, fmt.Errorf("it has zeros at byte %d, which were never written", at)
	}
	batches = slices.DeleteFunc(batches, func(b Batch) bool { return b.sequence <= moved.Sequence })
	for i, b := range batches {
		if want := moved.Sequence + 1 + uint64(i); b.sequence != want {
			return nil, fmt.Errorf("batch %d is damaged", want)
		}
	}
	return batches, nil
}

// ReadAll returns all complete batches in the order in which they were written. Unlike Read, it includes batches that were
// already moved to the database, and ignores damage. It returns no batches if the file is missing.
func ReadAll(path string) ([]Batch, error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	batches, _ := parseFile(data)
	return batches, nil
}

// parseFile returns a file's complete batches, in the order in which they were written. It also returns the random number that identifies the
// journal.
func parseFile(data []byte) (batches []Batch, journal uint64) {
	for at := uint64(0); at < uint64(len(data)); {
		b, of, ok := parseFrame(data[at:])
		// The bytes of a value could look like a frame. So skip a frame if its journal number differs from the number in the first frame. The
		// file's first block always begins with a real frame.
		if !ok || len(batches) > 0 && of != journal {
			at += blockBytes
			continue
		}
		batches, journal = append(batches, b), of
		at += blocksOf(b.Values) * blockBytes
	}
	slices.SortFunc(batches, func(a, b Batch) int { return cmp.Compare(a.sequence, b.sequence) })
	return slices.CompactFunc(batches, func(a, b Batch) bool { return a.sequence == b.sequence }), journal
}
