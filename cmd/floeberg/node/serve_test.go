package node_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/node"
	"github.com/floeberg/floeberg/internal/config"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

func TestServeAsAProcess(t *testing.T) {
	t.Parallel()
	dir, at := filepath.Join(t.TempDir(), "data"), port.Address(t)
	args := []string{"serve", "--data-dir", dir, "--http-listen", at, "--cluster-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0"}
	p := clitest.Launch(t, args...)
	await.True(t, "readiness", func() bool {
		code, _ := clitest.Request(t, clitest.AdminKey, "GET", "http://"+at+"/ready", "")
		return code == http.StatusOK
	})
	if code, response := clitest.Request(t, clitest.AdminKey, "POST", "http://"+at+"/v1/default/namespaces", `{"namespace":["a"]}`); code != http.StatusOK {
		t.Errorf("%d %s", code, response)
	}

	args[4] = "127.0.0.1:0"
	second := clitest.Launch(t, args...)
	if code := second.AwaitExit(t); code != clitest.ExitFailed {
		t.Errorf("a second process in the folder exits with %d", code)
	}
	last := clitest.LastLine(second.Log.String())
	if !strings.Contains(last, fmt.Sprintf("pid %d", p.Process.Pid)) || !strings.Contains(last, dir) {
		t.Errorf("it says %q", last)
	}

	if err := p.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := p.AwaitExit(t); code != clitest.ExitDone {
		t.Errorf("after SIGTERM it exits with %d", code)
	}
	if p.Output.String() != "" {
		t.Errorf("standard output: %q", p.Output.String())
	}
}

func TestOldFlagsNameTheNewOnes(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]int{
		"serve": clitest.ExitConfig, "dev": clitest.ExitUsage, "config check": clitest.ExitUsage, "backup verify": clitest.ExitUsage,
	} {
		code, _, stderr := clitest.Command(t, strings.Fields(line+" --snapshot-key backup.key")...)
		if code != want || !strings.Contains(stderr, "--snapshot-key: is an old name; rename it to --backup-key") {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
	}
}

// Go's memory limit is three quarters of --memory-mb, because memory-mapped files need the rest. The garbage collector
// runs more often than by default. GOMEMLIMIT and GOGC override both values.
func TestMemoryLimit(t *testing.T) {
	for _, c := range []struct{ limit, growth, wantLimit, wantGrowth string }{
		{wantLimit: strconv.Itoa(192 << 20), wantGrowth: "60"},
		{limit: "100MiB", growth: "150", wantLimit: strconv.Itoa(100 << 20), wantGrowth: "150"},
	} {
		t.Setenv("GOMEMLIMIT", c.limit)
		t.Setenv("GOGC", c.growth)
		at := port.Address(t)
		clitest.Launch(t, "serve", "--memory-mb", "256", "--data-dir", t.TempDir(), "--http-listen", at,
			"--cluster-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0")
		var metrics string
		await.True(t, "metrics", func() (ok bool) {
			var code int
			code, metrics = clitest.Request(t, clitest.AdminKey, "GET", "http://"+at+"/metrics", "")
			return code == http.StatusOK
		})
		for name, want := range map[string]string{"go_gc_gomemlimit_bytes": c.wantLimit, "go_gc_gogc_percent": c.wantGrowth} {
			found := regexp.MustCompile(`(?m)^` + name + ` (\S+)$`).FindStringSubmatch(metrics)
			if found == nil {
				t.Fatal(metrics)
			}
			number, err := strconv.ParseFloat(found[1], 64)
			if got := strconv.Itoa(int(number)); err != nil || got != want {
				t.Errorf("%s is %s, want %s", name, got, want)
			}
		}
	}
}

func TestServeHasAFlagForEverySetting(t *testing.T) {
	t.Parallel()
	flags := node.ServeCommand(nil).Flags()
	for _, s := range config.Settings() {
		if flags.Lookup(s.Name) == nil {
			t.Errorf("--%s is missing", s.Name)
		}
	}
}

func TestServeHelpIsGrouped(t *testing.T) {
	t.Parallel()
	_, help, _ := clitest.Command(t, "serve", "--help")
	for _, g := range config.Groups() {
		_, group, found := strings.Cut(help, "\n\n"+g.Title+":\n")
		group, _, _ = strings.Cut(group, "\n\n")
		if lines := strings.Count(strings.TrimSpace(group), "\n") + 1; !found || lines != len(g.Settings) {
			t.Errorf("%s: %d lines for %d settings:\n%s", g.Title, lines, len(g.Settings), group)
		}
	}
	for _, flag := range []string{"--config ", "--help["} {
		if strings.Count(help, flag) != 1 {
			t.Errorf("%s is not shown once", flag)
		}
	}
}
