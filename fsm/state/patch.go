package state

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/zeebo/xxh3"
)

// patchBlock is the minimum length of a byte range that a patch copies from its base.
const patchBlock = 32

// MakePatch encodes value as a delta against base. The result is part of the replicated format and must never change. MakePatch therefore
// can't use a delta library, because a library's output may change between releases. The layout is:
//
//	xxh3 of the value 8 | steps
//	step: length of a text, offset in the base, length in the base (each a uvarint) | the text
//
// To rebuild the value, each step appends its literal text, and then its range of the base.
func MakePatch(value, base []byte) []byte {
	blocks := make(map[[patchBlock]byte]int, len(base)/patchBlock)
	for at := (len(base)/patchBlock - 1) * patchBlock; at >= 0; at -= patchBlock { // The first of equal blocks remains.
		blocks[[patchBlock]byte(base[at:])] = at
	}
	patch, done := binary.BigEndian.AppendUint64(nil, xxh3.Hash(value)), 0
	step := func(text []byte, from, length int) {
		for _, n := range []int{len(text), from, length} {
			patch = binary.AppendUvarint(patch, uint64(n))
		}
		patch = append(patch, text...)
	}
	for at, misses := 0, 0; at+patchBlock <= len(value); {
		from, found := blocks[[patchBlock]byte(value[at:])]
		if !found {
			// Skip unmatched text in growing strides. The next match is extended backwards over the skipped bytes.
			if at, misses = at+1, misses+1; misses%patchBlock == 0 {
				at += (at - done) / 8
			}
			continue
		}
		for at > done && from > 0 && value[at-1] == base[from-1] {
			at, from = at-1, from-1
		}
		length := patchBlock
		for at+length < len(value) && from+length < len(base) && value[at+length] == base[from+length] {
			length++
		}
		step(value[done:at], from, length)
		at, done, misses = at+length, at+length, 0
	}
	step(value[done:], 0, 0)
	return patch
}

// piece is a part of a value. It is either literal text or a range of the base.
type piece struct {
	start, end int
	text       []byte
	from       int
}

// parsePatch returns the pieces of a patch's value in order, or nil if the patch is damaged.
func parsePatch(patch []byte) (pieces []piece) {
	end := 0
	for rest := patch[min(8, len(patch)):]; len(rest) > 0; {
		var numbers [3]int
		for i := range numbers {
			n, size := binary.Uvarint(rest)
			if size <= 0 || n > math.MaxInt32 {
				return nil
			}
			numbers[i], rest = int(n), rest[size:]
		}
		texts, from, length := numbers[0], numbers[1], numbers[2]
		if texts > len(rest) || end+texts+length > math.MaxInt32 {
			return nil
		}
		pieces = append(pieces, piece{start: end, end: end + texts, text: rest[:texts]}, piece{start: end + texts, end: end + texts + length, from: from})
		end, rest = end+texts+length, rest[texts:]
	}
	return pieces
}

// patchChain rebuilds an old value from its patch and the key's newer values, which may be patches too. It copies each byte
// once, however long the chain is.
type patchChain struct {
	value []byte
	sum   uint64
	// missing are the parts of the value that must still be copied from the next newer value.
	missing []piece
}

// add fills in missing parts of the old value from v, and reports whether another call is needed. Pass the old value's patch
// first, and then the key's newer versions, oldest first.
func (c *patchChain) add(v Value) bool {
	pieces := []piece{{end: len(v.Data), text: v.Data}}
	if v.Patch {
		pieces = parsePatch(v.Data)
	}
	if pieces == nil {
		return false
	}
	if c.value == nil {
		c.value, c.sum = make([]byte, pieces[len(pieces)-1].end), binary.BigEndian.Uint64(v.Data)
		c.missing = []piece{{end: len(c.value)}}
	}
	var missing []piece
	for _, m := range c.missing {
		i, _ := slices.BinarySearchFunc(pieces, m.from+1, func(p piece, end int) int { return cmp.Compare(p.end, end) })
		for ; m.start < m.end && i < len(pieces); i++ {
			p := pieces[i]
			n := min(m.end-m.start, p.end-m.from)
			if p.text != nil {
				copy(c.value[m.start:m.start+n], p.text[m.from-p.start:])
			} else if n > 0 {
				missing = append(missing, piece{start: m.start, end: m.start + n, from: p.from + m.from - p.start})
			}
			m.start, m.from = m.start+n, m.from+n
		}
	}
	c.missing = missing
	return missing != nil
}

var errPatch = errors.New("state: the patches of an old value don't give its checksum")

func (c *patchChain) result() ([]byte, error) {
	if xxh3.Hash(c.value) != c.sum {
		return nil, errPatch
	}
	return c.value, nil
}
