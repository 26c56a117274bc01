// Package manual reads the examples in docs, so that a test runs the text that users paste.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// Block is an example in the manual.
type Block struct {
	// Intro is the prose between the previous block and this one.
	Intro    string
	Language string
	Text     string
	// Prints is the output that the page shows for a shell script, in a following block of the language "text".
	Prints string
}

// Page returns the text of a page in docs.
func Page(t testing.TB, name string) string {
	t.Helper()
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "docs", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var fenced = regexp.MustCompile("(?ms)(.*?)^```(\\w*)\n(.*?)^```$")

// Blocks returns the examples in one section of a page. The section begins at the given heading, such as "## Restore", and
// ends at the next level-2 heading. An empty heading selects the whole page.
func Blocks(t testing.TB, page, heading string) (blocks []Block) {
	t.Helper()
	text := Page(t, page)
	if heading != "" {
		_, text, _ = strings.Cut("\n"+text, "\n"+heading+"\n")
		text, _, _ = strings.Cut(text, "\n## ")
	}
	for _, m := range fenced.FindAllStringSubmatch(text, -1) {
		switch last := len(blocks) - 1; {
		case m[2] != "text":
			blocks = append(blocks, Block{Intro: m[1], Language: m[2], Text: m[3]})
		case last < 0 || blocks[last].Language != "sh" || blocks[last].Prints != "":
			t.Fatalf("docs/%s has no commands before this output:\n%s", page, m[3])
		default:
			blocks[last].Prints = m[3]
		}
	}
	if len(blocks) == 0 {
		t.Fatalf("docs/%s has no examples in %q", page, heading)
	}
	return blocks
}

// Missing returns the first line of Prints that is missing from the output. It returns "" if the output has all lines in the
// same order. Differences in the number of spaces are ignored, and "…" matches any part of a line.
func (b Block) Missing(output string) string {
	for want := range strings.Lines(b.Prints) {
		pattern := regexp.QuoteMeta(strings.Join(strings.Fields(want), " "))
		pattern = strings.NewReplacer("…", ".*", " ", " +").Replace(pattern)
		at := regexp.MustCompile(`(?m)^ *` + pattern + ` *$`).FindStringIndex(output)
		if at == nil {
			return want
		}
		output = output[at[1]:]
	}
	return ""
}
