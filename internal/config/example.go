package config

import (
	"fmt"
	"io"
	"strconv"
	"strings"
)

// WriteExample writes a settings file with every setting commented out at its default.
func WriteExample(w io.Writer) error {
	// Keys without a section come first: after a section, TOML would count them to it.
	sections := []string{""}
	texts := map[string]string{
		"": "# Settings of a floeberg node. Each can also be given as a flag (--http-listen) or in\n" +
			"# the environment (FLOEBERG_HTTP_LISTEN). Flags override the environment, which overrides this file.\n" +
			"# Settings without a section must stay above the first [section].\n",
	}
	for _, s := range Settings() {
		section, name, found := strings.Cut(s.Key(), ".")
		if !found {
			section, name = "", s.Key()
		}
		if texts[section] == "" {
			sections = append(sections, section)
			texts[section] = fmt.Sprintf("\n[%s]\n", section)
		}
		texts[section] += fmt.Sprintf("\n# %s%s\n# %s = %s\n", s.Usage, note(s), name, exampleValue(s))
	}
	for _, section := range sections {
		if _, err := io.WriteString(w, texts[section]); err != nil {
			return err
		}
	}
	return nil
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
		return "false"
	}
	if _, err := strconv.Atoi(s.Default); err == nil {
		return s.Default
	}
	if s.List {
		return "[]"
	}
	return fmt.Sprintf("%q", s.Default)
}
