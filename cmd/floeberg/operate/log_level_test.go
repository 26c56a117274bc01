package operate_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestLogLevelCommand(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	for _, tc := range []struct {
		args, stdout, stderr string
		code                 int
	}{
		{"log-level", "NODE  LEVEL  ERROR\nn1    info   -\n", "", clitest.ExitDone},
		{"log-level debug --node n1 --node n1", "NODE  LEVEL  ERROR\nn1    debug  -\n", "", clitest.ExitDone},
		{"log-level --output json", `"level": "debug"`, "", clitest.ExitDone},
		{"log-level loud", "", "expected debug, info, warn or error", clitest.ExitFailed},
		{"log-level warn --node n2", "", "n2 is not a member of this cluster", clitest.ExitFailed},
		{"log-level --node n1", "", "needs a level", clitest.ExitUsage},
		{"log-level warn", "NODE  LEVEL  ERROR\nn1    warn   -\n", "", clitest.ExitDone},
	} {
		code, stdout, stderr := n.Command(t, strings.Fields(tc.args)...)
		if code != tc.code || !strings.Contains(stdout, tc.stdout) || !strings.Contains(stderr, tc.stderr) {
			t.Errorf("%s: exit code %d, %q %q", tc.args, code, stdout, stderr)
		}
	}
	if _, stdout, _ := n.Command(t, "audit", "list", "--output", "json"); !strings.Contains(stdout, "ManageCluster") {
		t.Errorf("no audit record: %s", stdout)
	}
}
