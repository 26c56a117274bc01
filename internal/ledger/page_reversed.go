package ledger

import (
	"bytes"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
)

// scanPageReversed is ScanPage from the greatest key to the smallest. The state can only be scanned forwards, so it collects the keys first.
func scanPageReversed(v *state.View, all state.KeyRange, page Page, read func([]byte, state.Value) (func(), error)) (next string, err error) {
	remaining := all
	if page.Token != "" {
		afterLast, err := pageStart(all, page.Token)
		if err != nil {
			return "", err
		}
		remaining.End = afterLast[:len(afterLast)-1]
	}
	var keys [][]byte
	err = v.Scan(remaining, func(key []byte, _ state.Value) bool {
		keys = append(keys, bytes.Clone(key))
		return true
	})
	if err != nil {
		return "", Unreadable(err)
	}
	var last []byte
	added := 0
	for _, key := range slices.Backward(keys) {
		value, _, err := v.Get(key)
		if err != nil {
			return "", Unreadable(err)
		}
		switch add, err := read(key, value); {
		case err != nil:
			return "", Unreadable(err)
		case add == nil:
		case added == page.size():
			return pageToken(all, last), nil
		default:
			add()
			added, last = added+1, key
		}
	}
	return "", nil
}
