package rules

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// maxIndirect is the highest share of indirect comment sentences, in percent. Lower this limit when the actual share has fallen. Never raise it.
const maxIndirect = 1.0

// indirect lists patterns that suggest that a sentence must be read twice. A sentence can match a pattern and still be clear, so maxIndirect is not
// 0.
var indirect = []struct {
	sign    *regexp.Regexp
	instead string
}{
	{regexp.MustCompile(`^(Who(ever|se|m)?|What(ever)?|Where|Else|That)\s`),
		"begin with the thing that acts: the node, the client, the request"},
	{regexp.MustCompile(`\b(who(ever)?|what(ever)?) ((is|are|was|were|has|have|had|does|did|do|can|may|must|will)|(it|they|the|a|an|we|this|that|\w+s)) `),
		"name the thing instead of describing it with a clause"},
	{regexp.MustCompile(`\b(nil|true|false|zero|0|0s|"") (is|are) (no|not|none|nothing|nobody|never|that|what|as|of|the|one|for|off)\b`),
		`say what the value means: "nil if there is no table", "0 disables it"`},
	{regexp.MustCompile(`\bis that\b`),
		`say what it is, or what it reports: "Ready reports whether the node is ready"`},
	{regexp.MustCompile(`\bwhere (a|an|the|it|its|they|there|this|that|these|no|nobody|nothing|none|one)\b`),
		`write "if" or "when" for a condition`},
	{regexp.MustCompile(`\btell(s|ing)?\b`),
		`write "reports whether", "returns" or "logs"`},
	{regexp.MustCompile(`\b(as such|none such|nothing such|(is|does|did|do) so)\b`),
		"repeat the verb or the noun"},
}

// sentence is a sentence of a comment, with the line on which the comment begins.
type sentence struct {
	file string
	line int
	text string
}

var sentenceEnd = regexp.MustCompile(`[.!?;:]\s+`)

// sentences returns the sentences of the line comments in the source of a file.
// Sentences of less than four words are labels, and are left out.
func sentences(file, source string) (found []sentence) {
	var comment []string
	begin := 0
	for i, line := range strings.Split(source+"\n", "\n") {
		text, ok := strings.CutPrefix(strings.TrimSpace(line), "//")
		if ok && !strings.HasPrefix(text, "go:") && !strings.HasPrefix(text, "nolint") {
			if len(comment) == 0 {
				begin = i + 1
			}
			comment = append(comment, strings.TrimSpace(text))
			continue
		}
		for _, text := range sentenceEnd.Split(strings.Join(comment, " "), -1) {
			if len(strings.Fields(text)) >= 4 {
				found = append(found, sentence{file, begin, text})
			}
		}
		comment = nil
	}
	return found
}

// instead returns advice on how to rewrite an indirect sentence, or "" if the sentence is not indirect.
func instead(text string) string {
	for _, i := range indirect {
		if i.sign.MatchString(text) {
			return i.instead
		}
	}
	return ""
}

// sources calls f with each Go file of the product: no tests, nothing generated.
func sources(t *testing.T, f func(file, source string)) {
	t.Helper()
	root := filepath.Join("..", "..", "..")
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := entry.Name()
		if entry.IsDir() {
			if path != root && (strings.HasPrefix(name, ".") || name == "testdata" || path == filepath.Join(root, "test")) {
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasSuffix(name, ".pb.go") {
			return nil
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		file, err := filepath.Rel(root, path)
		f(file, string(source))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestComments keeps the share of indirect sentences in comments from rising.
func TestComments(t *testing.T) {
	t.Parallel()
	total := 0
	var found strings.Builder
	count := 0
	sources(t, func(file, source string) {
		for _, s := range sentences(file, source) {
			total++
			if advice := instead(s.text); advice != "" {
				count++
				fmt.Fprintf(&found, "%s:%d: %s\n\t(%s)\n", s.file, s.line, s.text, advice)
			}
		}
	})
	if total == 0 {
		t.Fatal("no comments were found")
	}
	share := 100 * float64(count) / float64(total)
	t.Logf("%d of %d sentences are indirect: %.1f %%", count, total, share)
	if share > maxIndirect {
		t.Errorf("%.1f %% of the comment sentences are indirect; at most %.1f %% may be.\n"+
			"Rewrite the ones that you added or changed, with the thing as the subject:\n%s", share, maxIndirect, found.String())
	}
}

func TestSentences(t *testing.T) {
	t.Parallel()
	got := sentences("a.go", "package a\n\n// Open opens the file.\n// What is open\n// is closed later. Short one.\n//go:generate x y z w\nvar a = 1 // It is not a comment line.\n")
	if len(got) != 2 || got[0].line != 3 || got[0].text != "Open opens the file" || got[1].text != "What is open is closed later" {
		t.Fatalf("got %+v", got)
	}
	if instead(got[0].text) != "" || instead(got[1].text) == "" {
		t.Errorf("only the second sentence is indirect")
	}
}
