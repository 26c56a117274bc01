package config_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/internal/config"
)

// Providers in front of LDAP send groups as distinguished names.
func TestGroupsWithCommas(t *testing.T) {
	t.Parallel()
	want := map[string][]string{`CN=Lake Admins,OU=Groups,DC=example`: {"admin"}, `CN=Doe\, \"J\",DC=example`: {"writer"}, "crew": {"reader"}}
	for name, given := range map[string]map[string]string{
		"file":         {"config": file(t, `oidc.groups-map = ["CN=Lake Admins,OU=Groups,DC=example=admin", 'CN=Doe\, \"J\",DC=example=writer', "crew=reader"]`)},
		"quoted names": {"oidc-groups-map": `"CN=Lake Admins,OU=Groups,DC=example"=admin, "CN=Doe\, \""J\"",DC=example"=writer,crew=reader,`},
		"quoted items": {"oidc-groups-map": `crew=reader,"CN=Lake Admins,OU=Groups,DC=example=admin","CN=Doe\, \""J\"",DC=example=writer"`},
	} {
		cfg, err := load(t, config.Sources{Flags: given})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if diff := cmp.Diff(want, cfg.OIDC.GroupsMap); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestRefusalOfAGroupsMapNamesTheSpace(t *testing.T) {
	t.Parallel()
	for _, value := range []string{"a = admin", "a= admin", "a=lake admins"} {
		_, err := load(t, config.Sources{Flags: map[string]string{"oidc-groups-map": value}})
		if err == nil || !strings.Contains(err.Error(), "without spaces") {
			t.Errorf("%q: %v", value, err)
		}
	}
}
