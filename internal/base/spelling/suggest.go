package spelling

import (
	"fmt"
	"slices"
	"strings"
)

// Suggest returns the end of a message about an unknown word, such as `; did you mean "orders"?`, or "" if no
// known word is similar. It ignores case, and also suggests a word that contains the unknown one.
func Suggest(word string, known []string) string {
	word = strings.ToLower(word)
	var best []string
	fewest := min(len(word)/3+1, 4)
	for _, candidate := range known {
		lower := strings.ToLower(candidate)
		edits := Distance(word, lower)
		if len(word) >= 3 && strings.Contains(lower, word) {
			edits = min(edits, 2)
		}
		if edits < fewest {
			best, fewest = nil, edits
		}
		if edits == fewest {
			best = append(best, fmt.Sprintf("%q", candidate))
		}
	}
	if len(best) == 0 {
		return ""
	}
	slices.Sort(best)
	return "; did you mean " + strings.Join(best[:min(len(best), 4)], " or ") + "?"
}
