package main

import (
	"strings"
	"testing"
)

func TestConfigCheckListsAllProblems(t *testing.T) {
	t.Parallel()
	code, _, stderr := command(t, "config", "check", "--s3-region", "“eu”", "--snapshot-keep", "all", "--tls-key", "/nowhere")
	lines := strings.Split(stderr, "\n")
	for i, want := range []string{"--s3-region: has a curly quote", "--snapshot-keep: expected", "tls-cert: is required", "tls-key: can't read", "floeberg: the settings have 4 problems"} {
		if code != exitUsage || len(lines) <= i || !strings.HasPrefix(lines[i], want) {
			t.Fatalf("exit code %d, line %d is not %q:\n%s", code, i+1, want, stderr)
		}
	}
}
