package operate_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/install/join"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestClusterTokenCommand(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	token := join.Token{Addresses: []string{"127.0.0.1:1"}}.Text()
	for _, tc := range []struct {
		args, want string
		code       int
	}{
		{"", "set cluster-ca-key", clitest.ExitFailed},
		{"--ttl 0s", "from 1s to 7d", clitest.ExitUsage},
		{"lsit", "lsit", clitest.ExitUsage},
		{"list --output json", "[]", clitest.ExitDone},
		{"revoke " + token, "already revoked", clitest.ExitFailed},
		{"revoke " + token[:90], "expected a whole token", clitest.ExitUsage},
	} {
		code, stdout, stderr := n.Command(t, strings.Fields("cluster token "+tc.args)...)
		if code != tc.code || !strings.Contains(stdout+stderr, tc.want) || strings.Contains(stderr, token[:90]) {
			t.Errorf("%s: exit code %d, %q %q", tc.args, code, stdout, stderr)
		}
	}
}
