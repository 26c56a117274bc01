package node_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/certs"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestCertCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca, node := filepath.Join(dir, "ca"), filepath.Join(dir, "node1")
	code, stdout, stderr := clitest.Command(t, "cert", "ca", "--out", ca)
	if code != clitest.ExitDone || stderr != "" || !strings.Contains(stdout, filepath.Join(ca, "ca.key")) {
		t.Fatalf("exit code %d, %q %q", code, stdout, stderr)
	}
	code, stdout, stderr = clitest.Command(t, "cert", "node", "--ca", ca, "--id", "node1", "--host", "node1,127.0.0.1", "--out", node, "--output", "json")
	var made certs.Files
	if err := json.Unmarshal([]byte(stdout), &made); err != nil || code != clitest.ExitDone || stderr != "" {
		t.Fatalf("exit code %d, %v, %q %q", code, err, stdout, stderr)
	}
	if made.Certificate != filepath.Join(node, "node.crt") || made.Key != filepath.Join(node, "node.key") || strings.Join(made.Hosts, " ") != "node1 127.0.0.1" {
		t.Errorf("%+v", made)
	}
	code, stdout, _ = clitest.Command(t, "cert", "show", made.Certificate)
	if code != clitest.ExitDone || !strings.Contains(stdout, "CN=node1") || !strings.Contains(stdout, "node1, 127.0.0.1") {
		t.Errorf("exit code %d, %q", code, stdout)
	}
	code, stdout, _ = clitest.Command(t, "cert", "show", filepath.Join(ca, "ca.crt"), "--output", "json")
	var shown []certs.Info
	if err := json.Unmarshal([]byte(stdout), &shown); err != nil || code != clitest.ExitDone || len(shown) != 1 || !shown[0].CA {
		t.Errorf("exit code %d, %v, %q", code, err, stdout)
	}
	for name, tc := range map[string]struct {
		args []string
		code int
		says string
	}{
		"no folder":       {[]string{"cert", "ca"}, clitest.ExitUsage, "--out"},
		"no days":         {[]string{"cert", "ca", "--out", dir, "--days", "0"}, clitest.ExitUsage, "--days"},
		"there already":   {[]string{"cert", "ca", "--out", ca}, clitest.ExitFailed, "already exists"},
		"no authority":    {[]string{"cert", "node", "--ca", dir, "--id", "n", "--host", "n", "--out", node}, clitest.ExitFailed, "floeberg cert ca"},
		"no host":         {[]string{"cert", "node", "--ca", ca, "--id", "n", "--out", node}, clitest.ExitUsage, "--host"},
		"a port":          {[]string{"cert", "node", "--ca", ca, "--id", "n", "--host", "n:1", "--out", filepath.Join(dir, "n")}, clitest.ExitUsage, "omit the port"},
		"node is there":   {[]string{"cert", "node", "--ca", ca, "--id", "node1", "--host", "n", "--out", node}, clitest.ExitFailed, "node.key"},
		"nothing to show": {[]string{"cert", "show"}, clitest.ExitUsage, "a file"},
		"no such file":    {[]string{"cert", "show", filepath.Join(dir, "nothing")}, clitest.ExitFailed, "nothing"},
		"a key to show":   {[]string{"cert", "show", made.Key}, clitest.ExitFailed, "PRIVATE KEY"},
	} {
		code, stdout, stderr := clitest.Command(t, tc.args...)
		if code != tc.code || !strings.Contains(stderr, tc.says) || strings.Count(stderr, "\n") != 1 || stdout != "" {
			t.Errorf("%s: exit code %d, %q %q; want %d and %q", name, code, stdout, stderr, tc.code, tc.says)
		}
	}
	if code, _, stderr := clitest.Command(t, "cert", "node", "--ca", ca, "--id", "node1", "--host", "node1", "--out", node, "--renew"); code != clitest.ExitDone {
		t.Errorf("exit code %d, %q", code, stderr)
	}
}
