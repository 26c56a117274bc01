package rules

import (
	"regexp"
	"strings"
	"testing"
)

// TestManualNamesNoReleases checks that only the changelog speaks of commits and of earlier releases.
func TestManualNamesNoReleases(t *testing.T) {
	t.Parallel()
	release := regexp.MustCompile(`(?i)\b(older|earlier|previous|first|this) releases?\b|\b(release|floeberg) 0\.\d`)
	// The pattern excludes digits next to a dash, because these belong to the ids of keys and requests.
	hexadecimal := regexp.MustCompile(`(?:^|[^\w-])([0-9a-f]{7,12})(?:[^\w-]|$)`)
	for _, page := range userTexts(t, []string{"README.md", "docs/*.md"}) {
		text := read(t, page)
		found := release.FindAllString(text, -1)
		for _, m := range hexadecimal.FindAllStringSubmatch(text, -1) {
			// A commit hash usually has both letters and digits. The hash of one release has only digits, so it is listed here.
			if m[1] == "3241406" || strings.ContainsAny(m[1], "abcdef") && strings.ContainsAny(m[1], "0123456789") {
				found = append(found, m[1])
			}
		}
		for _, words := range found {
			t.Errorf("%s says %q: describe the present, and move the rest to CHANGELOG.md", page, words)
		}
	}
}
