package settings

import (
	"slices"
	"strings"
	"testing"
)

// FuzzJoinLines checks that splitting the result at commas equals splitting the input at commas and line breaks.
func FuzzJoinLines(f *testing.F) {
	for _, list := range []string{"a,b", "a\r\nb\r\n", "a,\n b c\n\nd", ""} {
		f.Add(list)
	}
	split := func(list string) (items []string) {
		for item := range strings.SplitSeq(list, ",") {
			if trimmed := strings.TrimSpace(item); trimmed != "" {
				items = append(items, trimmed)
			}
		}
		return items
	}
	f.Fuzz(func(t *testing.T, list string) {
		got, want := split(joinLines(list)), split(strings.ReplaceAll(list, "\n", ","))
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}
