package ui

import (
	"context"
	"html"
	"io"
	"maps"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/a-h/templ"
)

var rowOrCell = regexp.MustCompile(`<t[rhd]\b`)

// withColumnNames renders its child rows, and adds the column's name to each cell as the attribute data-column. The phone layout shows
// these names instead of the table header.
func withColumnNames(columns []string) templ.Component {
	return templ.ComponentFunc(func(ctx context.Context, w io.Writer) error {
		var rows strings.Builder
		if err := templ.GetChildren(ctx).Render(templ.ClearChildren(ctx), &rows); err != nil {
			return err
		}
		column := 0
		_, err := io.WriteString(w, rowOrCell.ReplaceAllStringFunc(rows.String(), func(tag string) string {
			if column++; tag == "<tr" {
				column = 0
			}
			if tag != "<td" || column > len(columns) {
				return tag
			}
			return tag + ` data-column="` + html.EscapeString(strings.TrimPrefix(columns[column-1], "#")) + `"`
		}))
		return err
	})
}

// pageQuery returns the parameters for a page of a list in the management API.
func pageQuery(token string, size int) url.Values {
	return url.Values{"page_token": {token}, "page_size": {strconv.Itoa(size)}}
}

// with returns this page's URL with some query parameters changed. The arguments are alternating names and values. The URL omits empty
// parameters, and the parameter that shows a success message.
func (r *request) with(changes ...string) string {
	query := r.URL.Query()
	query.Del("done")
	for i := 0; i < len(changes); i += 2 {
		query.Set(changes[i], changes[i+1])
	}
	maps.DeleteFunc(query, func(_ string, values []string) bool { return values[0] == "" })
	return r.URL.Path + "?" + query.Encode()
}
