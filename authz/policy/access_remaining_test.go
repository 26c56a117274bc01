package policy_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/grant"
)

func TestAccessRemainsByAPersonsGroups(t *testing.T) {
	t.Parallel()
	o, holder := teamsHarness(t), grant.Holder{Kind: grant.KindUser, ID: "name:https://id.example#ann@example.com"}
	r := authz.Request{Resource: authz.Resource{Kind: authz.KindNamespace, Warehouse: "default", Namespace: []string{"eu"}}}
	for group, remaining := range map[string]bool{"reader": true, "guests": false} {
		got, err := o.Remaining(t.Context(), r, holder, &authz.Principal{ID: "oidc:https://id.example#1", Groups: []string{group}})
		if err != nil || strings.Contains(strings.Join(got, ""), "still has read") != remaining {
			t.Errorf("%s: %q, %v", group, got, err)
		}
	}
}
