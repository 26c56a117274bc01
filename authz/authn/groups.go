package authn

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/authz"
)

// MapGroups returns a principal's groups. It combines two parameters:
//   - listed: the groups that another system reports for the principal.
//   - names: a map from a reported group, or from the principal's id, to further groups.
//
// If a reported group has the name of a built-in group, such as "admin", MapGroups leaves it out, because the name means something else in the
// other system. If a reported group has an unusable name, MapGroups leaves it out and calls omit.
func MapGroups(id string, listed []string, names map[string][]string, omit func(group string, reason error)) []string {
	var out []string
	seen := make(map[string]bool, len(listed))
	add := func(groups ...string) {
		for _, group := range groups {
			if !seen[group] {
				seen[group] = true
				out = append(out, group)
			}
		}
	}
	source, _, _ := strings.Cut(id, ":")
	for _, group := range listed {
		if err := CheckName(group); err != nil {
			omit(group, err)
			continue
		}
		if !slices.Contains(authz.BuiltInGroups, group) {
			add(group)
		}
		// A group that looks like a principal's id must not get that principal's groups.
		if !strings.HasPrefix(group, source+":") {
			add(names[group]...)
		}
	}
	add(names[id]...)
	return out
}
