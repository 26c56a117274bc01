package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestVacantLabelsAreListedForTheirManagers(t *testing.T) {
	t.Parallel()
	m := admintest.NewTeams(t)
	m.Grant(200, "", "own key:ann sales")
	m.Grant(200, "", "write key:bob sales")
	labelsOf := func(namespace, table string) string {
		return admintest.LabelsPath + "?namespace=" + strings.ReplaceAll(namespace, ".", "%1F") + "&table=" + table
	}
	for namespace, label := range map[string]string{"sales": "tier", "sales.eu": "pii", "hr": "tier"} {
		for _, table := range []string{"t", "u"} {
			m.Want(204, "", "PATCH", labelsOf(namespace, table), client.Object{"labels": client.Object{label: "yes"}})
		}
		m.Want(204, "", "DELETE", admintest.NamespaceAt(namespace)+"/tables/t", nil)
	}
	want := func(as, query, want string) (next string) {
		t.Helper()
		response := admintest.JSONRequest(t, as, "GET", admintest.WarehousesPath+"/default/labels/vacant?"+query, nil).Want(t, m.Node, 200)
		list := apitest.Decode[management.VacantLabelsList](t, response)
		var got []string
		for _, name := range list.Names {
			got = append(got, strings.Join(name.Path, "."))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q as %q: got %q, want %q", query, as, got, want)
		}
		return list.NextPageToken
	}
	want("", "", "hr.t sales.t sales.eu.t")
	next := want("", "namespace=sales&page_size=1", "sales.t")
	want("", "namespace=sales&page_token="+next, "sales.eu.t")
	want("ann", "", "sales.t sales.eu.t")
	want("ann", "namespace=hr", "")
	want("bob", "", "")

	m.Want(200, "", "PUT", "/management/v1/policies?warehouse=default", client.Object{
		"text": `forbid (principal in Floeberg::Group::"analysts", action, resource) when { resource has labels && resource.labels.contains("pii") };`,
	})
	want("ann", "", "sales.t")

	// The labels outlive their namespace too.
	m.Want(204, "", "DELETE", admintest.NamespaceAt("hr")+"/tables/u", nil)
	m.Want(204, "", "DELETE", admintest.NamespaceAt("hr"), nil)
	want("", "namespace=hr", "hr.t hr.u")
	m.Want(204, "", "PATCH", labelsOf("hr", "t"), client.Object{"labels": client.Object{"tier": nil}})
	want("", "namespace=hr", "hr.u")
}
