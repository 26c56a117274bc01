package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/cmd/floeberg/rootcmd"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

func rootCommand() *cobra.Command { return rootcmd.New(currentBuild()) }

func TestExitCodesAndOneLineErrors(t *testing.T) {
	t.Parallel()
	newer := t.TempDir()
	if err := os.WriteFile(filepath.Join(newer, "format"), []byte("floeberg data 99\nwritten by v9\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		args []string
		code int
		says string
	}{
		"unknown command":      {[]string{"melt"}, clitest.ExitUsage, "melt"},
		"misspelled command":   {[]string{"tabel"}, clitest.ExitUsage, `"tabel"; did you mean table? (see floeberg --help)`},
		"misspelled below":     {[]string{"table", "lst"}, clitest.ExitUsage, "did you mean list?"},
		"unknown flag":         {[]string{"serve", "--htp-listen", "x"}, clitest.ExitConfig, "--htp-listen; did you mean --http-listen?"},
		"unlike any flag":      {[]string{"serve", "--iceberg"}, clitest.ExitConfig, "--iceberg (see floeberg serve --help)"},
		"unknown shell":        {[]string{"completion", "tcsh"}, clitest.ExitUsage, "bash, zsh or fish"},
		"port out of range":    {[]string{"dev", "--port", "80"}, clitest.ExitUsage, "--port"},
		"flag without value":   {[]string{"serve", "--node-id"}, clitest.ExitConfig, "--node-id"},
		"argument too many":    {[]string{"serve", "now"}, clitest.ExitConfig, "now"},
		"bad value":            {[]string{"config", "check", "--log-level", "loud"}, clitest.ExitUsage, "--log-level"},
		"bad combination":      {[]string{"config", "check", "--s3-access-key-id", "x"}, clitest.ExitUsage, "s3-secret-access-key"},
		"half a pair":          {[]string{"serve", "--oidc-audience", "x"}, clitest.ExitConfig, "oidc-issuer"},
		"no file":              {[]string{"serve", "--config", "/nonexistent"}, clitest.ExitConfig, "--config"},
		"no table of it":       {[]string{"openapi", "--output", "table"}, clitest.ExitUsage, "--output"},
		"unknown output":       {[]string{"version", "--output", "xml"}, clitest.ExitUsage, "--output"},
		"too many nodes":       {[]string{"dev", "--nodes", "99"}, clitest.ExitUsage, "--nodes"},
		"folder can't be made": {[]string{"serve", "--data-dir", "/dev/null/x"}, clitest.ExitFailed, "data-dir"},
		"newer data folder":    {[]string{"serve", "--data-dir", newer}, clitest.ExitFailed, "format 99, written by version v9"},
		"port taken, or worse": {
			[]string{"serve", "--data-dir", filepath.Join(t.TempDir(), "d"), "--http-listen", "192.0.2.1:1", "--insecure-cluster"}, clitest.ExitFailed, "http-listen",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, _, stderr := clitest.Command(t, tc.args...)
			lines := strings.Split(strings.TrimSpace(stderr), "\n")
			last := lines[len(lines)-1]
			if code != tc.code || !strings.Contains(last, tc.says) || !strings.HasPrefix(last, "floeberg: ") {
				t.Errorf("exit code %d, %q; want %d and %q", code, stderr, tc.code, tc.says)
			}
			if tc.code != clitest.ExitFailed && len(lines) != 1 {
				t.Errorf("more than one line: %q", stderr)
			}
		})
	}
}

// The systemd unit must restart a node after a panic, but not if its settings are invalid.
func TestUnitRestartsUnlessSettingsAreInvalid(t *testing.T) {
	t.Parallel()
	unit, err := os.ReadFile("../../deploy/systemd/floeberg.service")
	if err != nil {
		t.Fatal(err)
	}
	code, _, _ := clitest.Command(t, "serve", "--log-level", "loud")
	for _, want := range []string{fmt.Sprintf("RestartPreventExitStatus=%d", code), "Restart=on-failure", "StartLimitIntervalSec=0"} {
		if !strings.Contains(string(unit), "\n"+want+"\n") {
			t.Errorf("the unit lacks %s", want)
		}
	}
	if code == 2 {
		t.Error("the exit code is that of a panic")
	}
}

func TestVersion(t *testing.T) {
	t.Parallel()
	var out, errs strings.Builder
	code := rootcmd.Run(t.Context(), currentBuild(), []string{"version", "--output", "json"}, &out, &errs)
	stdout, stderr := out.String(), errs.String()
	var got rootcmd.VersionInfo
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || code != clitest.ExitDone || stderr != "" {
		t.Fatalf("exit code %d, %v, %q %q", code, err, stdout, stderr)
	}
	if !strings.HasPrefix(got.Version, release) || !strings.HasPrefix(got.Go, "go") || got.OldestCommand != 1 ||
		got.NewestCommand < 1 || got.Folder < 1 || got.State < 1 || got.Snapshot < 1 {
		t.Errorf("got %+v", got)
	}
	if code, stdout, _ := clitest.Command(t, "version"); code != clitest.ExitDone || !strings.HasPrefix(stdout, "floeberg ") {
		t.Errorf("exit code %d, %q", code, stdout)
	}
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if _, sections, _ := strings.Cut(string(changelog), "\n## "); err != nil || !strings.HasPrefix(sections, release+"\n") {
		t.Errorf("the changelog does not begin with release %s: %v", release, err)
	}
}

func TestHelpIsNoError(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{}, {"--help"}, {"serve", "--help"}, {"config"}} {
		if code, stdout, _ := clitest.Command(t, args...); code != clitest.ExitDone || !strings.Contains(stdout, "Usage:") {
			t.Errorf("%v: exit code %d", args, code)
		}
	}
}

func TestHelpHasGroupsAndAFirstStep(t *testing.T) {
	t.Parallel()
	_, help, _ := clitest.Command(t, "--help")
	intro, groups, _ := strings.Cut(help, "Usage:")
	if !strings.Contains(intro, "\n  floeberg dev\n") || !strings.Contains(groups, "\nControl access:\n  apply ") {
		t.Errorf("the help lacks a first step or a group:\n%s", help)
	}
	if strings.Contains(groups, "Additional Commands") {
		t.Errorf("a command is in no group:\n%s", groups)
	}
}

// eachFlag calls visit for the flags that a command defines, and for those of all commands below it.
func eachFlag(cmd *cobra.Command, visit func(*cobra.Command, *pflag.Flag)) {
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { visit(cmd, f) })
	for _, sub := range cmd.Commands() {
		eachFlag(sub, visit)
	}
}

func TestOutputHasAShorthand(t *testing.T) {
	t.Parallel()
	eachFlag(rootCommand(), func(cmd *cobra.Command, f *pflag.Flag) {
		if (f.Name == "output") != (f.Shorthand == "o") {
			t.Errorf("%s: --%s has the shorthand %q", cmd.CommandPath(), f.Name, f.Shorthand)
		}
	})
	if code, stdout, _ := clitest.Command(t, "version", "-o", "json"); code != clitest.ExitDone || !json.Valid([]byte(stdout)) {
		t.Errorf("exit code %d, %q", code, stdout)
	}
}

func TestOpenAPI(t *testing.T) {
	t.Parallel()
	code, text, stderr := clitest.Command(t, "openapi")
	if code != clitest.ExitDone || stderr != "" || !strings.HasPrefix(text, "openapi: 3") {
		t.Errorf("%d %.100s %s", code, text, stderr)
	}
	code, text, stderr = clitest.Command(t, "openapi", "--output", "json")
	var doc struct{ Paths map[string]any }
	if err := json.Unmarshal([]byte(text), &doc); err != nil || code != clitest.ExitDone || stderr != "" || doc.Paths["/health"] == nil {
		t.Errorf("%d %.100s %s %v", code, text, stderr, err)
	}
}

// A command hides the shared flags that have no effect on it, but still accepts them.
func TestSharedFlags(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		command       string
		shown, hidden []string
	}{
		{"table list", []string{"--addr", "--key", "--warehouse"}, nil},
		{"cluster status", []string{"--addr", "--key", "--timeout"}, []string{"--warehouse"}},
		{"secret keygen", []string{"--output"}, []string{"--addr", "--key", "--timeout", "--warehouse"}},
		{"cluster recover", []string{"--output"}, []string{"--addr", "--key", "--timeout", "--warehouse"}},
	} {
		_, help, _ := clitest.Command(t, append(strings.Fields(tc.command), "--help")...)
		for _, flag := range tc.shown {
			if !strings.Contains(help, flag+" ") {
				t.Errorf("%s: %s is not shown", tc.command, flag)
			}
		}
		for _, flag := range tc.hidden {
			if strings.Contains(help, flag+" ") {
				t.Errorf("%s: %s is shown", tc.command, flag)
			}
		}
	}
	file := filepath.Join(t.TempDir(), "key")
	code, _, stderr := clitest.Command(t, "secret", "keygen", "--out", file, "--addr", "x", "--key", "y", "--timeout", "3s", "--warehouse", "w")
	if code != clitest.ExitDone {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
