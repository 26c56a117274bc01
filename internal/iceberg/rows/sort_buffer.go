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
	blocks  [][]byte
	entries []sortEntry
	size    int64
}

// sortEntry is the position of a record. It has no pointer, so the garbage collector skips the entries.
type sortEntry struct {
	// high and low have the first 15 bytes of the key, and then 1 if the key is longer.
	high, low     uint64
	block, offset uint32
}

// entryBytes is the size of a sortEntry, with room for the growth of the slice.
const entryBytes = 48

// add copies a block of records.
func (b *sortBuffer) add(block []byte) {
	for at := 0; at < len(block); at += recordSize(block[at:]) {
		var prefix [16]byte
		if copy(prefix[:], record(block[at:]).key()) == len(prefix) {
			prefix[len(prefix)-1] = 1
		}
		b.entries = append(b.entries, sortEntry{binary.BigEndian.Uint64(prefix[:]), binary.BigEndian.Uint64(prefix[8:]), uint32(len(b.blocks)), uint32(at)})
		b.size += entryBytes
	}
	b.blocks = append(b.blocks, bytes.Clone(block))
	b.size += int64(len(block))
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
		for _, e := range b.entries {
			if !yield(b.record(e), nil) {
				return
			}
		}
		*b = sortBuffer{entries: b.entries[:0]}
	}
}
