package warehouses_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestCreateAsksForAPurgeDelayAtATerminal(t *testing.T) {
	t.Parallel()
	place := t.TempDir()
	n := clitest.StartNode(t, "warehouse-locations", "file://"+place)
	create := func(name, flags, typed string) (code int, seen string) {
		args := []string{"warehouse", "create", name, "--root", filepath.Join(place, name), "--addr", n.URL, "--key", n.Key}
		return clitest.AtTerminal(t, typed, append(args, strings.Fields(flags)...)...)
	}
	for _, c := range []struct {
		name, flags, typed, maintenance string
		delay                           int64
		saysFinal                       bool
	}{
		{"agreed", "", "y", "off", week, false},
		{"declined", "", "n", "off", 0, true},
		{"yes", "--yes", "", "off", week, false},
		{"zero", "--purge-delay 0s --yes", "", "off", 0, false},
		{"recommended", "--recommended", "", "all", week, false},
	} {
		code, seen := create(c.name, c.flags, c.typed)
		if code != clitest.ExitDone || strings.Contains(seen, purgesAreFinal) != c.saysFinal {
			t.Errorf("%+v: exit code %d: %s", c, code, seen)
		}
		wantMaintenance(t, n, c.name, c.delay, c.maintenance)
	}
	const ctrlD = "\x04"
	if code, seen := create("cancelled", "", ctrlD); code != clitest.ExitFailed {
		t.Errorf("after Ctrl-D: exit code %d: %s", code, seen)
	}
	n.Expect(t, clitest.ExitFailed, "warehouse show cancelled", "does not exist")
}
