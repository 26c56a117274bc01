package config

import (
	"slices"
	"strings"
	"testing"
)

// FuzzEnvironment checks that a quoted value reads back from an environment file, and that splitting a file loses no byte.
func FuzzEnvironment(f *testing.F) {
	for _, value := range []string{"", `a"b$c\`, "two\nlines", "a\\\nC=d"} {
		f.Add(value)
	}
	escaper := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	f.Fuzz(func(t *testing.T, value string) {
		literal := strings.ReplaceAll(value, "'", "")
		got, err := parseEnvironment("A=\"" + escaper.Replace(value) + "\"\n# C='\nB='" + literal + "'\n")
		if err != nil || !slices.Equal(got, []string{"A=" + value, "B=" + literal}) {
			t.Errorf("got %q, %v", got, err)
		}
		if entries := SplitEnvironment(value); strings.Join(entries, "") != value {
			t.Errorf("%q is split into %q", value, entries)
		}
	})
}
