package rows

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
)

// sortBuffer sorts records in memory.
type sortBuffer struct {
	// blocks hold the records, and no record spans two blocks. spare holds empty blocks of blockBytes from earlier runs, for reuse.
	blocks, spare [][]byte
	// scratch is the second array of the radix sort.
	entries, scratch []sortEntry
	size             int64
}

// sortEntry is the position of a record. It has no pointer, so the garbage collector skips the entries.
type sortEntry struct {
	// prefix holds the first 15 bytes of the key. Its 16th byte is 1 if the key is longer than 15 bytes, and otherwise 0.
	prefix        [2]uint64
	block, offset uint32
}

const (
	blockBytes = 256 << 10
	// entryBytes is the memory counted for each record's sortEntry. It covers sortBuffer.entries and sortBuffer.scratch, with room for their
	// growth.
	entryBytes = 56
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
	b.entries = append(b.entries, sortEntry{[2]uint64{binary.BigEndian.Uint64(prefix[:]), binary.BigEndian.Uint64(prefix[8:])}, uint32(last), uint32(len(b.blocks[last]))})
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
	*b = sortBuffer{entries: b.entries[:0], scratch: b.scratch, spare: spare}
}

func (b *sortBuffer) record(e sortEntry) record {
	data := b.blocks[e.block][e.offset:]
	return data[:recordSize(data)]
}

// sortByPrefix is a stable radix sort. It skips the bits that are equal in all prefixes, such as the high bits of most numbers.
func (b *sortBuffer) sortByPrefix() {
	b.scratch = slices.Grow(b.scratch[:0], len(b.entries))[:len(b.entries)]
	for word := 1; word >= 0; word-- {
		var varying uint64
		for i := range b.entries {
			varying |= b.entries[i].prefix[word] ^ b.entries[0].prefix[word]
		}
		for varying != 0 {
			shift, from, to := bits.TrailingZeros64(varying), b.entries, b.scratch
			var next [257]int // for each digit, its position in to
			for i := range from {
				next[from[i].prefix[word]>>shift&0xFF+1]++
			}
			for digit := range 256 {
				next[digit+1] += next[digit]
			}
			for i := range from {
				digit := from[i].prefix[word] >> shift & 0xFF
				to[next[digit]] = from[i]
				next[digit]++
			}
			b.entries, b.scratch, varying = to, from, varying&^(0xFF<<shift)
		}
	}
}

// sortLongKeys sorts each group of entries with the same prefix by their whole keys. It skips groups in which the prefix holds the whole key.
func (b *sortBuffer) sortLongKeys() {
	for rest := b.entries; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].prefix == rest[0].prefix {
			n++
		}
		if rest[0].prefix[1]&1 == 1 {
			slices.SortFunc(rest[:n], b.compare)
		}
		rest = rest[n:]
	}
}

// compare keeps records with equal keys in the order of their arrival.
func (b *sortBuffer) compare(x, y sortEntry) int {
	if order := bytes.Compare(b.record(x).key(), b.record(y).key()); order != 0 {
		return order
	}
	return cmp.Compare(uint64(x.block)<<32|uint64(x.offset), uint64(y.block)<<32|uint64(y.offset))
}

// sorted yields the records in order, without an error, and then empties the buffer.
func (b *sortBuffer) sorted() iter.Seq2[record, error] {
	return func(yield func(record, error) bool) {
		b.sortByPrefix()
		b.sortLongKeys()
		// The records are scattered in memory, so each one misses the CPU cache. Look them up in a short loop, so that the CPU
		// fetches many at once.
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
