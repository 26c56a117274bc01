package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/config"
)

// A flag counts as a time by its name or its usage, so that the test also finds a new one that
// parses its value in another way.
func TestAllFlagsTakeDaysAndDates(t *testing.T) {
	t.Parallel()
	aboutTime := regexp.MustCompile(`^(since|until|expires|(.*-)?(time|age|after|before|duration|interval|timeout|delay)) |\d{4}-\d\d-\d\d|such as \d+[dhms]\b`)
	durations, times := 0, 0
	eachFlag(rootCommand(), func(cmd *cobra.Command, f *pflag.Flag) {
		var forms []string
		switch _, isSetting := f.Value.(*cli.SettingFlag); {
		case isSetting || f.Hidden || f.Value.Type() == "bool":
		case f.Value.Type() == "duration":
			forms = []string{"90d", "1d12h", "30s"}
			durations++
		case f.Value.Type() == "time":
			forms = []string{"2026-01-31", "2026-01-31T12:00Z", "2026-01-31T12:00:00+01:00", "1d"}
			times++
		case f.Value.Type() == "moment":
			forms = []string{"2026-01-31", "2026-01-31T12:00Z", "1d", "r1234"}
		case f.Value.Type() == "revision":
			forms = []string{"r1234"}
		case aboutTime.MatchString(f.Name + " " + f.Usage):
			t.Errorf("%s --%s takes a time or a duration: use momentFlag or durationFlag", cmd.CommandPath(), f.Name)
		}
		for _, form := range forms {
			if err := f.Value.Set(form); err != nil {
				t.Errorf("%s --%s: %v", cmd.CommandPath(), f.Name, err)
			}
		}
		if forms != nil {
			code, _, stderr := command(t, append(strings.Fields(cmd.CommandPath())[1:], "--"+f.Name, "soon")...)
			want := exitUsage
			if cmd.Name() == "apply" { // its 2 means a difference
				want = exitFailed
			}
			if code != want || !strings.HasPrefix(stderr, "floeberg: --"+f.Name+": expected a") {
				t.Errorf("%s --%s soon: exit code %d, %s", cmd.CommandPath(), f.Name, code, stderr)
			}
		}
	})
	if durations < 5 || times < 4 {
		t.Errorf("found only %d durations and %d times", durations, times)
	}
}

func TestKeyExpiresOnADate(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	end := time.Now().UTC().AddDate(0, 0, 90).Truncate(24 * time.Hour)
	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "etl", "--group", "writer", "--expires", end.Format(time.DateOnly))
	if key.ExpiresAt == nil || key.ExpiresAt.Sub(end).Abs() > time.Minute {
		t.Errorf("the key ends at %v, want %v", key.ExpiresAt, end)
	}
	if code, _, stderr := n.command(t, "key", "rotate", key.ID, "--expires", "2020-01-31"); code != exitUsage || !strings.Contains(stderr, "in the future") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

func TestAllSettingsTakeDays(t *testing.T) {
	t.Parallel()
	found := 0
	for _, s := range config.Settings() {
		if _, err := time.ParseDuration(s.Default); err != nil || s.Default == "0" {
			continue
		}
		found++
		// Many settings must be shorter than a day.
		if code, _, stderr := command(t, "config", "check", "--"+s.Name, "0d"+s.Default); code != exitDone {
			t.Errorf("--%s: %s", s.Name, stderr)
		}
	}
	if found < 10 {
		t.Errorf("found only %d durations", found)
	}
}
