package rules

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestDesignPage checks the DESIGN.md in the module's root. Its tree must show the top-level packages in the order of topPackages, and the page
// must link to every other DESIGN.md.
func TestDesignPage(t *testing.T) {
	t.Parallel()
	page := read(t, "DESIGN.md")
	_, tree, _ := strings.Cut(page, "```text")
	tree, _, _ = strings.Cut(tree, "```")
	for _, p := range topPackages {
		at := regexp.MustCompile("\n" + p.name + "[ /]").FindStringIndex(tree)
		if at == nil {
			t.Fatalf("DESIGN.md: add the package %s to the tree, in the order of topPackages", p.name)
		}
		tree = tree[at[1]:]
	}
	for path := range product(t) {
		design := strings.TrimPrefix(path, module+"/") + "/DESIGN.md"
		if _, err := os.Stat("../../../" + design); err == nil && !strings.Contains(page, "]("+design) {
			t.Errorf("DESIGN.md: add a link to %s", design)
		}
	}
}

// TestReadmeFigures checks the measurements in the README. Each measurement must be in the README's table, with a link to a section that describes
// the method. The linked section must contain the same measurement.
func TestReadmeFigures(t *testing.T) {
	t.Parallel()
	readme := read(t, "README.md")
	row := regexp.MustCompile(`(?m)^\| \[[^\]]+\]\((docs/[a-z]+\.md)#([a-z-]+)\)[^|]*\| (.*) \|$`)
	rows := row.FindAllStringSubmatch(readme, -1)
	if len(rows) < 5 {
		t.Fatalf("README.md has only %d figures", len(rows))
	}
	for _, m := range rows {
		page, heading, figure := m[1], strings.ReplaceAll(m[2], "-", " "), m[3]
		_, section, _ := strings.Cut(strings.ToLower(read(t, page)), "\n## "+heading+"\n")
		section, _, _ = strings.Cut(section, "\n## ")
		if !strings.Contains(section, "| "+strings.ToLower(figure)+" |") {
			t.Errorf("README.md has the figure %q, which no table in %s#%s has: copy it from there", figure, page, m[2])
		}
	}
	measurement := regexp.MustCompile(`\d,\d{3}|\d (µs|ms|s|seconds|MB|GB|%)(\W|$)`)
	for line := range strings.Lines(row.ReplaceAllString(readme, "")) {
		if measurement.MatchString(line) {
			t.Errorf("README.md: move the figure into the table, with a link to its method: %s", line)
		}
	}
}

// TestMessagesNameHeadings checks that the manual has each section to which a message of the binary refers.
func TestMessagesNameHeadings(t *testing.T) {
	t.Parallel()
	var manual string
	for _, page := range userTexts(t, []string{"docs/*.md"}) {
		manual += read(t, page)
	}
	reference := regexp.MustCompile(`"([^"\\]+)\\?" in the manual`)
	named := 0
	for _, file := range userTexts(t, []string{"cluster/*.go", "cluster/*/*.go", "ops/*/*.go", "internal/*/*.go", "cmd/floeberg/*.go", "cmd/floeberg/*/*.go"}) {
		for _, m := range reference.FindAllStringSubmatch(read(t, file), -1) {
			named++
			if !strings.Contains(manual, "\n## "+m[1]+"\n") {
				t.Errorf("%s refers to %q, which is no heading in docs", file, m[1])
			}
		}
	}
	if named < 3 {
		t.Errorf("only %d references were found", named)
	}
}

// read returns the text of a file, by its path in the module.
func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
