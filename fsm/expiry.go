package fsm

import (
	"bytes"
	"math"

	"github.com/floeberg/floeberg/fsm/state"
)

// noExpiry is the value of nextExpiry if no key expires.
const noExpiry = math.MaxUint64

// scheduleExpiry adds a key to the expiry index. If expiresMs is 0, the key does not expire.
func (b *batch) scheduleExpiry(expiresMs uint64, key []byte) error {
	if expiresMs == 0 {
		return nil
	}
	b.nextExpiry = min(b.nextExpiry, expiresMs)
	return b.insert(appendExpiryKey(nil, expiresMs, key), nil)
}

// cancelExpiry undoes scheduleExpiry.
func (b *batch) cancelExpiry(expiresMs uint64, key []byte) error {
	if expiresMs == 0 {
		return nil
	}
	return b.remove(appendExpiryKey(nil, expiresMs, key), nil)
}

// sweep removes up to limit expired keys. It is safe for sweeping to fall behind, because readers ignore expired values anyway.
// Sweeping is part of applying an entry, so all nodes remove the same rows at the same index.
func (b *batch) sweep(limit int) error {
	if limit == 0 || b.nextExpiry > b.pos.steadyMs {
		return nil
	}
	due, next, err := b.expiredRows(limit)
	if err != nil {
		return err
	}
	b.nextExpiry = next
	for _, row := range due {
		_, key, err := parseExpiryKey(row)
		if err != nil {
			return err
		}
		if err := b.remove(key, nil); err != nil {
			return err
		}
		if err := b.remove(row, nil); err != nil {
			return err
		}
	}
	return nil
}

// expiredRows returns up to limit expired rows from the start of the expiry index. next is the expiry time of the first row that
// it does not return.
func (b *batch) expiredRows(limit int) (rows [][]byte, next uint64, err error) {
	rows = b.pending[:0]
	for row, err := range scan(b.rows, appendExpiryKey(nil, b.nextExpiry, nil), []byte{byte(state.SpaceExpiry) + 1}) {
		if err != nil {
			return nil, 0, err
		}
		expiresMs, _, err := parseExpiryKey(row.key)
		if err != nil {
			return nil, 0, err
		}
		if expiresMs > b.pos.steadyMs || len(rows) == limit {
			b.pending = rows
			return rows, expiresMs, nil
		}
		rows = append(rows, bytes.Clone(row.key))
	}
	b.pending = rows
	return rows, noExpiry, nil
}
