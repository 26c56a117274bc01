package rules

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestDesignPage checks that the picture in docs/design.md shows each room, and that the page links to each DESIGN.md.
func TestDesignPage(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/design.md")
	if err != nil {
		t.Fatal(err)
	}
	_, picture, _ := strings.Cut(string(page), "```text")
	picture, _, _ = strings.Cut(picture, "```")
	for _, r := range rooms {
		if !regexp.MustCompile(" "+r.name+"[ :.\n]").MatchString(picture) && r.name != "docs" {
			t.Errorf("docs/design.md: add the room %s to the picture", r.name)
		}
	}
	for path := range product(t) {
		design := "../" + strings.TrimPrefix(path, module+"/") + "/DESIGN.md"
		if _, err := os.Stat("../" + design); err == nil && !strings.Contains(string(page), "]("+design) {
			t.Errorf("docs/design.md: add a link to %s", design)
		}
	}
}
