package main

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/install/join"
)

func TestClusterTokenCommand(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	token := join.Token{Addresses: []string{"127.0.0.1:1"}}.Text()
	for _, tc := range []struct {
		args, want string
		code       int
	}{
		{"", "set cluster-ca-key", exitFailed},
		{"--ttl 0s", "from 1s to 7d", exitUsage},
		{"lsit", "lsit", exitUsage},
		{"list --output json", "[]", exitDone},
		{"revoke " + token, "already revoked", exitFailed},
		{"revoke " + token[:90], "expected a whole token", exitUsage},
	} {
		code, stdout, stderr := n.command(t, strings.Fields("cluster token "+tc.args)...)
		if code != tc.code || !strings.Contains(stdout+stderr, tc.want) || strings.Contains(stderr, token[:90]) {
			t.Errorf("%s: exit code %d, %q %q", tc.args, code, stdout, stderr)
		}
	}
}
