package cli_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func TestAsksTheNextNode(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	dead := "http://" + port.Address(t)
	code, stdout, stderr := clitest.Command(t, "namespace", "list", "--addr", dead+","+n.URL, "--key", clitest.AdminKey)
	if code != clitest.ExitDone || stdout != "NAMESPACE\n" || stderr != "" {
		t.Errorf("exit code %d, %q %q", code, stdout, stderr)
	}
}

func TestRemoteFailuresAreOneLine(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	dead := "http://" + port.Address(t)
	for name, tc := range map[string]struct {
		args []string
		code int
		says []string
	}{
		"nobody there":  {[]string{"namespace", "list", "--addr", dead}, clitest.ExitFailed, []string{dead, "refused"}},
		"nobody at two": {[]string{"namespace", "list", "--addr", dead + "," + dead + "/x"}, clitest.ExitFailed, []string{dead + ":", dead + "/x:"}},
		"wrong key": {
			[]string{"namespace", "list", "--addr", n.URL, "--key", "fb_wrong"}, clitest.ExitFailed, []string{"the key is wrong", "--key", cli.KeyEnv},
		},
		"no key": {[]string{"namespace", "list", "--addr", n.URL}, clitest.ExitFailed, []string{"no key is given", "--key", cli.KeyEnv}},
		"no floeberg": {
			[]string{"namespace", "list", "--addr", n.URL + "/ui", "--key", clitest.AdminKey}, clitest.ExitFailed, []string{n.URL + "/ui does not know", "--addr"},
		},
		"an empty node":      {[]string{"cluster", "remove", "", "--yes"}, clitest.ExitUsage, []string{"empty", "--help"}},
		"an empty backup":    {[]string{"backup", "show", ""}, clitest.ExitUsage, []string{"empty", "--help"}},
		"an empty successor": {[]string{"cluster", "transfer", ""}, clitest.ExitUsage, []string{"empty", "--help"}},
		"join no address":    {[]string{"cluster", "join", "10.0.0.1:8183,node"}, clitest.ExitUsage, []string{`"node"`, "10.0.0.1:8183"}},
		"unknown warehouse": {
			[]string{"namespace", "list", "--addr", n.URL, "--key", clitest.AdminKey, "--warehouse", "nowhere"}, clitest.ExitFailed, []string{"nowhere"},
		},
		"unknown table":     {[]string{"table", "show", "a.t", "--addr", n.URL, "--key", clitest.AdminKey}, clitest.ExitFailed, []string{"a.t"}},
		"unknown namespace": {[]string{"table", "list", "a.b", "--addr", n.URL, "--key", clitest.AdminKey}, clitest.ExitFailed, []string{"a.b"}},
		"no time": {
			[]string{"namespace", "list", "--addr", n.URL, "--key", clitest.AdminKey, "--timeout", "1ns"}, clitest.ExitFailed, []string{"no response in time"},
		},
		"address of no kind":  {[]string{"namespace", "list", "--addr", "ftp://x"}, clitest.ExitUsage, []string{"--addr", "ftp://x"}},
		"an empty address":    {[]string{"namespace", "list", "--addr", n.URL + ","}, clitest.ExitUsage, []string{"--addr"}},
		"a negative timeout":  {[]string{"namespace", "list", "--timeout", "-1s"}, clitest.ExitUsage, []string{"--timeout"}},
		"an unknown output":   {[]string{"namespace", "list", "--output", "xml"}, clitest.ExitUsage, []string{"--output", "xml"}},
		"too many arguments":  {[]string{"namespace", "list", "a", "b"}, clitest.ExitUsage, []string{`"b"`}},
		"no argument":         {[]string{"table", "show"}, clitest.ExitUsage, []string{"a table", "--help"}},
		"a name of one level": {[]string{"table", "show", "t"}, clitest.ExitUsage, []string{"dot", "t"}},
		"an open quote":       {[]string{"table", "show", `a."b.t`}, clitest.ExitUsage, []string{"quote", `a."b.t`}},
		"an empty level":      {[]string{"table", "list", "a..b"}, clitest.ExitUsage, []string{"empty level"}},
		"verify nothing":      {[]string{"table", "verify"}, clitest.ExitUsage, []string{"--namespace", "--all"}},
		"verify too much":     {[]string{"table", "verify", "a.t", "--all"}, clitest.ExitUsage, []string{"exactly one of"}},
		"rebuild unasked":     {[]string{"table", "rebuild", "a.t"}, clitest.ExitUsage, []string{"--yes"}},
		"rebuild nothing":     {[]string{"table", "rebuild", "a.t", "--yes", "--addr", n.URL, "--key", clitest.AdminKey}, clitest.ExitFailed, []string{"a.t"}},
		"search nothing":      {[]string{"search"}, clitest.ExitUsage, []string{"a text to search for"}},
		"search too few":      {[]string{"search", "x", "--limit", "-1"}, clitest.ExitUsage, []string{"--limit"}},
		"search nowhere": {
			[]string{"search", "x", "--addr", n.URL, "--key", clitest.AdminKey, "--warehouse", "nowhere"}, clitest.ExitFailed, []string{"nowhere"},
		},
		"a pasted key": {
			[]string{"table", "list", "--addr", n.URL, "--key", "“" + clitest.AdminKey + "”"}, clitest.ExitUsage, []string{"--key has a curly quote"},
		},
		"a pasted space":     {[]string{"table\u00a0list"}, clitest.ExitUsage, []string{"argument 1 has a no-break space"}},
		"an unknown command": {[]string{"table", "melt"}, clitest.ExitUsage, []string{"melt"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := clitest.Command(t, tc.args...)
			if code != tc.code || stdout != "" || strings.Count(stderr, "\n") != 1 || !strings.HasPrefix(stderr, "floeberg: ") {
				t.Errorf("exit code %d, want %d: %q %q", code, tc.code, stdout, stderr)
			}
			for _, says := range tc.says {
				if !strings.Contains(stderr, says) {
					t.Errorf("it does not say %q: %q", says, stderr)
				}
			}
		})
	}
}

// The address and the key can come from the environment. A flag overrides its variable.
func TestRemoteEnvironment(t *testing.T) {
	n := clitest.StartNode(t)
	t.Setenv(cli.AddrEnv, n.URL)
	t.Setenv(cli.KeyEnv, clitest.AdminKey)
	if code, _, stderr := clitest.Command(t, "namespace", "list"); code != clitest.ExitDone {
		t.Errorf("exit code %d: %s", code, stderr)
	}
	if code, _, stderr := clitest.Command(t, "namespace", "list", "--key", "fb_wrong"); code != clitest.ExitFailed {
		t.Errorf("the flag does not count: exit code %d, %s", code, stderr)
	}
	t.Setenv(cli.AddrEnv, "ftp://x")
	if code, _, stderr := clitest.Command(t, "namespace", "list"); code != clitest.ExitUsage || !strings.Contains(stderr, cli.AddrEnv) {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
