package journal

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"
)

// The file stores each batch as a frame. Filler bytes follow the frame up to the end of its last block. A frame has this layout, with sizes in
// bytes:
//
//	magic 8 | xxh3 of the rest of the frame 8 | journal 8 | sequence 8 | first index 8 | size of the values 8 | values
//	value: length 4 | content
const (
	magic       = "floejrnl"
	headerBytes = len(magic) + 5*8
	lengthBytes = 4
)

// blocksOf returns how many blocks the frame of a batch has.
func blocksOf(values [][]byte) uint64 {
	size := headerBytes
	for _, value := range values {
		size += lengthBytes + len(value)
	}
	return uint64(size+blockBytes-1) / blockBytes
}

// appendFrame encodes a batch as a frame, pads the frame to whole blocks, and appends the result to the given slice.
func appendFrame(to []byte, journal uint64, b *Batch) []byte {
	to = append(to, magic...)
	for _, field := range []uint64{0, journal, b.sequence, b.First, 0} {
		to = binary.BigEndian.AppendUint64(to, field)
	}
	for _, value := range b.Values {
		to = binary.BigEndian.AppendUint32(to, uint32(len(value)))
		to = append(to, value...)
	}
	binary.BigEndian.PutUint64(to[headerBytes-8:], uint64(len(to)-headerBytes))
	binary.BigEndian.PutUint64(to[len(magic):], xxh3.Hash(to[len(magic)+8:]))
	return append(to, filler[:-len(to)&(blockBytes-1)]...)
}

// parseFrame returns the batch at the start of data, and the number of its journal. ok is false unless data begins with a
// complete, valid frame.
func parseFrame(data []byte) (b Batch, journal uint64, ok bool) {
	if len(data) < headerBytes || string(data[:len(magic)]) != magic {
		return b, 0, false
	}
	field := func(i int) uint64 { return binary.BigEndian.Uint64(data[len(magic)+8*i:]) }
	sum, size := field(0), field(4)
	if size > uint64(len(data)-headerBytes) || xxh3.Hash(data[len(magic)+8:headerBytes+int(size)]) != sum {
		return b, 0, false
	}
	b.sequence, b.First = field(2), field(3)
	for values := data[headerBytes : headerBytes+int(size)]; len(values) > 0; {
		if len(values) < lengthBytes {
			return b, 0, false
		}
		end := lengthBytes + int(binary.BigEndian.Uint32(values))
		if end > len(values) {
			return b, 0, false
		}
		b.Values = append(b.Values, values[lengthBytes:end])
		values = values[end:]
	}
	return b, field(1), len(b.Values) > 0
}
