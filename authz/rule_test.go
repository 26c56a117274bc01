package authz_test

import (
	"testing"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
)

func TestWhomRulesReach(t *testing.T) {
	t.Parallel()
	ann, engine := []string{authz.HolderUser + authz.NameID("idp", "ann@example.com")}, []string{authz.GroupTrustedEngine}
	exceptTeam := &state.Rule{Except: []string{"group:team"}, Tenant: "a"}
	for name, tc := range map[string]struct {
		rule *state.Rule
		p    authz.Principal
		want bool
	}{
		"the engine":               {&state.Rule{}, authz.Principal{Groups: engine, AuthMethod: authz.AuthKey}, false},
		"a user in its group":      {&state.Rule{}, authz.Principal{Groups: engine, AuthMethod: authz.AuthTrino}, true},
		"the name":                 {&state.Rule{For: ann}, authz.Principal{ID: "oidc:idp#1", VerifiedName: "ann@example.com"}, true},
		"the name in Trino":        {&state.Rule{For: ann}, authz.Principal{ID: "trino:Ann@example.com", Name: "Ann@example.com", AuthMethod: authz.AuthTrino}, true},
		"another name":             {&state.Rule{For: ann}, authz.Principal{ID: "oidc:idp#2", VerifiedName: "bob@example.com"}, false},
		"no name":                  {&state.Rule{For: ann}, authz.Principal{ID: "oidc:idp#1"}, true},
		"no name, another issuer":  {&state.Rule{For: ann}, authz.Principal{ID: "oidc:id#1"}, false},
		"no name is no exemption":  {&state.Rule{Except: ann}, authz.Principal{ID: "oidc:idp#1"}, true},
		"exempt group":             {exceptTeam, authz.Principal{Groups: []string{"team"}, Tenant: "a"}, false},
		"same group, other tenant": {exceptTeam, authz.Principal{Groups: []string{"team"}, Tenant: "b"}, true},
	} {
		if got := (authz.Rule{Rule: tc.rule}).Reaches(&tc.p); got != tc.want {
			t.Errorf("%s: reached is %t", name, got)
		}
	}
}
