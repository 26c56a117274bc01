package ui

import (
	"fmt"

	"github.com/a-h/templ"
)

const (
	// roomForRows limits the HTML size of a list in bytes. The rest of a page's size budget is for static files and the
	// navigation tree.
	roomForRows = 32_000
	// longestText limits the characters of a name, comment or property.
	longestText = 1000
)

// fitting returns one page of rows, and the next page's URL. The page starts at the offset in the given URL parameter. The argument "room"
// limits the page's size in bytes. The page has as many rows as fit, but at least one.
func fitting[T any](r *request, parameter string, rows []T, room int, size func(*T) int) (shown []T, next string) {
	rest, _ := part(r, parameter, rows, len(rows))
	count := 0
	for ; count < len(rest); count++ {
		if room -= size(&rest[count]); room < 0 {
			break
		}
	}
	return part(r, parameter, rows, max(count, 1))
}

// fittingValues returns one page of a property map or snapshot summary, and the next page's URL. It clips long names and
// values. The argument room limits the page's size in bytes.
func fittingValues(r *request, parameter string, all map[string]string, room int) (shown map[string]string, next string) {
	names, next := fitting(r, parameter, sorted(all), room, func(name *string) int { return 50 + htmlSize(*name, all[*name]) })
	shown = map[string]string{}
	for _, name := range names {
		shown[clipped(name)] = clipped(all[name])
	}
	return shown, next
}

// htmlSize returns the total size of the texts in bytes, after clipping and HTML escaping.
func htmlSize(texts ...string) (size int) {
	for _, text := range texts {
		size += len(showControls([]byte(templ.EscapeString(clipped(text)))))
	}
	return size
}

// clipped truncates a text to longestText characters, and appends a note on how many characters it has removed. It returns a shorter text
// unchanged.
func clipped(text string) string {
	if runes := []rune(text); len(runes) > longestText {
		return fmt.Sprintf("%s… (%s more)", string(runes[:longestText]), counted(len(runes)-longestText, "character"))
	}
	return text
}
