package journal

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// ErrOtherJournal is returned if the file and the position are from different starts of a node.
var ErrOtherJournal = errors.New("the position belongs to another journal")

// Read returns the batches behind a position, after a crash. A batch counts only if it is whole. The last one may be
// missing: its write was interrupted, so that nobody relies on it. Each was written after the sync of the one before.
// So if one is missing in front of another, or the file is, acknowledged values are damaged. Then the error is no fs.PathError.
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

// ReadAll returns all whole batches in the order of their writes, also those that have moved, and despite damage.
// It returns none if there is no file.
func ReadAll(path string) ([]Batch, error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	batches, _ := parseFile(data)
	return batches, nil
}

// parseFile returns the whole batches of a file in the order of their writes, and their journal.
func parseFile(data []byte) (batches []Batch, journal uint64) {
	for at := uint64(0); at < uint64(len(data)); {
		b, of, ok := parseFrame(data[at:])
		// Values could look like a frame. But no value begins in the first block.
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
