package main

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"
)

var manDir = flag.String("man", "", "write the man pages into this folder")

// TestManPages writes a man page for each command; "make man" uses it to generate the installed pages. The binary does
// not contain the generator.
func TestManPages(t *testing.T) {
	t.Parallel()
	dir := *manDir
	if dir == "" {
		dir = t.TempDir()
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	root := rootCommand()
	root.DisableAutoGenTag = true
	markDown(root)
	header := &doc.GenManHeader{Source: "floeberg " + binaryVersion(), Manual: "floeberg"}
	if err := doc.GenManTree(root, header, dir); err != nil {
		t.Fatal(err)
	}
	for page, wants := range map[string][]string{
		"floeberg.1":                {`.TH "FLOEBERG" "1"`, "floeberg-serve(1)"},
		"floeberg-serve.1":          {`\fB--http-listen\fP="127.0.0.1:8181"`},
		"floeberg-cluster-status.1": {`\fB--addr\fP`},
		// The line breaks of an example are preserved.
		"floeberg-completion.1": {".EX\necho 'source <(floeberg completion bash)' >> ~/.bashrc\n"},
	} {
		text, err := os.ReadFile(filepath.Join(dir, page))
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range wants {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %q:\n%s", page, want, text)
			}
		}
	}
}

// markDown turns help texts into Markdown, which the generator expects.
func markDown(cmd *cobra.Command) {
	escape := strings.NewReplacer("*", `\*`, "_", `\_`, "<", `\<`)
	var text strings.Builder
	for line := range strings.Lines(cmd.Long) {
		if strings.HasPrefix(line, "  ") {
			text.WriteString("  " + line)
		} else {
			text.WriteString(escape.Replace(line))
		}
	}
	cmd.Long = text.String()
	for _, flags := range []*pflag.FlagSet{cmd.Flags(), cmd.PersistentFlags()} {
		flags.VisitAll(func(f *pflag.Flag) { f.Usage = escape.Replace(f.Usage) })
	}
	for _, sub := range cmd.Commands() {
		markDown(sub)
	}
}
