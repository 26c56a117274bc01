package admin_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// Each route admits only the groups that this test lists for the route.
func TestPermissions(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	s.GiveKey("outsider", "nobodies")
	admintest.MakeTable(t, h, "t")
	reader, admin, auditor := []string{"reader", "writer", "admin"}, []string{"admin"}, []string{"auditor", "admin"}
	for _, tc := range []struct {
		apitest.Ask
		may []string
	}{
		{apitest.Ask{Method: "GET", Path: admintest.WarehousesPath}, reader},
		{apitest.Ask{Method: "GET", Path: admintest.WarehousesPath + "/default"}, reader},
		{apitest.Ask{Method: "GET", Path: admintest.WarehousesPath + "/default/connection"}, reader},
		{apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/verify"}, reader},
		{apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/snapshots"}, reader},
		{apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/rebuild"}, admin},
		{apitest.Ask{Method: "GET", Path: admintest.TablesPath + "/t/reports"}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/maintain", Body: `{}`}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.TablesPath + "/t/adopt", Body: `{}`}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.WarehousesPath + "/default/measure", Body: `{}`}, admin},
		{apitest.Ask{Method: "GET", Path: admintest.WarehousesPath + "/default/forecast"}, admin},
		{apitest.Ask{Method: "GET", Path: "/management/v1/maintenance"}, admin},
		{apitest.Ask{Method: "PATCH", Path: "/management/v1/maintenance", Body: `{"paused":true}`}, admin},
		{apitest.Ask{Method: "POST", Path: "/management/v1/cluster/activate"}, admin},
		{apitest.Ask{Method: "POST", Path: "/management/v1/maintenance/work", Body: `{}`}, admin},
		{apitest.Ask{Method: "PATCH", Path: admintest.LabelsOfT, Body: `{"labels":{"a":"b"}}`}, admin},
		{apitest.Ask{Method: "DELETE", Path: admintest.LabelsOfT}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.GrantsPath, Body: `{"level":"read","holder":"group:g"}`}, admin},
		{apitest.Ask{Method: "GET", Path: admintest.GrantsPath}, reader},
		{apitest.Ask{Method: "GET", Path: admintest.GrantsPath + "?holder=group:g"}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.GrantsPath + "/revoke", Body: `{"level":"read","holder":"group:g"}`}, admin},
		{apitest.Ask{Method: "GET", Path: admintest.KeysPath}, auditor},
		{apitest.Ask{Method: "POST", Path: admintest.KeysPath, Body: `{"name":"k","groups":["reader"]}`}, admin},
		{apitest.Ask{Method: "PATCH", Path: admintest.KeysPath + "/outsider", Body: `{"groups":["others"]}`}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.KeysPath + "/id-outsider/rotate", Body: `{"overlap_seconds":60}`}, admin},
		{apitest.Ask{Method: "POST", Path: admintest.KeysPath + "/id-outsider/revoke"}, admin},
	} {
		may := map[string]bool{}
		for _, name := range tc.may {
			may[name] = true
		}
		a := tc.Ask
		for _, a.As = range []string{"outsider", "auditor", "reader", "writer", "admin"} {
			if !may[a.As] {
				// A hidden resource is reported as missing. The cluster itself is never hidden.
				if (strings.HasPrefix(a.Path, admintest.WarehousesPath+"/") || strings.HasPrefix(a.Path, admintest.LabelsPath)) &&
					a.As != "reader" && a.As != "writer" {
					a.WantError(t, h, 404, "NoSuchWarehouseException")
				} else {
					a.WantError(t, h, 403, "ForbiddenException")
				}
				continue
			}
			if w := a.Of(h); w.Code >= 300 {
				t.Errorf("%s %s as %s: %d %s", a.Method, a.Path, a.As, w.Code, w.Body)
			}
		}
		for _, a.As = range []string{apitest.NoKey, "nobody"} {
			a.WantError(t, h, 401, "NotAuthorizedException")
		}
	}
	// A caller without read permission can't distinguish existing resources from missing ones.
	for path, nothing := range map[string]string{
		admintest.WarehousesPath + "/default": admintest.WarehousesPath + "/nowhere",
		admintest.TablesPath + "/t/verify":    admintest.TablesPath + "/nothing/verify",
		admintest.TablesPath + "/t/snapshots": admintest.TablesPath + "/nothing/snapshots",
	} {
		there := apitest.Ask{Method: "GET", Path: path, As: "auditor"}.Want(t, h, 404)
		not := apitest.Ask{Method: "GET", Path: nothing, As: "auditor"}.Want(t, h, 404)
		if there.Body.String() != strings.ReplaceAll(not.Body.String(), "nowhere", "default") {
			t.Errorf("%s: %s, %s: %s", path, there.Body, nothing, not.Body)
		}
	}
}
