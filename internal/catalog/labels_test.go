package catalog

import (
	"sync"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/ledger"
)

func set(key, value string) LabelsChange {
	return LabelsChange{Object: map[string]*string{key: &value}}
}

// No label is lost if several nodes set labels while the table is changed and renamed.
func TestLabelsAmongOtherChanges(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	a, b := s.node(), s.node()
	s.tables(t, a, "t")
	var all sync.WaitGroup
	do := func(change func() error) {
		all.Go(func() {
			if err := change(); err != nil {
				t.Error(err)
			}
		})
	}
	for i, c := range []*Catalog{a, b, a, b, a, b} {
		do(func() error {
			_, err := c.ChangeLabels(t.Context(), ledger.Change{}, "", ident("ns", "t"), false, set(string(rune('a'+i)), ""))
			return err
		})
	}
	do(func() error {
		_, err := b.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(ident("ns", "t"), 1, 0, 1))
		return err
	})
	all.Wait()
	s.log.ahead(func(*command.Transaction) {
		if _, err := b.ChangeLabels(t.Context(), ledger.Change{}, "", ident("ns", "t"), false, set("late", "")); err != nil {
			t.Error(err)
		}
	})
	if _, err := a.RenameTable(t.Context(), ledger.Change{}, "", ident("ns", "t"), ident("ns", "u")); err != nil {
		t.Fatal(err)
	}
	if got := mustLoad(t, b, "ns", "u").Labels.Object; len(got) != 7 {
		t.Errorf("labels were lost: %v", got)
	}
}
