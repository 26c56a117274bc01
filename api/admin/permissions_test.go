package admin_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/serve"
	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

const permitAll = `permit (principal, action, resource);`

// actionOfChange returns the permission that a write route must require.
func actionOfChange(r serve.Route) string {
	for action, operations := range map[string]string{
		"CommitTable":     "AddFolders",
		"CreateTable":     "CloneTable",
		"DropTable":       "ReleaseFolder ReleaseHold",
		"LoadDropped":     "Undrop",
		"ManageCluster":   "SetHistory ForgetHistory SetMaintenance",
		"ManageGrants":    "CreateRestriction DropRestriction DropRecordedRename Grant RevokeGrant",
		"ManageKeys":      "CreateKey UpdateKey RotateKey RevokeKey",
		"ManageLabels":    "ChangeLabels RemoveLabels",
		"ManagePolicies":  "PutPolicies RollbackPolicies",
		"ManageSecrets":   "RotateSecrets",
		"ManageWarehouse": "UpdateWarehouse DeleteWarehouse MeasureUsage",
		"GetConfig":       "Undo", // TestOperationsNeedEachPermission has its steps
	} {
		if slices.Contains(strings.Fields(operations), r.Operation) {
			return action
		}
	}
	if strings.HasPrefix(r.Path, "/management/v1/cluster/") {
		return "ManageCluster"
	}
	return r.Operation
}

// Each write route refuses a principal that has every permission except the one that the route requires.
func TestEveryChangeNeedsItsPermission(t *testing.T) {
	t.Parallel()
	s := apitest.NewSite(t)
	h, routes, _ := auditedRoutes(t, s)
	for _, r := range slices.DeleteFunc(routes, func(r serve.Route) bool { return !r.Change }) {
		if strings.HasPrefix(r.Path, "/management/v1/login/") {
			continue // A person needs no permission for her own tokens.
		}
		name, action, tried := r.Method+" "+r.Path, actionOfChange(r), false
		if action != string(r.Action) {
			t.Errorf("%s declares %s, want %s; add a new route to actionOfChange", name, r.Action, action)
			continue
		}
		s.PutPolicies("", permitAll+fmt.Sprintf(`forbid (principal, action == Floeberg::Action::%q, resource);`, action))
		for _, tc := range recordedChanges {
			if tc.route != name {
				continue
			}
			tried = true
			w := apitest.Ask{Method: r.Method, Path: fillPath.Replace(r.Path) + tc.query, Body: tc.body, As: "writer"}.Of(h)
			if w.Code != http.StatusForbidden || !strings.Contains(w.Body.String(), " "+action+" on ") {
				t.Errorf("%s without %s: %d %s", name, action, w.Code, w.Body)
			}
		}
		if !tried {
			t.Errorf("%s makes a change: add it to recordedChanges", name)
		}
	}
}

func TestRoutesCannotForgetTheirCheck(t *testing.T) {
	t.Parallel()
	s := apitest.NewSite(t)
	route := serve.Route{
		Method: "POST", Path: "/forgetful", Action: authz.ActionGetConfig, Operation: "Undo",
		Resource: func(*serve.Call) authz.Resource { return authz.Resource{Kind: authz.KindWarehouse} },
		Handle: func(_ context.Context, c *serve.Call) (*serve.Reply, error) {
			if c.Route.Change {
				t.Errorf("the handler may make a change as %s", c.Change().Principal)
			}
			return serve.JSON(0, "secret")
		},
	}
	if _, err := serve.New(s.Options("n1"), []serve.Route{route}); err == nil || !strings.Contains(err.Error(), "Checks") {
		t.Errorf("a route with only GetConfig: %v", err)
	}
	for _, route.Checks = range []serve.Check{serve.ChecksHistory, serve.Check(authz.OpDrop), serve.Check(authz.ActionShowGrants)} {
		for _, route.Change = range []bool{false, true} {
			apitest.Ask{Method: "POST", Path: route.Path}.Want(t, s.Handler(s.Options("n1"), []serve.Route{route}), 500)
		}
	}
}
