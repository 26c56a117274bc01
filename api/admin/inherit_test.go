package admin_test

import (
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestOnlyOwnersChangeInheritedProperties(t *testing.T) {
	t.Parallel()
	m, path := newTeams(t), namespaceAt("sales")+"/properties"
	m.grant(200, "", "own key:ann sales")
	m.grant(200, "", "write key:bob sales")
	m.want(200, "bob", "POST", path, client.Object{"updates": client.Object{"comment": "x"}})
	for _, body := range []client.Object{{"updates": client.Object{"floeberg.purge-on-drop": "true"}}, {"removals": []string{"gc.enabled"}}} {
		m.has(m.want(403, "bob", "POST", path, body), "LoadDropped", "the grant own")
		m.want(200, "ann", "POST", path, body)
	}
}
