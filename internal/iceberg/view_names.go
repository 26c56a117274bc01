package iceberg

import (
	"regexp"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/types"
)

const sqlIdentifier = `"(?:[^"]|"")*"|[\pL\pN_]+`

var (
	sqlName = regexp.MustCompile(sqlIdentifier)
	// sqlToken matches a string, a comment, or a sequence of dot-separated identifiers. Its only group captures the identifiers.
	sqlToken = regexp.MustCompile(`'[^']*'|--.*|(?s:/\*.*?\*/)|((?:` + sqlIdentifier + `)(?:\s*\.\s*(?:` + sqlIdentifier + `))*)`)
)

// NamesInQuery returns the tables and views that the view's current queries may read, as case-folded "namespace.name". It does not
// parse SQL, so the result also contains names of columns and aliases. Use it only for advice.
func (v *View) NamesInQuery() (names []string) {
	version := v.version(v.currentVersionID)
	for _, query := range version.sql {
		for _, token := range sqlToken.FindAllStringSubmatch(query.sql, -1) {
			parts := sqlName.FindAllString(token[1], -1)
			for i, part := range parts {
				if part[0] == '"' {
					parts[i] = strings.ReplaceAll(part[1:len(part)-1], `""`, `"`)
				}
			}
			switch len(parts) {
			case 0:
				continue
			case 1:
				parts = slices.Concat(version.defaults[1:], parts)
			default:
				parts = parts[len(parts)-2:]
			}
			last := len(parts) - 1
			parts[last], _, _ = strings.Cut(parts[last], "$") // a metadata table
			names = append(names, types.FoldName(strings.Join(parts, ".")))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
