package state_test

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/floeberg/floeberg/fsm/state"
)

func TestGoldenKeysOfGrants(t *testing.T) {
	t.Parallel()
	for want, got := range map[string][]byte{
		"\x51w\x00\x01":                state.GrantCountKey("w"),
		"\x51w\x00\x01group:g\x00\x01": state.GrantName{Warehouse: "w", Holder: "group:g"}.Key(),
		"\x51w\x00\x01user:u\x00\x01a\x00\x01\x00\x02t\x00\x01": state.GrantName{Warehouse: "w", Holder: "user:u", Namespace: []string{"a"}, Entry: "t"}.Key(),
	} {
		if string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Each range has exactly the keys that its name says, whatever bytes the names have.
func TestRangesOfGrants(t *testing.T) {
	t.Parallel()
	word := rapid.SampledFrom([]string{"a", "a\x00", "\x00", "\x00\x02", "\x02", "\xff", "ab"})
	names := rapid.Custom(func(t *rapid.T) (n state.GrantName) {
		n.Warehouse, n.Holder = rapid.SampledFrom([]string{"w", "w", "w2"}).Draw(t, "warehouse"), rapid.SampledFrom([]string{"g", "g", "gg"}).Draw(t, "holder")
		if levels := rapid.SliceOfN(word, 0, 2).Draw(t, "namespace"); len(levels) > 0 {
			if n.Namespace = levels; rapid.Bool().Draw(t, "entry") {
				n.Entry = word.Draw(t, "name")
			}
		}
		return n
	})
	rapid.Check(t, func(t *rapid.T) {
		place := names.Draw(t, "place")
		place.Entry = ""
		for _, n := range rapid.SliceOfN(names, 20, 20).Draw(t, "names") {
			key, depth := n.Key(), len(place.Namespace)
			if got, err := state.ParseGrantKey(key); err != nil || !reflect.DeepEqual(got, n) {
				t.Fatalf("%q is parsed as %q, %v", n, got, err)
			}
			inTree := n.Warehouse == place.Warehouse && n.Holder == place.Holder && len(n.Namespace) >= depth && slices.Equal(n.Namespace[:depth], place.Namespace)
			isEntry, inChild := inTree && len(n.Namespace) == depth && n.Entry != "", inTree && len(n.Namespace) > depth
			for name, r := range map[string]struct {
				state.KeyRange
				want bool
			}{
				"GrantsOf": {state.GrantsOf(place.Warehouse), n.Warehouse == place.Warehouse}, "Tree": {place.Tree(), inTree},
				"Below": {place.Below(), isEntry || inChild}, "Entries": {place.Entries(), isEntry}, "Children": {place.Children(), inChild},
			} {
				if got := bytes.Compare(r.Start, key) <= 0 && bytes.Compare(key, r.End) < 0; got != r.want {
					t.Fatalf("%s of %q has %q: %t", name, place, n, got)
				}
			}
		}
	})
}
