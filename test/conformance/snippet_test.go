//go:build engines

package conformance_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// snippet returns the settings that floeberg connect prints for an engine, so that the test runs what users copy.
func snippet(t *testing.T, engine, url, key string, flags ...string) string {
	t.Helper()
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	var notes strings.Builder
	cmd := exec.CommandContext(t.Context(), binary, append([]string{"connect", engine, "--addr", url, "--key", key, "--with-key"}, flags...)...)
	cmd.Stderr = &notes
	text, err := cmd.Output()
	if err != nil {
		t.Fatalf("floeberg connect %s: %v\n%s", engine, err, &notes)
	}
	return string(text)
}

// withCredential rewrites a Java engine's properties to send the API key as a credential (id and secret) instead of a token.
func withCredential(t *testing.T, text string) string {
	t.Helper()
	before, after, found := strings.Cut(text, "token="+cluster.Key)
	if !found {
		t.Fatalf("no key in:\n%s", text)
	}
	return before + "credential=" + credential + after
}

// withProvider replaces the API key in an engine's settings with the manual's settings for an identity provider.
func withProvider(t *testing.T, engine, text, tokenURL string) string {
	t.Helper()
	for _, block := range manual.Blocks(t, "clients.md", "## Identity providers") {
		if strings.Contains(block.Intro, "For "+engine) {
			lines := strings.NewReplacer("https://id.example/token", tokenURL, "lake-client", providedID, "…", providedSecret, "openid", providedScope).Replace(block.Text)
			return regexp.MustCompile(".*"+regexp.QuoteMeta(cluster.Key)+".*\n").ReplaceAllLiteralString(text, lines)
		}
	}
	t.Fatalf("the manual has no identity provider for %s", engine)
	return ""
}

// properties parses lines of key=value, as in the configuration of Spark and Trino.
func properties(t *testing.T, text string) map[string]string {
	t.Helper()
	read := map[string]string{}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, value, found := strings.Cut(line, "=")
		if !found {
			t.Fatalf("%q is no key=value", line)
		}
		read[key] = value
	}
	return read
}
