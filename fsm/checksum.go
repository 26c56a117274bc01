package fsm

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"github.com/zeebo/xxh3"
)

// Sum is the checksum of a set of rows. It adds up the rows' hashes, separately for the high and the low 64 bits. A row can be
// added and removed in constant time and in any order, so each write updates the checksum without reading other rows. The
// checksum detects divergence and damage, but it does not protect against deliberate forgery.
type Sum struct{ Hi, Lo uint64 }

// Bytes returns the checksum in the form in which it is stored and displayed.
func (s Sum) Bytes() (out [16]byte) {
	binary.BigEndian.PutUint64(out[:8], s.Hi)
	binary.BigEndian.PutUint64(out[8:], s.Lo)
	return out
}

func sumFromBytes(b [16]byte) Sum {
	return Sum{Hi: binary.BigEndian.Uint64(b[:8]), Lo: binary.BigEndian.Uint64(b[8:])}
}

func (s *Sum) add(row Sum)    { s.Hi += row.Hi; s.Lo += row.Lo }
func (s *Sum) remove(row Sum) { s.Hi -= row.Hi; s.Lo -= row.Lo }

// hasher hashes rows and reuses its buffer.
type hasher struct{ buf []byte }

// maxKeptBuffer is the size of the largest buffer that a hasher keeps for the next row.
const maxKeptBuffer = 1 << 20

// row returns the hash of one row. The key's length comes first, so that no other pair of key and value has the same
// bytes.
func (h *hasher) row(key, value []byte) Sum {
	h.buf = binary.AppendUvarint(h.buf[:0], uint64(len(key)))
	h.buf = append(h.buf, key...)
	h.buf = append(h.buf, value...)
	sum := xxh3.Hash128(h.buf)
	if cap(h.buf) > maxKeptBuffer {
		h.buf = nil
	}
	return Sum{Hi: sum.Hi, Lo: sum.Lo}
}

// Checksum returns the checksum of the whole state, and the state's log index. The checksum is equal on all nodes at the same
// index. The call reads no rows.
func (m *Machine) Checksum() (sum [16]byte, index uint64) {
	p := m.pos.Load()
	return p.sum.Bytes(), p.index
}

// VerifyChecksum computes the checksum from all rows of the state, and compares it with the checksum that the writes have kept
// up to date. It does not block writes.
func (m *Machine) VerifyChecksum(ctx context.Context) (sum [16]byte, index uint64, err error) {
	h, err := m.pinState()
	if err != nil {
		return sum, 0, err
	}
	defer h.release()
	found, err := sumRows(ctx, h.snap)
	if err != nil {
		return sum, h.pos.index, err
	}
	return found.Bytes(), h.pos.index, h.compare(found)
}

// compare returns an error if the checksum that the caller has computed from the rows differs from the recorded checksum.
func (h *pinnedState) compare(found Sum) error {
	if found == h.pos.sum {
		return nil
	}
	return fmt.Errorf("%w: the rows at index %d have checksum %x, recorded is %x", ErrCorrupt, h.pos.index, found.Bytes(), h.pos.sum.Bytes())
}

func sumRows(ctx context.Context, r pebble.Reader) (sum Sum, err error) {
	var h hasher
	const checkEvery = 4096
	n := 0
	for row, err := range replicatedRows(r) {
		if err != nil {
			return sum, err
		}
		if n++; n%checkEvery == 0 && ctx.Err() != nil {
			return sum, ctx.Err()
		}
		sum.add(h.row(row.key, row.value))
	}
	return sum, nil
}
