package rows

import (
	"hash/maphash"
	"math/bits"
)

// rowDigest is a hash of whole rows that does not depend on their order. It works on vectors, and shares no code with records.
type rowDigest struct {
	seed maphash.Seed
	// batch has the hash of each row's columns so far.
	batch []uint64
	sum   uint64
}

// add adds the next column of a batch.
func (d *rowDigest) add(v *vector, c *column, rows int) {
	for len(d.batch) < rows {
		d.batch = append(d.batch, 0)
	}
	row, value := -1, 0
	for i, def := range v.def {
		rep := v.rep[i]
		if rep == 0 {
			row++
		}
		h := mix(d.batch[row] + uint64(rep)<<8 + uint64(def))
		if def == c.maxDef {
			if stored := v.at(value); v.width == 4 || v.width == 8 {
				h = mix(h + uint64(readInteger(stored)))
			} else {
				h = mix(h + maphash.Bytes(d.seed, stored))
			}
			value++
		}
		d.batch[row] = h
	}
}

// endBatch is called when all columns have the rows.
func (d *rowDigest) endBatch() {
	for _, h := range d.batch {
		d.sum += h
	}
	d.batch = d.batch[:0]
}

// mix spreads each bit of n over the result.
func mix(n uint64) uint64 {
	high, low := bits.Mul64(n^0xA0761D6478BD642F, 0x9E3779B97F4A7C15)
	return high ^ low
}
