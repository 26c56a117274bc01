package main

import (
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/cmd/floeberg/node"
	"github.com/floeberg/floeberg/internal/config"
)

// tryDevCluster opens the console and runs the commands that dev has printed.
func tryDevCluster(t *testing.T, shown string) {
	t.Helper()
	exported := regexp.MustCompile(`export FLOEBERG_ADDR=(\S+) FLOEBERG_KEY=(\S+)`).FindStringSubmatch(shown)
	call := func(args ...string) (code int, printed string) {
		t.Helper()
		code, stdout, stderr := command(t, append(args, "--addr", exported[1], "--key", exported[2])...)
		return code, stdout + stderr
	}
	commands := regexp.MustCompile(`(?m)^  /\S+ ((?:cluster|warehouse|backup) .*)$`).FindAllStringSubmatch(shown, -1)
	if len(commands) != 4 {
		t.Fatalf("the commands to try are %q", commands)
	}
	for _, line := range commands {
		if code, printed := call(strings.Fields(line[1])...); code != exitDone {
			t.Errorf("%s: exit code %d: %s", line[1], code, printed)
		}
	}
	if code, printed := call("namespace", "create", "a", "--warehouse", "second"); code != exitDone {
		t.Errorf("in the second warehouse: %s", printed)
	}
	if code, page := request(t, "", "GET", regexp.MustCompile(`Console: +(\S+)`).FindStringSubmatch(shown)[1], ""); code != http.StatusOK || !strings.Contains(page, "Sign in") {
		t.Errorf("the console answers %d %s", code, page)
	}

	// The refusal asks for a flag that dev has.
	_, refusal := call("warehouse", "create", "third", "--root", "s3://lake/third")
	if named := regexp.MustCompile(`--([a-z-]+)`).FindStringSubmatch(refusal); named == nil || node.DevCommand().Flag(named[1]) == nil {
		t.Errorf("the refusal is %s", refusal)
	}
}

func TestDevChecksSettings(t *testing.T) {
	t.Parallel()
	code, _, stderr := command(t, "dev", "--dir", t.TempDir(), "--snapshot-keep", "all")
	if code != exitUsage || !strings.HasPrefix(stderr, "floeberg: --snapshot-keep: expected a number") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestDevNamesTheFlagsThatItLacks(t *testing.T) {
	t.Parallel()
	dev := node.DevCommand()
	named := regexp.MustCompile(`--[a-z*-]+`).FindAllString(regexp.MustCompile(`(?s)except.*?\.`).FindString(dev.Long), -1)
	for _, s := range config.Settings() {
		excepted := slices.ContainsFunc(named, func(pattern string) bool {
			ok, _ := path.Match(pattern, "--"+s.Name)
			return ok
		})
		if has := dev.Flag(s.Name) != nil; has == excepted {
			t.Errorf("--%s: dev has it: %v, its help excepts it: %v", s.Name, has, excepted)
		}
	}
}

func TestRestoreFromARelativePath(t *testing.T) {
	t.Parallel()
	code, _, stderr := serveInProcess(t).command(t, "backup", "restore", "--from", "d1/backups", "--yes")
	if code != exitUsage || !strings.Contains(stderr, "write ./d1/backups") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
