package ui

import (
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/api/client"
)

// shownSchema returns the id of the schema to show, from the URL parameter "schema". If that parameter is missing, shownSchema returns the id
// of the current schema. If the parameter is not a number, shownSchema returns -1.
func shownSchema(r *request, current int) int {
	id, err := strconv.Atoi(orElse(r.FormValue("schema"), strconv.Itoa(current)))
	if err != nil {
		return -1
	}
	return id
}

// matchingFields returns the fields whose name, type, comment or labels contain text, ignoring case.
func matchingFields(fields []client.Field, text string) []client.Field {
	text = strings.ToLower(strings.TrimSpace(text))
	return slices.DeleteFunc(slices.Clone(fields), func(f client.Field) bool {
		return !slices.ContainsFunc(fieldTexts(&f), func(own string) bool { return strings.Contains(strings.ToLower(own), text) })
	})
}

func fieldTexts(f *client.Field) []string {
	texts := []string{f.FullName(), f.Type, f.Doc, f.Default}
	for name, value := range f.Labels {
		texts = append(texts, labelText(name, value))
	}
	return texts
}

// fieldSize estimates the bytes of a field's row.
func fieldSize(r *request, f *client.Field) int {
	return 350 + len(r.URL.RawQuery) + 30*len(f.Labels) + 4*htmlSize(f.FullName()) + htmlSize(fieldTexts(f)...)
}

// fieldCount returns a text that says how many columns and nested fields a schema has.
func fieldCount(fields []client.Field) string {
	nested := 0
	for i := range fields {
		if fields[i].Prefix != "" {
			nested++
		}
	}
	if nested == 0 {
		return counted(len(fields), "column")
	}
	return counted(len(fields)-nested, "column") + " with " + counted(nested, "nested field")
}
