package maintenance_test

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
)

func TestPurgeUnmarksOnlyEmptyDirectories(t *testing.T) {
	t.Parallel()
	for _, orphan := range []bool{false, true} {
		inSite(t, func(t *testing.T, s *site) {
			location := s.create("t", nil)
			s.log.Put(t, state.RulesMarkKey("default"), &state.Rules{})
			s.log.Put(t, state.RuleScope{Warehouse: "default"}.Key(), &state.Rules{Rules: []*state.Rule{{Column: "id", Mask: "replace-with-null"}}})
			if orphan {
				s.write(location+"/data/orphan.parquet", nil)
			}
			s.drop("t")
			s.start(&node{name: "a"})
			s.awaitDone()
			v, err := s.log.State()
			if err != nil {
				t.Fatal(err)
			}
			defer v.Close()
			if unmarked, err := v.Empty(state.SpaceRange(state.SpaceRemains)); err != nil || unmarked == orphan {
				t.Errorf("orphan %t: unmarked %t, %v", orphan, unmarked, err)
			}
		})
	}
}
