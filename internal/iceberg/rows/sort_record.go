package rows

import (
	"encoding/binary"
	"slices"
)

// record is the encoding of a whole row during a sort. It consists of the key's size, the record's size, the key, and the entries of
// each column. An entry is a definition level, followed by a value unless the entry is null. In a list or a map, each entry is
// followed by the next entry's repetition level, or by 0 if it is the last entry.
type record []byte

const recordHeader = 8

// recordSize returns the size of the record with which data begins.
func recordSize(data []byte) int { return int(binary.LittleEndian.Uint32(data[4:])) }

func (r record) key() []byte { return r[recordHeader:][:binary.LittleEndian.Uint32(r)] }

// cursor is the position of a row in a vector.
type cursor struct {
	vector
	entry, value int
}

// set copies a vector, and moves to its first row.
func (c *cursor) set(v *vector) {
	c.reset(v.width)
	c.addRows(v)
	c.entry, c.value = 0, 0
}

// nextRecord encodes the cursors' current row as a record, in the memory of dst. It moves the cursors to the next row.
func nextRecord(dst []byte, l *layout, row []cursor) record {
	dst = l.order.appendKey(binary.LittleEndian.AppendUint64(dst[:0], 0), row)
	binary.LittleEndian.PutUint32(dst, uint32(len(dst)-recordHeader))
	for i, c := range l.columns {
		for at := &row[i]; ; {
			def := at.def[at.entry]
			dst = append(dst, def)
			if at.entry++; def == c.maxDef {
				// Common widths have their own cases, because copying a fixed number of bytes needs no function call.
				switch n := at.value; at.width {
				case 4:
					dst = binary.LittleEndian.AppendUint32(dst, binary.LittleEndian.Uint32(at.data[4*n:4*n+4]))
				case 8:
					dst = binary.LittleEndian.AppendUint64(dst, binary.LittleEndian.Uint64(at.data[8*n:8*n+8]))
				case 0:
					value := at.data[at.offsets[n]:at.offsets[n+1]]
					dst = appendArray(binary.AppendUvarint(dst, uint64(len(value))), value)
				default:
					dst = appendArray(dst, at.at(n))
				}
				at.value++
			}
			if c.maxRep == 0 {
				break
			}
			if at.entry == len(at.rep) || at.rep[at.entry] == 0 {
				dst = append(dst, 0)
				break
			}
			dst = append(dst, at.rep[at.entry])
		}
	}
	binary.LittleEndian.PutUint32(dst[4:], uint32(len(dst)))
	return dst
}

// recordBatch converts a batch of records back into vectors.
type recordBatch struct {
	data []byte
	// next has for each row the position in data of its next column.
	next []int
}

func (b *recordBatch) reset() { b.data, b.next = b.data[:0], b.next[:0] }

func (b *recordBatch) add(r record) {
	b.next = append(b.next, len(b.data))
	b.data = append(b.data, r[recordHeader+len(r.key()):]...)
}

// read replaces the content of v by the next column of all rows.
func (b *recordBatch) read(v *vector, c *column) {
	v.reset(c.width)
	switch {
	case c.maxRep > 0:
		b.readEntries(v, c)
	case c.width == 0:
		b.readArrays(v, c.maxDef)
	case c.width == 1 || c.width == 4 || c.width == 8:
		b.readNumbers(v, c.maxDef)
	default:
		b.readEntries(v, c)
	}
}

// readEntries reads a column of any kind into an empty vector.
func (b *recordBatch) readEntries(v *vector, c *column) {
	data, reps, defs := b.data, slices.Grow(v.rep, len(b.next)), slices.Grow(v.def, len(b.next))
	values, offsets := v.data, v.offsets
	for row, at := range b.next {
		for rep := byte(0); ; {
			def := data[at]
			reps, defs = append(reps, rep), append(defs, def)
			switch at++; {
			case def != c.maxDef:
			case c.width > 0:
				values = appendArray(values, data[at:at+c.width])
				at += c.width
			default:
				size, n := binary.Uvarint(data[at:])
				values = appendArray(values, data[at+n:][:size])
				offsets = append(offsets, uint32(len(values)))
				at += n + int(size)
			}
			if c.maxRep == 0 {
				break
			}
			if rep, at = data[at], at+1; rep == 0 {
				break
			}
		}
		b.next[row] = at
	}
	v.rep, v.def, v.data, v.offsets = reps, defs, values, offsets
}

// readArrays is readEntries for byte arrays outside of lists and maps.
func (b *recordBatch) readArrays(v *vector, maxDef byte) {
	data, next := b.data, b.next
	defs, values, offsets := appendZeros(v.def, len(next)), v.data, v.offsets
	for row, at := range next {
		def := data[at]
		at++
		if def == maxDef {
			size, n := uint64(data[at]), 1
			if size >= 0x80 {
				size, n = binary.Uvarint(data[at:])
			}
			start := at + n
			at = start + int(size)
			values = appendArray(values, data[start:at])
			offsets = append(offsets, uint32(len(values)))
		}
		defs[row], next[row] = def, at
	}
	v.rep, v.def, v.data, v.offsets = appendZeros(v.rep, len(next)), defs, values, offsets
}

// readNumbers is readEntries for values of 1, 4 or 8 bytes outside of lists and maps.
func (b *recordBatch) readNumbers(v *vector, maxDef byte) {
	data, next, width, end := b.data, b.next, v.width, 0
	defs, values := appendZeros(v.def, len(next)), appendZeros(v.data, len(next)*width)
	for row, at := range next {
		def := data[at]
		if at++; def == maxDef {
			switch width {
			case 1:
				values[end] = data[at]
			case 4:
				*(*[4]byte)(values[end : end+4]) = [4]byte(data[at : at+4])
			default:
				*(*[8]byte)(values[end : end+8]) = [8]byte(data[at : at+8])
			}
			at, end = at+width, end+width
		}
		defs[row], next[row] = def, at
	}
	v.rep, v.def, v.data = appendZeros(v.rep, len(next)), defs, values[:end]
}
