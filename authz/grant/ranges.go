package grant

import (
	"bytes"
	"errors"
	"slices"
	"sync"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// rangesAround returns sorted key ranges that contain the grants on the given resources, on their ancestors and on their contents. The
// ranges of a single resource do not overlap. Without resources, the result is the range of the whole warehouse.
func rangesAround(v *state.View, warehouse string, around ...authz.Resource) ([]state.KeyRange, error) {
	if isWholeWarehouse(around) {
		return []state.KeyRange{state.GrantsOf(warehouse)}, nil
	}
	index, err := holderIndexOf(v, warehouse)
	if err != nil {
		return nil, ledger.Unreadable(err)
	}
	return holderRanges(around, index.on, index.below), nil
}

// rangesOfHolder is like rangesAround, but only for the grants of one holder.
func rangesOfHolder(warehouse, holder string, around []authz.Resource) []state.KeyRange {
	if isWholeWarehouse(around) {
		return []state.KeyRange{state.GrantName{Warehouse: warehouse, Holder: holder}.Tree()}
	}
	only := func(state.GrantName) []string { return []string{holder} }
	return holderRanges(around, only, only)
}

func isWholeWarehouse(around []authz.Resource) bool {
	return len(around) == 0 || slices.ContainsFunc(around, func(r authz.Resource) bool { return len(r.Namespace) == 0 })
}

// holderRanges builds the ranges around resources. The functions return the holders that may have a grant on a name, or below it.
func holderRanges(around []authz.Resource, on, below func(state.GrantName) []string) (ranges []state.KeyRange) {
	for _, r := range around {
		for _, n := range append(ancestors(r.GrantName("")), r.GrantName("")) {
			for _, holder := range on(n) {
				n.Holder = holder
				ranges = append(ranges, ledger.OneKey(n.Key()))
			}
		}
		for _, holder := range below(r.GrantName("")) {
			ranges = append(ranges, r.GrantName(holder).Below())
		}
	}
	slices.SortFunc(ranges, func(a, b state.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return ranges
}

// ancestors returns the names of the warehouse and the namespaces that contain n. They have no holder.
func ancestors(n state.GrantName) (all []state.GrantName) {
	count := len(n.Namespace)
	if n.Entry != "" {
		count++
	}
	for depth := range count {
		all = append(all, state.GrantName{Warehouse: n.Warehouse, Namespace: n.Namespace[:depth]})
	}
	return all
}

// holderIndex finds the holders of a warehouse's grants by name. It is needed because grants are stored in the order of their holders.
type holderIndex struct {
	// mu makes concurrent requests wait for one scan of the grants. The maps never change once they are set.
	mu                sync.Mutex
	onName, belowName map[string][]string
}

// on returns the holders with a grant on n.
func (x *holderIndex) on(n state.GrantName) []string { return x.onName[indexKey(n)] }

// below returns the holders with a grant on the contents of n.
func (x *holderIndex) below(n state.GrantName) []string { return x.belowName[indexKey(n)] }

func indexKey(n state.GrantName) string {
	return string(state.GrantName{Namespace: n.Namespace, Entry: n.Entry}.Key())
}

// holderIndexOf returns the cached index of a warehouse, and fills it on first use.
func holderIndexOf(v *state.View, warehouse string) (*holderIndex, error) {
	x, err := state.Cached(v.Caches.Grants, warehouse, "holders by name", func() (*holderIndex, error) { return &holderIndex{}, nil })
	if err != nil {
		return nil, err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.onName != nil {
		return x, nil
	}
	on, below := map[string][]string{}, map[string][]string{}
	var failed error
	err = v.Scan(state.GrantsOf(warehouse), func(key []byte, _ state.Value) bool {
		var n state.GrantName
		if n, failed = state.ParseGrantKey(key); failed != nil {
			return false
		}
		addHolder(on, n, n.Holder)
		for _, above := range ancestors(n) {
			addHolder(below, above, n.Holder)
		}
		return true
	})
	if err = errors.Join(err, failed); err != nil {
		return nil, err
	}
	x.onName, x.belowName = on, below
	return x, nil
}

// addHolder adds a holder to a name's list, unless the list already ends with that holder.
func addHolder(holders map[string][]string, n state.GrantName, holder string) {
	key := indexKey(n)
	if known := holders[key]; len(known) == 0 || known[len(known)-1] != holder {
		holders[key] = append(known, holder)
	}
}
