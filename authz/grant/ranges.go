package grant

import (
	"bytes"
	"errors"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// rangesAround returns sorted key ranges that contain all grants on a namespace, on its ancestors and on its contents.
func rangesAround(v *state.View, warehouse string, namespace []string) ([]state.KeyRange, error) {
	if len(namespace) == 0 {
		return []state.KeyRange{state.GrantsOf(warehouse)}, nil
	}
	holders, err := state.Cached(v.Caches.Grants, warehouse, "holders by top namespace", func() (map[string][]string, error) { return holdersByTop(v, warehouse) })
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	var ranges []state.KeyRange
	for _, holder := range holders[""] {
		ranges = append(ranges, ledger.OneKey(state.GrantName{Warehouse: warehouse, Holder: holder}.Key()))
	}
	for _, holder := range holders[namespace[0]] {
		ranges = append(ranges, state.GrantName{Warehouse: warehouse, Holder: holder, Namespace: namespace[:1]}.Tree())
	}
	slices.SortFunc(ranges, func(a, b state.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return ranges, nil
}

// holdersByTop maps each top-level namespace of a warehouse to the holders with grants on or below it. The key "" stands for
// the warehouse itself. This index is needed because grants are stored in the order of their holders.
func holdersByTop(v *state.View, warehouse string) (holders map[string][]string, failed error) {
	holders = map[string][]string{}
	err := v.Scan(state.GrantsOf(warehouse), func(key []byte, _ state.Value) bool {
		var n state.GrantName
		n, failed = state.ParseGrantKey(key)
		top := ""
		if len(n.Namespace) > 0 {
			top = n.Namespace[0]
		}
		if known := holders[top]; len(known) == 0 || known[len(known)-1] != n.Holder {
			holders[top] = append(known, n.Holder)
		}
		return failed == nil
	})
	return holders, errors.Join(err, failed)
}
