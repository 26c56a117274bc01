package rows

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
)

// sortBuffer sorts records in memory.
type sortBuffer struct {
	// blocks have whole records. spare has empty blocks of blockBytes from earlier runs.
	blocks, spare [][]byte
	entries       []sortEntry
	size          int64
}

// sortEntry is the position of a record. It has no pointer, so the garbage collector skips the entries.
type sortEntry struct {
	// high and low have the first 15 bytes of the key, and then 1 if the key is longer.
	high, low     uint64
	block, offset uint32
}

const (
	blockBytes = 256 << 10
	// entryBytes is the size of a sortEntry, with room for the growth of the slice.
	entryBytes = 48
)

// add copies a record.
func (b *sortBuffer) add(r record) {
	last := len(b.blocks) - 1
	if last < 0 || len(b.blocks[last])+len(r) > cap(b.blocks[last]) {
		b.addBlock(len(r))
		last++
	}
	var prefix [16]byte
	if copy(prefix[:], r.key()) == len(prefix) {
		prefix[len(prefix)-1] = 1
	}
	b.entries = append(b.entries, sortEntry{binary.BigEndian.Uint64(prefix[:]), binary.BigEndian.Uint64(prefix[8:]), uint32(last), uint32(len(b.blocks[last]))})
	b.blocks[last] = append(b.blocks[last], r...)
	b.size += entryBytes + int64(len(r))
}

func (b *sortBuffer) addBlock(size int) {
	if n := len(b.blocks); n > 0 {
		b.size += int64(cap(b.blocks[n-1]) - len(b.blocks[n-1]))
	}
	if n := len(b.spare); n > 0 && size <= blockBytes {
		b.blocks, b.spare = append(b.blocks, b.spare[n-1]), b.spare[:n-1]
	} else {
		b.blocks = append(b.blocks, make([]byte, 0, max(size, blockBytes)))
	}
}

func (b *sortBuffer) reset() {
	var spare [][]byte
	for _, block := range b.blocks {
		if cap(block) == blockBytes {
			spare = append(spare, block[:0])
		}
	}
	*b = sortBuffer{entries: b.entries[:0], spare: spare}
}

func (b *sortBuffer) record(e sortEntry) record {
	data := b.blocks[e.block][e.offset:]
	return data[:recordSize(data)]
}

// compare keeps records with equal keys in the order of their arrival.
func (b *sortBuffer) compare(x, y sortEntry) int {
	switch {
	case x.high != y.high:
		return cmp.Compare(x.high, y.high)
	case x.low != y.low:
		return cmp.Compare(x.low, y.low)
	case x.low&1 == 1:
		if order := bytes.Compare(b.record(x).key(), b.record(y).key()); order != 0 {
			return order
		}
	}
	return cmp.Compare(uint64(x.block)<<32|uint64(x.offset), uint64(y.block)<<32|uint64(y.offset))
}

// sorted yields the records in order, without an error, and then empties the buffer.
func (b *sortBuffer) sorted() iter.Seq2[record, error] {
	return func(yield func(record, error) bool) {
		slices.SortFunc(b.entries, b.compare)
		// The records are scattered, so each one misses the cache. In a short loop, the processor fetches many at once.
		var records [64]record
		for entries := range slices.Chunk(b.entries, len(records)) {
			for i, e := range entries {
				records[i] = b.record(e)
			}
			for _, r := range records[:len(entries)] {
				if !yield(r, nil) {
					return
				}
			}
		}
		b.reset()
	}
}
