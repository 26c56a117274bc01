package clitest

import (
	"bufio"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// EditFile replaces the content of a file with to(content).
func EditFile(t *testing.T, path string, to func(string) string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(to(string(text))), 0o600); err != nil {
		t.Fatal(err)
	}
}

// PolicyFile writes Cedar policies to a new file, and returns its path.
func PolicyFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "policies.cedar")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

var shellWord = regexp.MustCompile(`'([^']*)'|(\S+)`)

// Words splits a command line at its spaces, except within single quotes.
func Words(line string) []string {
	var out []string
	for _, m := range shellWord.FindAllStringSubmatch(line, -1) {
		out = append(out, m[1]+m[2])
	}
	return out
}

// LastLine returns the last line of a text.
func LastLine(text string) string {
	last := ""
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		last = lines.Text()
	}
	return last
}

// Squeezed replaces each run of spaces with one space, which removes the padding of a table's cells.
func Squeezed(table string) string { return regexp.MustCompile(` +`).ReplaceAllString(table, " ") }
