package main

import (
	"strings"
	"testing"
)

func TestLogLevelCommand(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	for _, tc := range []struct {
		args, stdout, stderr string
		code                 int
	}{
		{"log-level", "NODE  LEVEL  ERROR\nn1    info   -\n", "", exitDone},
		{"log-level debug --node n1 --node n1", "NODE  LEVEL  ERROR\nn1    debug  -\n", "", exitDone},
		{"log-level --output json", `"level": "debug"`, "", exitDone},
		{"log-level loud", "", "expected debug, info, warn or error", exitFailed},
		{"log-level warn --node n2", "", "n2 is not a member of this cluster", exitFailed},
		{"log-level --node n1", "", "needs a level", exitUsage},
		{"log-level warn", "NODE  LEVEL  ERROR\nn1    warn   -\n", "", exitDone},
	} {
		code, stdout, stderr := n.command(t, strings.Fields(tc.args)...)
		if code != tc.code || !strings.Contains(stdout, tc.stdout) || !strings.Contains(stderr, tc.stderr) {
			t.Errorf("%s: exit code %d, %q %q", tc.args, code, stdout, stderr)
		}
	}
	if _, stdout, _ := n.command(t, "audit", "list", "--output", "json"); !strings.Contains(stdout, "ManageCluster") {
		t.Errorf("no audit record: %s", stdout)
	}
}
