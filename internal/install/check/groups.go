package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/internal/config"
)

// GroupMaps warns of likely typos in the settings that map names to groups. The subject of each finding is the setting's name.
func GroupMaps(cfg *config.Config) []Finding {
	return slices.Concat(
		checkGroupMap("oidc-groups-map", cfg.OIDC.GroupsMap),
		checkGroupMap("trino-groups-map", cfg.Trino.GroupsMap),
		checkGroupMap("tls-client-groups", cfg.ClientGroups),
	)
}

func checkGroupMap(setting string, groups map[string][]string) (found []Finding) {
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		if trimmed := strings.TrimRightFunc(name, unicode.IsSpace); trimmed != name {
			found = append(found, Finding{
				Subject: setting, Warning: true,
				Problem: fmt.Sprintf("the name %q ends with a space, so it does not match %q", name, trimmed),
				Fix:     `remove the space before "="`,
			})
		}
		for _, group := range groups[name] {
			similar := identity.SimilarGroup(group)
			if similar == "" || slices.Contains(authz.BuiltInGroups, group) {
				continue
			}
			found = append(found, Finding{
				Subject: setting, Warning: true,
				Problem: fmt.Sprintf("group %q is not built in, so it gives %q only the permissions of its grants and policies", group, name),
				Fix:     fmt.Sprintf("did you mean %q?", similar),
			})
		}
	}
	return found
}
