package rules

import (
	"io/fs"
	"os"
	"regexp"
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
		// The names of flags, files and fields are not words of a sentence.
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
