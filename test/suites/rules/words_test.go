package rules

import (
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api"
)

// TestOneWordForEachThing keeps ambiguous words out of the texts that users read. The help texts
// are in docs/commands.md and docs/settings.md.
func TestOneWordForEachThing(t *testing.T) {
	t.Parallel()
	everywhere := []string{
		"*.md", "docs/*.md", "ui/*.templ", "ui/*.go", "api/openapi.yaml",
		"deploy/prometheus/*", "deploy/grafana/*", "deploy/package/*.toml", "deploy/helm/floeberg/values.yaml",
	}
	description, err := api.DescriptionYAML()
	if err != nil {
		t.Fatal(err)
	}
	for _, rule := range []struct {
		retired, instead string
		files            []string
		// heading limits the rule to one section of a page.
		heading string
	}{
		{retired: "cluster key", instead: `"secret key" for --secret-key, "the node's TLS key" for --cluster-key`, files: everywhere},
		{retired: "background job", instead: `"task"`, files: everywhere},
		{retired: "job", instead: `"task"`, files: []string{"docs/commands.md", "docs/operations.md", "docs/troubleshooting.md", "ui/tasks.templ", "api/openapi.yaml"}},
		{retired: "snapshot store", instead: `"backup store"`, files: everywhere},
		{retired: "snapshot key", instead: `"backup key"`, files: everywhere},
		{retired: "local snapshot", instead: `"Raft snapshot"`, files: everywhere},
		{retired: "snapshot", instead: `"backup"`, files: []string{"docs/backup.md", "ui/backups.templ"}},
		{retired: "snapshot", instead: `"backup"`, files: []string{"docs/commands.md"}, heading: "backup"},
	} {
		// The pattern matches only words of a sentence, not the names of flags, files and fields.
		word := regexp.MustCompile(`(?im)(?:^|[\s*>["(])(` + strings.ReplaceAll(rule.retired, " ", `\s+`) + `s?)(?:[\s*<,:;')"\]]|\.\s|$)`)
		for _, file := range userTexts(t, rule.files) {
			text := read(t, file)
			if file == "api/openapi.yaml" { // the whole description also has the texts in the tags of fields
				text = string(description)
			}
			if rule.heading != "" {
				_, text, _ = strings.Cut(text, "\n## "+rule.heading+"\n")
				text, _, _ = strings.Cut(text, "\n## ")
			}
			if text == "" {
				t.Errorf("%s has no text, or no section %q", file, rule.heading)
			}
			for _, at := range word.FindAllStringSubmatchIndex(text, -1) {
				t.Errorf("%s says %q: write %s", file, text[max(at[2]-30, 0):at[3]], rule.instead)
			}
		}
	}

	checkStandardTerms(t, "the OpenAPI document", yamlNames.ReplaceAllString(string(description), " "))
	for _, file := range userTexts(t, []string{"*.md", "docs/*.md", "test/README.md", "*/DESIGN.md", "*/*/DESIGN.md", "*/*/*/DESIGN.md"}) {
		checkStandardTerms(t, file, quotedMessage.ReplaceAllString(read(t, file), " "))
	}
	for _, file := range userTexts(t, []string{"ui/*.templ", "ui/*.go"}) {
		checkStandardTerms(t, file, stringLiterals(read(t, strings.Replace(file, ".templ", "_templ.go", 1))))
	}
}

// TestMessagesUseStandardTerms keeps "folder" and "answer" out of errors, log lines and command output.
func TestMessagesUseStandardTerms(t *testing.T) {
	t.Parallel()
	retired := regexp.MustCompile(`(?i)(?:^|[\s"(])(folders?|answer(?:s|ed|ing)?)(?:[\s,:;.')"]|$)`)
	// Exceptions: a command, a field of a Go type, and a key in the output of "bench".
	names := regexp.MustCompile(`table folders|folders NAMESPACE|Store, Folder or|^no answer$`)
	descriptions := []string{"Description", "Returns", "Summary"} // of the OpenAPI document
	metricHelp := []string{"ops/metrics.go", "ops/series.go"}
	sources(t, func(file, source string) {
		if slices.Contains(metricHelp, file) {
			return
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.Field: // with its tag
				return false
			case *ast.KeyValueExpr:
				key, ok := node.Key.(*ast.Ident)
				return !ok || !slices.Contains(descriptions, key.Name)
			case *ast.BasicLit:
				text, _ := strconv.Unquote(node.Value) // empty for numbers
				// Skip strings without a space: a single word is a key, not a message.
				if m := retired.FindStringSubmatch(names.ReplaceAllString(text, "")); m != nil && strings.Contains(text, " ") {
					t.Errorf("%s says %q in %q: write directory, prefix or location; response or respond", file, m[1], text)
				}
			}
			return true
		})
	})
}

// standardTerms maps each retired term to the one that users search for.
var standardTerms = map[string]string{
	"folders?":               "directory, prefix or location",
	"settings files?":        "configuration file",
	"processor time":         "CPU time",
	"mend(?:s|ed|ing)?":      "fix",
	"rights":                 "permissions",
	"temporary credentials?": "vended credentials",
}

// A text may contain a retired term inside a released name, such as a command, or inside a quoted message of an older release. These patterns
// match such places.
var (
	codeOrName    = regexp.MustCompile("(?s:```.*?```)|`[^`\n]*`" + `|table folders|="[a-z -]+"`)
	quotedMessage = regexp.MustCompile(`"[^"\n]*"`)
	yamlNames     = regexp.MustCompile(`(?m)^\s*(\w+:|- \w+$)`)
)

var retiredTerms = regexp.MustCompile(`(?i)(?:^|[\s*>["(])(` + strings.Join(slices.Collect(maps.Keys(standardTerms)), "|") + `)(?:[\s*<,:;?')"\]]|\.\W|\.?$)`)

func checkStandardTerms(t *testing.T, source, text string) {
	t.Helper()
	text = strings.Join(strings.Fields(codeOrName.ReplaceAllString(text, " ")), " ")
	for _, at := range retiredTerms.FindAllStringSubmatchIndex(text, -1) {
		for retired, standard := range standardTerms {
			if regexp.MustCompile("(?i)" + retired).MatchString(text[at[2]:at[3]]) {
				t.Errorf("%s says %q: write %s", source, text[max(at[2]-30, 0):at[3]], standard)
			}
		}
	}
}

// stringLiterals returns the strings in Go source. It omits single words in lower case, which are keys.
func stringLiterals(source string) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	var out []string
	for _, kind, literal := s.Scan(); kind != token.EOF; _, kind, literal = s.Scan() {
		text, _ := strconv.Unquote(literal) // empty for other tokens
		if strings.Contains(text, " ") || text != strings.ToLower(text) {
			out = append(out, text)
		}
	}
	return strings.Join(out, "\n")
}

// userTexts returns the files that match the patterns, without tests and generated Go code.
func userTexts(t *testing.T, patterns []string) (out []string) {
	t.Helper()
	for _, pattern := range patterns {
		files, err := fs.Glob(os.DirFS("../../.."), pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(files), err)
		}
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") && !strings.HasSuffix(file, "_templ.go") {
				out = append(out, file)
			}
		}
	}
	return out
}
