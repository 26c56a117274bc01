package fsm_test

import (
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
