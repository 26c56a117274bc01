package fsm

import (
	"errors"
	"fmt"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"github.com/floeberg/floeberg/fsm/state"
)

// row is a stored row. Its bytes are valid until the next row is read.
type row struct{ key, value []byte }

// scan yields the rows with start <= key < end in order. A nil end has no limit. An error ends the scan.
func scan(r pebble.Reader, start, end []byte) iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		it, err := r.NewIter(&pebble.IterOptions{LowerBound: start, UpperBound: end})
		if err != nil {
			yield(row{}, fmt.Errorf("fsm: scan from key %x: %w", start, err))
			return
		}
		accesses.iterators.Add(1)
		var scanned uint64
		defer func() {
			accesses.scanned.Add(scanned)
			_ = it.Close() // Error has returned its errors
		}()
		for ok := it.First(); ok; ok = it.Next() {
			scanned++
			value, err := it.ValueAndErr()
			if err != nil {
				yield(row{}, fmt.Errorf("fsm: read key %x: %w", it.Key(), err))
				return
			}
			if !yield(row{it.Key(), value}, nil) {
				return
			}
		}
		if err := it.Error(); err != nil {
			yield(row{}, fmt.Errorf("fsm: scan from key %x: %w", start, err))
		}
	}
}

// replicatedRows yields the rows that the checksum covers and a snapshot contains.
func replicatedRows(r pebble.Reader) iter.Seq2[row, error] {
	return scan(r, []byte{byte(state.SpaceMeta) + 1}, nil)
}

// readRow calls fn with the bytes under a key, if there are any. They are valid only during the call.
func readRow(r pebble.Reader, key []byte, fn func(raw []byte) error) error {
	accesses.gets.Add(1)
	raw, closer, err := r.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("fsm: read key %x: %w", key, err)
	}
	if err := errors.Join(fn(raw), closer.Close()); err != nil {
		return fmt.Errorf("key %x: %w", key, err)
	}
	return nil
}
