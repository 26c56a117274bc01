package ui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/floeberg/floeberg/api/client"
)

// roomForSQL limits the bytes that the SQL of one view version may take up on a page.
const roomForSQL = roomForRows * 2 / 3

// shownVersions returns one page of a view's versions, the newest first. It also returns the URL of the next page, or "".
func shownVersions(r *request, v *client.View) ([]client.ViewVersion, string) {
	all := slices.SortedFunc(slices.Values(v.Versions), func(a, b client.ViewVersion) int { return cmp.Compare(b.ID, a.ID) })
	return fitting(r, "versions", all, roomForRows, func(version *client.ViewVersion) int {
		size := 500 + len(r.URL.RawQuery)
		for _, sql := range version.SQL {
			size += 300 + min(sqlSize(sql), roomForSQL/len(version.SQL))
		}
		return size
	})
}

// viewQueries returns a query on a view for each engine that can read it. Only Spark and Trino read views, and no engine translates a dialect.
func viewQueries(name client.Name, v *client.View) []engineQuery {
	return slices.DeleteFunc(queriesOf(name), func(q engineQuery) bool {
		readsViews := q.id == "spark" || q.id == "trino"
		hasDialect := slices.ContainsFunc(v.SQL, func(sql client.SQL) bool { return strings.EqualFold(sql.Dialect, q.id) })
		return !readsViews || !hasDialect || q.text == ""
	})
}

func sqlSize(sql client.SQL) int { return len(showControls([]byte(templ.EscapeString(sql.Text)))) }
