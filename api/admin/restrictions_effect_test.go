package admin_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func TestAccessListKnowsTheGroupsOfRestrictedKeys(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.GiveKey("loader", "etl")
	for _, text := range []string{"own key:ann sales", "read key:bob sales", "read key:loader sales", "read user:trino:cy sales"} {
		m.grant(200, "", text)
	}
	m.restrict("ann", management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "data", Except: []string{"group:etl", "group:others", "key:ann"}})
	m.restrict("ann", management.ChangeRestriction{Type: "mask", Path: []string{"sales"}, Column: "id", For: []string{"group:others"}})
	list := apitest.Decode[management.AccessList](t, jsonAsk(t, "ann", "GET", warehouses+"/default/access?kind=table&path=sales%1Ft", nil).Want(t, m.h, 200))
	got := map[string]string{}
	for _, h := range list.Holders {
		if h.Holder.Kind != "group" {
			got[h.Holder.String()] = fmt.Sprint(h.Restricted, h.Rules, h.Groups)
		}
	}
	want := map[string]string{
		"key:ann": "false [] []", "key:loader": "false [] []", "key:bob": "true [mask of column id on namespace sales] []",
		"user:trino:cy": "true [mask of column data on namespace sales (unless in group:etl or group:others)] []",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("access (-want +got):\n%s", diff)
	}
}

func TestRenameWarnsAboutTheMasksOfPolicies(t *testing.T) {
	t.Parallel()
	m := newTeams(t)
	m.grant(200, "", "write key:bob sales")
	m.grant(200, "", "write key:bob hr")
	const analysts = `permit (principal in Floeberg::Group::"analysts", action == Floeberg::Action::"LoadTable", resource in Floeberg::Namespace::"default/sales");`
	m.want(200, "", "PUT", "/management/v1/policies?warehouse=default", client.Object{
		"text": `@id("private") @column_mask("{\"data\":\"replace-with-null\"}") ` + analysts +
			`@id("labelled") @column_mask("{\"labels\":{\"pii\":\"replace-with-null\"}}") ` + analysts,
	})
	for _, tc := range []struct{ as, query, want string }{
		{"", "path=sales%1Ft&to=hr%1Fnew", "private"},
		{"bob", "path=sales%1Ft&to=hr%1Fnew", "of a policy does not apply to the new name"},
		{"", "path=sales%1Ft&to=sales%1Feu%1Fnew", ""},
		{"", "path=hr%1Ft&to=sales%1Fnew", ""},
	} {
		got := m.want(200, tc.as, "GET", grants+"/rename?"+tc.query, nil)
		if strings.Contains(got, "row filter") != (tc.want != "") || !strings.Contains(got, tc.want) || strings.Contains(got, "labelled") {
			t.Errorf("%s as %q: got %s, want %q", tc.query, tc.as, got, tc.want)
		}
	}
	m.want(204, "", "DELETE", tableAt("sales.u"), nil)
	m.has(m.want(200, "", "GET", grants+"/rename?path=sales%1Fu&to=hr%1Fnew&dropped=true", nil), "private")
}
