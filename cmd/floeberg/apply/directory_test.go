package apply_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func link(t *testing.T, target, path string) {
	t.Helper()
	if err := os.Symlink(target, path); err != nil {
		t.Fatal(err)
	}
}

func TestApplyReadsALinkedDirectoryOnceAndRefusesALoop(t *testing.T) {
	t.Parallel()
	n, dir := startServer(t), t.TempDir()
	// Each directory has two links to the next one, so a billion paths lead to the last.
	const depth = 30
	for i := range depth {
		saveAs(t, fmt.Sprintf("%s/%d/README", dir, i), "")
		link(t, fmt.Sprint("../", i+1), fmt.Sprintf("%s/%d/a", dir, i))
		link(t, fmt.Sprint("../", i+1), fmt.Sprintf("%s/%d/b", dir, i))
	}
	last := fmt.Sprint(dir, "/", depth)
	saveAs(t, last+"/hr.toml", "[namespace.default.hr]\n[end]")
	n.prints(t, clitest.ExitDone, "apply "+dir+"/0", "hr] create")

	link(t, ".", last+"/here")
	link(t, ".", last+"/again")
	n.prints(t, clitest.ExitFailed, "apply "+last, last+"/again leads back to", "remove the symbolic link")
}

func TestErrorsHaveNoTerminalEscapes(t *testing.T) {
	t.Parallel()
	n := startServer(t)
	for _, file := range []string{
		lakeFile(t, `[table.default."s.a\"b\u001b[8m"]`+"\nread = ['group:a']"),
		lakeFile(t, `[namespace."lake\u009b8m\u202e\r".hr]`),
		saveAs(t, t.TempDir()+"/\x1b[8m.toml", "not TOML"),
	} {
		stdout, stderr := n.Run(t, clitest.ExitFailed, "apply", file, "--dry-run")
		if strings.ContainsAny(stdout+stderr, "\x1b\u009b\u202e\r") {
			t.Errorf("the output has a control character: %q", stdout+stderr)
		}
	}
}
