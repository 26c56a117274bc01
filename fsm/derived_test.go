package fsm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

func TestCachesEndWithAChangeOfTheirKeyspace(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	last := view(t, m).Caches
	expect := func(step any, grants, namespaces bool) {
		t.Helper()
		now := view(t, m).Caches
		if now.Grants == nil || now.Namespaces == nil || grants != (now.Grants != last.Grants) || namespaces != (now.Namespaces != last.Namespaces) {
			t.Errorf("step %v: the caches were %v and are %v", step, last, now)
		}
		last = now
	}
	grant, namespace := state.GrantName{Warehouse: "w", Holder: "h"}.Key(), state.NamespaceKey("w", []string{"n"})
	for i, step := range []struct {
		write              *command.Write
		grants, namespaces bool
	}{
		{put("a", "1"), false, false},
		{command.PutValue(grant, []byte("1")), true, false},
		{command.PutValue(namespace, []byte("1")), false, true},
		{command.DeleteKey(grant), true, false},
		{command.DeleteKey(namespace), false, true},
	} {
		index := uint64(i + 1)
		applyTransaction(t, m, index, index, transaction(index, step.write))
		expect(i, step.grants, step.namespaces)
	}
	if view(t, m).At(1).Caches != (state.Caches{}) {
		t.Error("a view of the past has the caches of the present")
	}
	if err := restore(m, dump(t, machineWithHistory(t, ""))); err != nil {
		t.Fatal(err)
	}
	expect("restore", true, true)
}

// A derived value always equals the result of a full scan of the same view. The test requests derived values from old and new views in random
// order, between changes, refreshes and restores.
func TestDerivedValuesEqualAFullScan(t *testing.T) {
	t.Parallel()
	m, r := open(t, vfs.NewMem()), rand.New(rand.NewPCG(1, 2))
	name := func() string { return fmt.Sprint(r.IntN(10), r.IntN(3)) }
	derivations := 0
	// A group consists of a key range and the keys that the values in that range refer to.
	readGroup := func(v *state.View, group int) (text string, _ error) {
		err := v.Scan(state.KeyRange{Start: key(fmt.Sprint(group)), End: key(fmt.Sprint(group, 9))}, func(k []byte, value state.Value) bool {
			other, _, err := v.Get(key(string(value.Data)))
			text += fmt.Sprint(k, value.Revision, other.Revision, err)
			return true
		})
		return text, err
	}
	var views []*state.View
	const steps, requests = 400, 20
	for index := uint64(1); index <= steps; index++ {
		write := []*command.Write{put(name(), name()), put(name(), name()), del(name()), delRange("3", "4")}[r.IntN(4)]
		applyTransaction(t, m, index, index, transaction(index, write))
		if index%150 == 0 {
			if err := restore(m, dump(t, m)); err != nil {
				t.Fatal(err)
			}
		}
		views = append(views[max(len(views)-3, 0):], view(t, m))
		for i := range requests {
			v, group := views[len(views)-1], r.IntN(10)
			if index%8 < 3 || i%5 == 0 { // Let some changes accumulate before a view reads them.
				v = views[r.IntN(max(len(views)-1, 1))]
			}
			if r.IntN(50) == 0 {
				v.Caches.Derived.Refresh(t.Context(), v)
			}
			got, err := state.Derive(v, fmt.Sprint(group), func(v *state.View) (string, error) { derivations++; return readGroup(v, group) })
			if want, _ := readGroup(v, group); got != want || err != nil {
				t.Fatalf("at %d, the view of %d has %q for group %d, want %q: %v", index, v.Index, got, group, want, err)
			}
		}
	}
	if derivations > steps*requests/2 {
		t.Errorf("%d of %d values were derived again", derivations, steps*requests)
	}
}

func TestDerivedValueIsRefreshed(t *testing.T) {
	t.Parallel()
	m, derivations := open(t, vfs.NewMem()), 0
	revisionOf := func(v *state.View, k []byte) uint64 {
		revision, _ := state.Derive(v, string(k), func(v *state.View) (uint64, error) {
			derivations++
			value, _, err := v.Get(k)
			return value.Revision, err
		})
		return revision
	}
	untracked := state.MemberKey("n")
	for index := uint64(1); index <= 3; index++ {
		applyTransaction(t, m, index, index, transaction(index, put("a", "1"), command.PutValue(untracked, []byte("1"))))
		v := view(t, m)
		if index == 3 { // invalidate more keys than the caches can track
			for i := range 60_000 {
				v.Caches.Invalidate(key(fmt.Sprint(i)), index)
			}
		}
		v.Caches.Derived.Refresh(t.Context(), v)
		derivations = 0
		if got := revisionOf(v, key("a")); got != index || index > 1 && derivations > 0 {
			t.Errorf("revision %d at %d, after %d derivations", got, index, derivations)
		}
		if got := revisionOf(v, untracked); got != index {
			t.Errorf("an untracked key has revision %d at %d", got, index)
		}
	}
}
