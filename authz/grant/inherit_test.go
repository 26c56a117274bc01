package grant_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestOnlyOwnersChangeInheritedProperties(t *testing.T) {
	t.Parallel()
	m, path := newFixture(t), admintest.NamespaceAt("sales")+"/properties"
	m.Grant(200, "", "own key:ann sales")
	m.Grant(200, "", "write key:bob sales")
	m.Want(200, "bob", "POST", path, client.Object{"updates": client.Object{"comment": "x"}})
	for _, body := range []client.Object{{"updates": client.Object{"floeberg.purge-on-drop": "true"}}, {"removals": []string{"gc.enabled"}}} {
		m.Has(m.Want(403, "bob", "POST", path, body), "LoadDropped", "the grant own")
		m.Want(200, "ann", "POST", path, body)
	}
}
