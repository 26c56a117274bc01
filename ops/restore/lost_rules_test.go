package restore_test

import (
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/ops/restore"
	"github.com/floeberg/floeberg/test/helpers/clustertest"
)

func TestRestoreNamesTheRulesThatItLoses(t *testing.T) {
	t.Parallel()
	clustertest.Run(t, func(t *testing.T) {
		o := newSource(t, nil)
		put := func(entry string, rules ...*state.Rule) uint64 {
			key := state.RuleScope{Warehouse: "default", Namespace: []string{"ns"}, Entry: entry}.Key()
			return write(t, o.c.Node(0), putRecord(t, state.RulesMarkKey("default"), &state.Rules{}), putRecord(t, key, &state.Rules{Rules: rules})).Index
		}
		salary := &state.Rule{Column: "salary", Mask: "replace-with-null"}
		put("", salary)
		first := o.snapshot()
		put("", salary, &state.Rule{Column: "email", Mask: "replace-with-null"})
		second := o.snapshot()
		o.log(second.Index+1, put("t", &state.Rule{Column: "region", Values: []string{"EU"}}))

		const mask, filter = "the mask of column email on ns in warehouse default", "the filter of column region on ns.t in warehouse default"
		for want, q := range map[string]restore.Request{
			"again. Later backups have " + mask + "; " + filter: {Snapshot: first.ID},
			"again. Later backups have " + filter:               {},
			"create them again":                                 {ToEnd: true},
		} {
			c := single(t)
			r := o.restorer(c, 0, o.place())
			q.ID, q.ClusterID = "op", o.clusterID()
			if _, err := r.Start(within(t, 20*time.Second), q); err != nil {
				t.Fatal(err)
			}
			if steps := strings.Join(awaitEnd(t, c, r, "op").LeftToDo, "\n"); !strings.Contains(steps, want+"\n") {
				t.Errorf("%+v: the steps lack %q:\n%s", q, want, steps)
			}
		}
	})
}
