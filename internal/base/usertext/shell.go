package usertext

import (
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w./:@+-]+$`)

// ShellWord quotes a text if a shell would change it.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Dotted returns the levels of a name as the command line takes them: joined by dots, and quoted if necessary.
func Dotted(name []string) string {
	levels := make([]string, len(name))
	for i, level := range name {
		levels[i] = level
		if level == "" || strings.ContainsAny(level, `." `) {
			levels[i] = `"` + strings.ReplaceAll(level, `"`, `""`) + `"`
		}
	}
	return strings.Join(levels, ".")
}
