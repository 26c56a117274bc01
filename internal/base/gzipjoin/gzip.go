// Package gzipjoin builds a gzip stream from pieces, and caches the compressed form of each piece. Versions of a large document share
// most of their pieces in memory, so the shared pieces are compressed only once.
package gzipjoin

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"runtime"
	"sync"
	"weak"

	"github.com/klauspost/compress/flate"
)

const (
	// header begins each gzip stream.
	header = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"
	// Level is the compression level. Compared with the default level, compression takes a third of the time, and the output is 10 % larger.
	Level = 2
)

// Stream is a gzip stream without its final block and trailer; see End.
type Stream struct {
	Blocks [][]byte
	// Sum is the CRC-32 of the uncompressed bytes, and Size their number.
	Sum, Size uint32
}

// New compresses the pieces into a stream. The caller must never modify the pieces afterwards.
func New(pieces [][]byte) (Stream, error) {
	s := Stream{Blocks: make([][]byte, 1, len(pieces)+1)}
	s.Blocks[0] = []byte(header)
	for _, text := range pieces {
		p, err := compressOnce(text)
		if err != nil {
			return Stream{}, fmt.Errorf("compress: %w", err)
		}
		s.Blocks = append(s.Blocks, p.blocks)
		s.Sum = multiply(s.Sum, p.shift) ^ p.sum
		s.Size += uint32(len(text))
	}
	return s, nil
}

// End returns the final block and the trailer of a stream with the given CRC-32 and uncompressed size.
func End(sum, size uint32) []byte {
	end := []byte{1, 0, 0, 0xff, 0xff} // The last block is empty.
	end = binary.LittleEndian.AppendUint32(end, sum)
	return binary.LittleEndian.AppendUint32(end, size)
}

type piece struct {
	blocks []byte // compressed, and ending on a whole byte
	sum    uint32
	shift  uint32 // changes the CRC-32 of the text before for the length of this one
}

// key identifies a piece by its address in memory and its size. The address alone is ambiguous. For example, the last piece of a JSON list has
// no trailing comma. When the list grows, the piece at the same address includes the comma.
type key struct {
	start weak.Pointer[byte]
	size  int
}

// compressed maps a key to its *piece. An entry is removed when the uncompressed text is garbage collected.
var compressed sync.Map

// minKept is the minimum size of a piece whose compressed form is cached. Smaller pieces are rarely shared.
const minKept = 4 << 10

func compressOnce(text []byte) (*piece, error) {
	if len(text) < minKept {
		return compress(text)
	}
	k := key{weak.Make(&text[0]), len(text)}
	if kept, ok := compressed.Load(k); ok {
		return kept.(*piece), nil
	}
	p, err := compress(text)
	if err != nil {
		return nil, err
	}
	if _, found := compressed.LoadOrStore(k, p); !found {
		runtime.AddCleanup(&text[0], func(k key) { compressed.Delete(k) }, k)
	}
	return p, nil
}

// compressors is a pool of *flate.Writer, because each writer takes a megabyte.
var compressors sync.Pool

func compress(text []byte) (*piece, error) {
	var out bytes.Buffer
	w, ok := compressors.Get().(*flate.Writer)
	if ok {
		w.Reset(&out)
	} else {
		var err error
		if w, err = flate.NewWriter(&out, Level); err != nil {
			return nil, err
		}
	}
	defer compressors.Put(w)
	if _, err := w.Write(text); err != nil {
		return nil, err
	}
	if err := w.Flush(); err != nil {
		return nil, err
	}
	return &piece{bytes.Clone(out.Bytes()), crc32.ChecksumIEEE(text), shiftOf(len(text))}, nil
}

// The CRC-32 of a text is the remainder of a polynomial division. The highest bit of the CRC is the coefficient of x^0. Appending n bytes to
// the text multiplies the text's polynomial by x^8n.

// multiply multiplies two polynomials.
func multiply(a, b uint32) uint32 {
	product := uint32(0)
	for ; a != 0; a <<= 1 {
		if a>>31 == 1 {
			product ^= b
		}
		b = b>>1 ^ crc32.IEEE&-(b&1)
	}
	return product
}

// shiftOf returns x^8n.
func shiftOf(n int) uint32 {
	result, power := uint32(1<<31), uint32(1<<23)
	for ; n > 0; n >>= 1 {
		if n&1 == 1 {
			result = multiply(result, power)
		}
		power = multiply(power, power)
	}
	return result
}
