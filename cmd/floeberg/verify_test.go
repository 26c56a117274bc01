package main

import (
	"strings"
	"testing"
)

func TestVerifyGoesOnAfterAFileThatIsTooLargeForTheMemory(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t, "memory-mb", "128")
	n.spoil(t)
	change(t, n.file(t, "changed"), func(text string) string { return `{"many":[` + strings.Repeat("0,", 200_000) + `0],` + text[1:] })
	stdout, _ := n.run(t, exitFailed, "table", "verify", "--all")
	for _, want := range []string{"The table was not checked", "--memory-mb", "matches"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q in %s", want, stdout)
		}
	}
}
