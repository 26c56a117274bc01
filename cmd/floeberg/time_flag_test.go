package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// Each flag for a duration must accept days, and each flag for a time must accept dates. The test recognizes these flags by their type, and
// also by their name and help text. So the test also catches a new flag that has its own parser.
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
			t.Errorf("%s --%s takes a time or a duration: use cli.PastFlag, cli.TimeFlag or cli.DurationFlag", cmd.CommandPath(), f.Name)
		}
		for _, form := range forms {
			if err := f.Value.Set(form); err != nil {
				t.Errorf("%s --%s: %v", cmd.CommandPath(), f.Name, err)
			}
		}
		if forms != nil {
			code, _, stderr := clitest.Command(t, append(strings.Fields(cmd.CommandPath())[1:], "--"+f.Name, "soon")...)
			want := clitest.ExitUsage
			if cmd.Name() == "apply" { // for apply, exit code 2 means that there are differences
				want = clitest.ExitFailed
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
