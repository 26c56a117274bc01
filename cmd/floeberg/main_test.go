package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/cmd/floeberg/node"
	"github.com/floeberg/floeberg/internal/config"
)

// asBinary makes the test's binary behave as the program: tests of processes
// need nothing built.
const asBinary = "RUN_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asBinary) != "" {
		main()
		return
	}
	// The tests must not reach a cluster that their user has logged in to.
	if err := os.Setenv("XDG_CONFIG_HOME", os.DevNull); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// command runs a command line in this process.
func command(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = run(t.Context(), args, &out, &errs)
	return code, out.String(), errs.String()
}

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
		"unknown command":      {[]string{"melt"}, exitUsage, "melt"},
		"misspelled command":   {[]string{"tabel"}, exitUsage, `"tabel"; did you mean table? (see floeberg --help)`},
		"misspelled below":     {[]string{"table", "lst"}, exitUsage, "did you mean list?"},
		"unknown flag":         {[]string{"serve", "--htp-listen", "x"}, exitConfig, "--htp-listen; did you mean --http-listen?"},
		"unlike any flag":      {[]string{"serve", "--iceberg"}, exitConfig, "--iceberg (see floeberg serve --help)"},
		"unknown shell":        {[]string{"completion", "tcsh"}, exitUsage, "bash, zsh or fish"},
		"port out of range":    {[]string{"dev", "--port", "80"}, exitUsage, "--port"},
		"flag without value":   {[]string{"serve", "--node-id"}, exitConfig, "--node-id"},
		"argument too many":    {[]string{"serve", "now"}, exitConfig, "now"},
		"bad value":            {[]string{"config", "check", "--log-level", "loud"}, exitUsage, "--log-level"},
		"bad combination":      {[]string{"config", "check", "--s3-access-key-id", "x"}, exitUsage, "s3-secret-access-key"},
		"half a pair":          {[]string{"serve", "--oidc-audience", "x"}, exitConfig, "oidc-issuer"},
		"no file":              {[]string{"serve", "--config", "/nonexistent"}, exitConfig, "--config"},
		"no table of it":       {[]string{"openapi", "--output", "table"}, exitUsage, "--output"},
		"unknown output":       {[]string{"version", "--output", "xml"}, exitUsage, "--output"},
		"too many nodes":       {[]string{"dev", "--nodes", "99"}, exitUsage, "--nodes"},
		"folder can't be made": {[]string{"serve", "--data-dir", "/dev/null/x"}, exitFailed, "data-dir"},
		"newer data folder":    {[]string{"serve", "--data-dir", newer}, exitFailed, "format 99, written by version v9"},
		"port taken, or worse": {[]string{"serve", "--data-dir", filepath.Join(t.TempDir(), "d"), "--http-listen", "192.0.2.1:1", "--insecure-cluster"}, exitFailed, "http-listen"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, _, stderr := command(t, tc.args...)
			lines := strings.Split(strings.TrimSpace(stderr), "\n")
			last := lines[len(lines)-1]
			if code != tc.code || !strings.Contains(last, tc.says) || !strings.HasPrefix(last, "floeberg: ") {
				t.Errorf("exit code %d, %q; want %d and %q", code, stderr, tc.code, tc.says)
			}
			if tc.code != exitFailed && len(lines) != 1 {
				t.Errorf("more than one line: %q", stderr)
			}
		})
	}
}

// The unit must restart a node after a panic, but not if its settings are invalid.
func TestUnitRestartsUnlessSettingsAreInvalid(t *testing.T) {
	t.Parallel()
	unit, err := os.ReadFile("../../deploy/systemd/floeberg.service")
	if err != nil {
		t.Fatal(err)
	}
	code, _, _ := command(t, "serve", "--log-level", "loud")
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
	code, stdout, stderr := command(t, "version", "--output", "json")
	var got versionInfo
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || code != exitDone || stderr != "" {
		t.Fatalf("exit code %d, %v, %q %q", code, err, stdout, stderr)
	}
	if !strings.HasPrefix(got.Version, release) || !strings.HasPrefix(got.Go, "go") || got.OldestCommand != 1 || got.NewestCommand < 1 || got.Folder < 1 || got.State < 1 || got.Snapshot < 1 {
		t.Errorf("got %+v", got)
	}
	if code, stdout, _ := command(t, "version"); code != exitDone || !strings.HasPrefix(stdout, "floeberg ") {
		t.Errorf("exit code %d, %q", code, stdout)
	}
	changelog, err := os.ReadFile("../../CHANGELOG.md")
	if _, sections, _ := strings.Cut(string(changelog), "\n## "); err != nil || !strings.HasPrefix(sections, release+"\n") {
		t.Errorf("the changelog does not begin with release %s: %v", release, err)
	}
}

func TestConfigCommands(t *testing.T) {
	t.Parallel()
	code, example, _ := command(t, "config", "example")
	if code != exitDone || !strings.Contains(example, "[http]") {
		t.Fatalf("exit code %d, %q", code, example)
	}
	path := filepath.Join(t.TempDir(), "floeberg.toml")
	if err := os.WriteFile(path, []byte(example), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := command(t, "config", "check", "--config", path); code != exitDone {
		t.Errorf("the example is refused: %s", stderr)
	}
	code, stdout, _ := command(t, "config", "check", "--output", "json")
	if diff := cmp.Diff("{\n  \"valid\": true,\n  \"files\": []\n}\n", stdout); code != exitDone || diff != "" {
		t.Errorf("exit code %d, %s", code, diff)
	}
}

func TestServeHasAFlagForEverySetting(t *testing.T) {
	t.Parallel()
	flags := node.ServeCommand().Flags()
	for _, s := range config.Settings() {
		if flags.Lookup(s.Name) == nil {
			t.Errorf("--%s is missing", s.Name)
		}
	}
}

func TestHelpIsNoError(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{}, {"--help"}, {"serve", "--help"}, {"config"}} {
		if code, stdout, _ := command(t, args...); code != exitDone || !strings.Contains(stdout, "Usage:") {
			t.Errorf("%v: exit code %d", args, code)
		}
	}
}

func TestHelpHasGroupsAndAFirstStep(t *testing.T) {
	t.Parallel()
	_, help, _ := command(t, "--help")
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
	if code, stdout, _ := command(t, "version", "-o", "json"); code != exitDone || !json.Valid([]byte(stdout)) {
		t.Errorf("exit code %d, %q", code, stdout)
	}
}

func TestOpenAPI(t *testing.T) {
	t.Parallel()
	code, text, stderr := command(t, "openapi")
	if code != exitDone || stderr != "" || !strings.HasPrefix(text, "openapi: 3") {
		t.Errorf("%d %.100s %s", code, text, stderr)
	}
	code, text, stderr = command(t, "openapi", "--output", "json")
	var doc struct{ Paths map[string]any }
	if err := json.Unmarshal([]byte(text), &doc); err != nil || code != exitDone || stderr != "" || doc.Paths["/health"] == nil {
		t.Errorf("%d %.100s %s %v", code, text, stderr, err)
	}
}

func TestServeHelpIsGrouped(t *testing.T) {
	t.Parallel()
	_, help, _ := command(t, "serve", "--help")
	for _, g := range config.Groups() {
		_, group, found := strings.Cut(help, "\n\n"+g.Title+":\n")
		group, _, _ = strings.Cut(group, "\n\n")
		if lines := strings.Count(strings.TrimSpace(group), "\n") + 1; !found || lines != len(g.Settings) {
			t.Errorf("%s: %d lines for %d settings:\n%s", g.Title, lines, len(g.Settings), group)
		}
	}
	for _, flag := range []string{"--config", "--help"} {
		if strings.Count(help, flag+" ") != 1 {
			t.Errorf("%s is not shown once", flag)
		}
	}
}

// Flags without a meaning are hidden, but commands accept them as before.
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
		_, help, _ := command(t, append(strings.Fields(tc.command), "--help")...)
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
	if code, _, stderr := command(t, "secret", "keygen", "--out", file, "--addr", "x", "--key", "y", "--timeout", "3s", "--warehouse", "w"); code != exitDone {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
