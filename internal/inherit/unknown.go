package inherit

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/base/spelling"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/iceberg"
)

// UnknownWarnings returns a warning for each floeberg.* property that this release does not know. Requests may still set such properties.
func UnknownWarnings(given map[string]string) (warnings []string) {
	known := append(Names(), "floeberg.allow-required", "floeberg.rebase-appends", iceberg.PropRetainRows, iceberg.PropRetainBy)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		isKnown := slices.Contains(known, name) || strings.HasPrefix(name, "floeberg.released.")
		if !isKnown && strings.HasPrefix(strings.ToLower(name), "floeberg.") {
			name = usertext.Excerpt(name)
			warnings = append(warnings, fmt.Sprintf("the property %q is unknown and has no effect%s", name, spelling.Suggest(name, known)))
		}
	}
	return warnings
}
