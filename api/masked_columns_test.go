package api_test

import (
	"testing"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/client"
)

func (f labelFixture) maskEmail() {
	f.PutRules("n", &state.Rule{Column: "email", Mask: "replace-with-null", For: []string{"group:reader"}, Nested: true})
}

func TestColumnStaysMaskedWhileDbtChangesItsType(t *testing.T) {
	t.Parallel()
	for name, protect := range map[string]func(labelFixture){
		"label": func(f labelFixture) { f.do(204, "PATCH", labelsAt("n.t"), secretField(2, "yes")) },
		"mask":  labelFixture.maskEmail,
		"policy": func(f labelFixture) {
			f.PutPolicies("default", `@column_mask("{\"email\":\"replace-with-null\"}")
				permit (principal in Floeberg::Group::"reader", action in Floeberg::Action::"Read", resource is Floeberg::Table);`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newLabelFixture(t)
			protect(f)
			f.setColumns("t", "id", "email", "email__dbt_alter", "id__dbt_alter")
			f.wantRead("t", "masked: 2 3")
		})
	}
}

func TestRenamedColumnOfAViewStaysMaskedAfterARebuild(t *testing.T) {
	t.Parallel()
	f := newLabelFixture(t)
	f.maskEmail()
	f.buildView("v", "id", "email")
	f.doAs("writer", 200, "POST", inN+"/views/v", commitOf(
		client.Object{"action": "add-schema", "schema": stringColumns("id", "mail")},
		client.Object{"action": "add-view-version", "view-version": selectOf(-1, []string{"id", "mail"})},
		client.Object{"action": "set-current-view-version", "view-version-id": -1}))
	f.doAs("writer", 204, "DELETE", inN+"/views/v", nil)
	f.build("v", "mail", "id")
	f.wantRead("v", "masked: 1")
}
