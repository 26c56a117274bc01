package rows

import (
	"encoding/binary"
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
	batch, reps, data, width, maxDef := d.batch, v.rep[:len(v.def)], v.data, v.width, c.maxDef
	row, next := -1, 0
	for i, def := range v.def {
		if reps[i] == 0 {
			row++
		}
		var value uint64
		switch {
		case def != maxDef:
		case width == 8:
			value, data = binary.LittleEndian.Uint64(data), data[8:]
		case width == 4:
			value, data = uint64(binary.LittleEndian.Uint32(data)), data[4:]
		default:
			value, next = maphash.Bytes(d.seed, v.at(next)), next+1
		}
		// The levels choose the odd factor, so no value can stand for a null.
		high, low := bits.Mul64(batch[row]^value^0xA0761D6478BD642F, 0x9E3779B97F4A7C15+uint64(reps[i])<<9+uint64(def)<<1)
		batch[row] = high ^ low
	}
}

// endBatch is called when all columns have the rows.
func (d *rowDigest) endBatch() {
	for _, h := range d.batch {
		d.sum += h
	}
	d.batch = d.batch[:0]
}
