package rows

import (
	"bytes"
	"math/bits"
	"slices"
)

// dictionary numbers the distinct values of a chunk, which are numbers or byte arrays. Go's map is
// several times slower for this.
type dictionary struct {
	entries values
	// indexes is the result of the last call of index.
	indexes []int32
	// slots is a hash table with linear probing, at most half full. Its length is a power of two.
	slots []slot
}

type slot struct {
	// key is from values.keys.
	key uint64
	// entry is the index plus 1, or 0 if the slot is empty.
	entry int32
}

// index stores the dictionary index of each value of v in d.indexes, and adds unknown values to the entries. keys holds the values' keys.
func (d *dictionary) index(v *values, keys []uint64) {
	if d.slots == nil {
		d.slots = make([]slot, 256)
	}
	entries := int32(d.entries.count())
	d.indexes = slices.Grow(d.indexes[:0], len(keys))[:len(keys)]
	for i, key := range keys {
		at := d.home(key)
		s := &d.slots[at]
		for s.entry != 0 && (s.key != key || byte(key) == hashedKey && !bytes.Equal(d.entries.at(int(s.entry-1)), v.at(i))) {
			at = (at + 1) & (len(d.slots) - 1)
			s = &d.slots[at]
		}
		if s.entry != 0 {
			d.indexes[i] = s.entry - 1
			continue
		}
		d.entries.add(v.at(i))
		d.indexes[i] = entries
		entries++
		if *s = (slot{key, entries}); 2*int(entries) > len(d.slots) {
			d.grow()
		}
	}
}

// home returns the first slot for a key, by Fibonacci hashing.
func (d *dictionary) home(key uint64) int {
	at, _ := bits.Mul64((key^key>>32)*0x9E3779B97F4A7C15, uint64(len(d.slots)))
	return int(at)
}

func (d *dictionary) grow() {
	old := d.slots
	d.slots = make([]slot, 2*len(old))
	for _, s := range old {
		if s.entry == 0 {
			continue
		}
		at := d.home(s.key)
		for d.slots[at].entry != 0 {
			at = (at + 1) & (len(d.slots) - 1)
		}
		d.slots[at] = s
	}
}

// close drops all but the first keep entries. Afterwards, the dictionary can't index values any more.
func (d *dictionary) close(keep int) {
	all := d.entries
	*d = dictionary{}
	d.entries.reset(all.width)
	d.entries.addRange(&all, 0, keep)
}
