package iceberg

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// FailingIn returns a copy of the view's document in which the current query for the given SQL dialect is made to fail. The new
// query selects an unknown column and uses message as that column's name, so that the engine's error shows the message. The
// original query remains as a subquery. FailingIn returns nil if the view has no query in that dialect.
func (v *View) FailingIn(dialect, message string) []byte {
	changed := *v
	changed.versions = slices.Clone(v.versions)
	current := changed.version(v.currentVersionID)
	if !slices.Contains(current.dialects(), dialect) {
		return nil
	}
	dst := jsonread.AppendRawArray([]byte{'{'}, "representations", current.sql, func(r sqlRepresentation) []byte {
		if strings.EqualFold(r.dialect, dialect) {
			r.sql = `SELECT "` + message + "\" FROM (\n" + r.sql + "\n)"
		}
		one := jsonread.AppendStringMember([]byte{'{'}, "type", "sql")
		return append(jsonread.AppendStringMember(jsonread.AppendStringMember(one, "sql", r.sql), "dialect", r.dialect), '}')
	})
	for c := jsonread.WalkObject(current.raw); c.Next(); {
		if name := string(c.Key); name != "representations" {
			dst = jsonread.AppendRawMember(dst, name, c.Value)
		}
	}
	current.raw = append(dst, '}')
	return changed.Document()
}
