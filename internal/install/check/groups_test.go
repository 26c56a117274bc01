package check_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/internal/install/check"
)

func TestChangeWarnsOfTyposInGroupMaps(t *testing.T) {
	t.Parallel()
	groups := map[string][]string{"a": {"Admin"}, "b": {"analysts", "readers"}, "c ": {"writer"}, "Lake Admins": {"admin"}}
	cfg := &config.Config{ClientGroups: groups}
	cfg.OIDC.GroupsMap, cfg.Trino.GroupsMap = groups, groups
	want := []string{`did you mean "admin"?`, `did you mean "reader"?`, `"c " ends with a space`}
	for _, setting := range []string{"oidc-groups-map", "trino-groups-map", "tls-client-groups"} {
		found := check.Change(t.Context(), cfg, []string{setting})
		if len(found) != len(want) || check.Failed(found) {
			t.Fatalf("%s: want %d warnings, got %v", setting, len(want), found)
		}
		for i, f := range found {
			if f.Subject != setting || !strings.Contains(f.String(), want[i]) {
				t.Errorf("%s: %q lacks %q", setting, f, want[i])
			}
		}
	}
}
