package access_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/admintest"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// A caller gets the same warnings whether or not hidden resources exist.
func TestPolicyWarningsRevealNothing(t *testing.T) {
	t.Parallel()
	s, h := admintest.NewNode(t)
	s.GiveKey("editor", "editors")
	s.PutPolicies("", cedar.DefaultText+`
permit (principal in Floeberg::Group::"editors", action in [Floeberg::Action::"ShowPolicies", Floeberg::Action::"GetConfig"], resource)
unless { resource == Floeberg::Warehouse::"private" };
permit (principal in Floeberg::Group::"editors", action in Floeberg::Action::"Read", resource in Floeberg::Namespace::"default/open");
forbid (principal in Floeberg::Group::"editors", action, resource) when { resource has labels && resource.labels.contains("pii") };`)
	s.Log.Put(t, state.NamespaceKey("default", []string{"open"}), &state.Namespace{})
	var text strings.Builder
	for _, entity := range []string{
		`Namespace::"default/secret"`, `Namespace::"default/Secret"`, `Table::"default/secret/pay"`, `Table::"default/open/people"`, `Table::"default/open/peple"`,
		`Warehouse::"private"`, `Warehouse::"privat"`, `Namespace::"default/Open"`,
	} {
		text.WriteString("forbid (principal, action, resource in Floeberg::" + entity + ");\n")
	}
	for _, entity := range []string{`User::"spy"`, `User::"id-spy"`, `User::"key-0"`, `Group::"spies"`, `Group::"spys"`} {
		text.WriteString("forbid (principal in Floeberg::" + entity + ", action, resource);\n")
	}
	validate := func(as string) management.PolicyVerdict {
		t.Helper()
		ask := apitest.Ask{
			Method: http.MethodPost, Path: admintest.PoliciesPath + "/validate", As: as,
			Body: admintest.JSON(t, management.ValidatePolicies{Text: text.String()}),
		}
		return apitest.Decode[management.PolicyVerdict](t, ask.Want(t, h, 200))
	}
	before, adminBefore := validate("editor"), validate("admin")
	if !before.Valid || before.Unchecked != 7 || !strings.Contains(admintest.JSON(t, before), `did you mean Floeberg::Namespace::\"default/open\"?`) {
		t.Errorf("got %s", admintest.JSON(t, before))
	}

	s.GiveKey("spy", "spies")
	s.Log.Put(t, state.WarehouseKey("private"), &state.Warehouse{Name: "private"})
	s.Log.Put(t, state.NamespaceKey("default", []string{"secret"}), &state.Namespace{})
	s.Log.Put(t, state.TableKey("default", []string{"secret"}, "pay"), &state.Table{})
	s.Log.Put(t, state.TableKey("default", []string{"open"}, "people"), &state.Table{})
	s.Log.Put(t, state.LabelsKey("default", []string{"open"}, "people"), &state.Labels{Object: map[string]string{"pii": "yes"}})
	if after := validate("editor"); admintest.JSON(t, after) != admintest.JSON(t, before) {
		t.Errorf("before: %s\nafter: %s", admintest.JSON(t, before), admintest.JSON(t, after))
	}
	if admin := validate("admin"); len(adminBefore.Warnings) != 13 || len(admin.Warnings) != 7 {
		t.Errorf("the admin gets %d warnings, and then %s", len(adminBefore.Warnings), admintest.JSON(t, admin))
	}

	refusal := putPolicies(t, management.PutPolicies{})
	refusal.As = "editor"
	if e := refusal.WantError(t, h, 403, "ForbiddenException"); e.Error.Message != "Forbidden: missing the permission ManagePolicies on the policies of the cluster" {
		t.Errorf("got %q", e.Error.Message)
	}
}

func TestPolicyChangesWarn(t *testing.T) {
	t.Parallel()
	_, h := admintest.NewNode(t)
	slip := cedar.DefaultText + `forbid (principal == Floeberg::User::"writer", action, resource);`
	rollback := apitest.Ask{Method: http.MethodPost, Path: admintest.PoliciesPath + "/rollback", Body: `{"version":1}`}
	for i, ask := range []apitest.Ask{putPolicies(t, management.PutPolicies{Text: slip}), putPolicies(t, management.PutPolicies{Text: cedar.DefaultText}), rollback} {
		made := apitest.Decode[management.PolicyChange](t, ask.Want(t, h, 200))
		warned := len(made.Warnings) == 1 && strings.HasSuffix(made.Warnings[0].Message, `did you mean Floeberg::User::"id-writer"?`)
		if made.Version != uint64(i+1) || warned != (*made.Text == slip) {
			t.Errorf("got %s", admintest.JSON(t, made))
		}
	}
}
