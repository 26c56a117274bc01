package grant_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// A writer must get a conflict when it creates a namespace that exists. PyIceberg's create_namespace_if_not_exists sends a
// plain create request, and tolerates no other error.
func TestWriterLearnsThatItsNamespaceExists(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	create := func(status int, as, name string) string {
		t.Helper()
		return m.Want(status, as, "POST", "/v1/default/namespaces", client.Object{"namespace": strings.Split(name, ".")})
	}
	m.Grant(200, "", "own key:ann hr")
	m.Grant(200, "", "write key:bob sales.eu")
	m.Grant(200, "", "write key:reader hr")
	m.Has(create(409, "ann", "hr"), "Namespace already exists: hr")
	create(409, "bob", "sales.eu")
	create(409, "reader", "hr")

	create(403, "ann", "sales")
	create(403, "ann", "new")
	create(403, "bob", "sales")
	create(403, "reader", "sales")

	m.PutPolicies("default", `forbid (principal in Floeberg::Group::"others", action == Floeberg::Action::"LoadNamespace", resource == Floeberg::Namespace::"default/sales/eu");`)
	create(403, "bob", "sales.eu")
	for _, path := range []string{admintest.TableAt("hr.t"), admintest.TableAt("hr.u"), admintest.NamespaceAt("hr")} {
		m.Want(204, "ann", "DELETE", path, nil)
	}
	create(403, "ann", "hr")
}

// dbt replaces a table by building the new table under another name and then renaming both tables. The table's owner must be able to do that.
func TestOwnerOfATableReplacesItByRenames(t *testing.T) {
	t.Parallel()
	m := newFixture(t)
	m.Grant(200, "", "write key:ann sales")
	m.Grant(200, "", "own key:ann sales.t")
	for _, names := range [][2]string{{"t", "backup"}, {"u", "t"}} {
		m.Want(204, "ann", "POST", "/v1/default/tables/rename", client.Object{
			"source": client.Object{"namespace": []string{"sales"}, "name": names[0]}, "destination": client.Object{"namespace": []string{"sales"}, "name": names[1]},
		})
	}
}
