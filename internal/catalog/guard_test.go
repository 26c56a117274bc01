package catalog

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A permission may depend on the absence of a record. If that record is created after a change is authorized but before the change is applied,
// the change is refused.
func TestAGuardThatThereIsNone(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	key := s.log.key("another").Key
	key[len(key)-1]++
	ch := ledger.Change{Guards: []ledger.Guard{{Key: key}}}
	if _, err := c.CreateNamespace(t.Context(), ch, "", Namespace{"a"}, nil); err != nil {
		t.Fatal(err)
	}
	s.log.ahead(func(*command.Transaction) { s.fill(t, key) })
	_, err := c.CreateNamespace(t.Context(), ch, "", Namespace{"b"}, nil)
	wantKind(t, err, ledger.KindRevoked)
	_, err = c.LoadNamespace(t.Context(), ledger.Read{}, "", Namespace{"b"})
	wantKind(t, err, ledger.KindNoSuchNamespace)
}
