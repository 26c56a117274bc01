package ui

import (
	"net/http"
	"slices"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

// longestCell limits the characters of a value in a preview.
const longestCell = 100

// previewAt returns the first rows of a table, with long values shortened. It leaves out the rows that don't fit into a page.
func (r *request) previewAt(at place) (*management.TableRows, error) {
	head := &management.TableRows{}
	if err := r.slowAPI.PreviewRows(r.Context(), at.name, management.DefaultPreviewRows, head); err != nil {
		return nil, err
	}
	room := roomForRows
	for i, row := range head.Rows {
		for _, value := range row {
			room -= len(`<td class="number"></td>`)
			if value == nil {
				continue
			}
			if runes := []rune(*value); len(runes) > longestCell {
				*value = string(runes[:longestCell]) + "…"
			}
			room -= htmlSize(*value)
		}
		if room < 0 && i > 0 {
			head.Rows, head.Truncated = head.Rows[:i], true
			break
		}
	}
	return head, nil
}

// isPreviewRefusal reports whether the API has refused a preview, so that a retry would fail in the same way.
func isPreviewRefusal(err error) bool {
	return slices.Contains([]int{http.StatusForbidden, http.StatusNotFound, http.StatusUnprocessableEntity}, statusOf(err))
}

func isNumeric(column management.RowColumn) bool {
	return slices.Contains([]string{"int", "long", "float", "double"}, column.Type) || strings.HasPrefix(column.Type, "decimal")
}
