package config

import (
	"fmt"
	"io"
	"strconv"
	"strings"
)

// WriteExample writes a configuration file with every setting commented out at its default.
func WriteExample(w io.Writer) error {
	const header = "# Settings of a floeberg node. Each can also be given as a flag (--http-listen) or in\n" +
		"# the environment (FLOEBERG_HTTP_LISTEN). Flags override the environment, which overrides this file.\n" +
		"# Settings without a section must stay above the first [section].\n"
	_, err := io.WriteString(w, header+FormatFile(Settings(), func(s Setting, key string) string {
		return fmt.Sprintf("\n# %s%s\n# %s = %s\n", s.Usage, note(s), key, exampleValue(s))
	}))
	return err
}

// FormatFile groups the lines of settings into TOML sections. It calls lines with each setting and the setting's key within its section.
func FormatFile(settings []Setting, lines func(s Setting, key string) string) string {
	// Keys without a section come first, because TOML would assign them to any section that precedes them.
	texts, index := []string{""}, map[string]int{"": 0}
	for _, s := range settings {
		section, key, found := strings.Cut(s.Key(), ".")
		if !found {
			section, key = "", s.Key()
		}
		if _, known := index[section]; !known {
			index[section] = len(texts)
			texts = append(texts, "\n["+section+"]\n")
		}
		texts[index[section]] += lines(s, key)
	}
	return strings.Join(texts, "")
}

func note(s Setting) string {
	if s.Note == "" {
		return ""
	}
	return " (default: " + s.Note + ")"
}

func exampleValue(s Setting) string {
	switch s.Default {
	case "true", "false":
		return s.Default
	case "on":
		return "true"
	case "off":
		if s.Switch {
			return "false"
		}
	}
	if _, err := strconv.Atoi(s.Default); err == nil {
		return s.Default
	}
	if s.List {
		return "[]"
	}
	return fmt.Sprintf("%q", s.Default)
}
