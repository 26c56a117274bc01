package client

import (
	"errors"
	"fmt"
	"strings"
)

// Name is the full name of a namespace, table or view. Its text form separates the levels by dots. As in SQL, a level that contains a dot
// or a quote is put in double quotes, and each quote in it is doubled: a."b.c".t has three levels.
type Name []string

// ParseName parses a name.
func ParseName(text string) (Name, error) {
	var name Name
	for rest := text; ; {
		var level string
		var err error
		if level, rest, err = cutLevel(rest); err != nil {
			return nil, fmt.Errorf("%w in the name %s", err, text)
		}
		if level == "" {
			return nil, fmt.Errorf("an empty level in the name %q", text)
		}
		name = append(name, level)
		if rest == "" {
			return name, nil
		}
		rest = rest[1:]
	}
}

// cutLevel parses the first level of a name. The result rest is empty, or begins with the dot that follows the level.
func cutLevel(text string) (level, rest string, err error) {
	if !strings.HasPrefix(text, `"`) {
		end := strings.IndexByte(text, '.')
		if end < 0 {
			end = len(text)
		}
		if strings.Contains(text[:end], `"`) {
			return "", "", errors.New(`a quote that does not enclose a whole level (write a."b.c", and "" for a quote inside quotes)`)
		}
		return text[:end], text[end:], nil
	}
	for i := 1; i < len(text); i++ {
		if text[i] != '"' {
			continue
		}
		if strings.HasPrefix(text[i+1:], `"`) {
			i++
			continue
		}
		rest = text[i+1:]
		if rest != "" && rest[0] != '.' {
			return "", "", errors.New("text between a closing quote and the next dot")
		}
		return strings.ReplaceAll(text[1:i], `""`, `"`), rest, nil
	}
	return "", "", errors.New("a quote that is not closed")
}

// String returns the name in the notation that ParseName parses.
func (n Name) String() string {
	levels := make([]string, len(n))
	for i, level := range n {
		levels[i] = level
		if level == "" || strings.ContainsAny(level, `." `) {
			levels[i] = `"` + strings.ReplaceAll(level, `"`, `""`) + `"`
		}
	}
	return strings.Join(levels, ".")
}

// Split splits the name of a table or a view into the namespace and the last level.
func (n Name) Split() (namespace Name, name string) { return n[:len(n)-1], n[len(n)-1] }
