package rows

import "math/bits"

// rowDigest is a hash of whole rows that does not depend on their order. It works on vectors and shares no code with the type
// "record", so it can detect bugs in the encoding and decoding of records.
type rowDigest struct {
	// batch has a hash for each row of the current batch. The hash covers the columns that were added so far.
	batch []uint64
	sum   uint64
	keys  []uint64
}

// add adds the next column of a batch.
func (d *rowDigest) add(v *vector, c *column, rows int) {
	for len(d.batch) < rows {
		d.batch = append(d.batch, 0)
	}
	d.keys = v.keys(d.keys)
	batch, keys, reps, maxDef := d.batch, d.keys, v.rep[:len(v.def)], c.maxDef
	if c.maxRep == 0 && len(keys) == rows && countLevel(v.def, maxDef) == rows {
		for row, key := range keys {
			batch[row] = mixEntry(batch[row], key, 0, maxDef)
		}
		return
	}
	row, next := -1, 0
	for i, def := range v.def {
		if reps[i] == 0 {
			row++
		}
		var key uint64
		if def == maxDef {
			key, next = keys[next], next+1
		}
		batch[row] = mixEntry(batch[row], key, reps[i], def)
	}
}

// mixEntry adds an entry to the hash of a row. The odd multiplier depends on the levels, so that no value hashes like a null.
func mixEntry(hash, key uint64, rep, def byte) uint64 {
	high, low := bits.Mul64(hash^key^0xA0761D6478BD642F, 0x9E3779B97F4A7C15+uint64(rep)<<9+uint64(def)<<1)
	return high ^ low
}

// endBatch is called after a batch of rows was added to all columns.
func (d *rowDigest) endBatch() {
	for _, h := range d.batch {
		d.sum += h
	}
	d.batch = d.batch[:0]
}
