package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestClusterSettingCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key, _ := secret.NewKey()
	for name, text := range map[string]string{"key": key, "windows.txt": "\ufeffplanted\r\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(filepath.Join(dir, "absent", "directory"), filepath.Join(dir, "broken")); err != nil {
		t.Fatal(err)
	}
	n, _ := clitest.StartNodeProcess(t, "--secret-key", filepath.Join(dir, "key"), "--slow-request", "5s")
	n.Expect(t, clitest.ExitFailed, "config rollback", "nothing to undo")
	n.Expect(t, clitest.ExitDone, "config set token-lifetime=2h maintenance-engine-secret=@"+dir+"/windows.txt",
		"changed maintenance-engine-secret, token-lifetime: version 1 is in effect")
	n.Expect(t, clitest.ExitDone, "config set maintenance-engine-secret=planted", "nothing has changed")
	n.Expect(t, clitest.ExitDone, "config rollback", "version 2", "BEFORE", "2h", "(default)")
	n.Expect(t, clitest.ExitDone, "config rollback 1", "token-lifetime: version 3")
	n.Expect(t, clitest.ExitFailed, "config set backup-store="+dir+"/broken", "version 4 was taken back", "backup-store")
	n.Expect(t, clitest.ExitFailed, "config set slow-request=2s", "--slow-request overrides")
	n.Expect(t, clitest.ExitFailed, "config rollback 9", "no version 9")
	n.Expect(t, clitest.ExitFailed, "config rollback", "taken back already")
	n.Expect(t, clitest.ExitDone, "config set http-cors-origins=https://a.example", "version 6")
	for _, line := range []string{"config set http-cors-origins=https://b.example", "config unset http-cors-origins", "config rollback", "config rollback 1"} {
		n.Expect(t, clitest.ExitFailed, line, "loses https://a.example", "add --yes")
	}
	n.Expect(t, clitest.ExitDone, "config unset http-cors-origins --yes", "version 7")
	if stdout, _ := n.Run(t, clitest.ExitDone, "config", "show"); strings.Index(stdout, "token-lifetime") > strings.Index(stdout, "slow-request") {
		t.Errorf("config show does not start with the cluster's settings:\n%s", stdout)
	}
	for line, want := range map[string]string{
		"config set": "at least one", "config set token-lifetime 2h": "no equals sign", "config set data-dir=/x": "belongs to each node",
		"config set oidc-ca=" + dir + "/absent": "oidc-ca", "config rollback last": "config history",
	} {
		n.Expect(t, clitest.ExitUsage, line, want)
	}
	for line, want := range map[string]string{"config show": "token-lifetime all cluster 2h", "config history": "token-lifetime=(default)"} {
		stdout, _ := n.Run(t, clitest.ExitDone, strings.Fields(line)...)
		if !strings.Contains(clitest.Squeezed(stdout), want) || strings.Contains(stdout, "planted") {
			t.Errorf("%s lacks %q, or shows a secret:\n%s", line, want, stdout)
		}
	}
}
