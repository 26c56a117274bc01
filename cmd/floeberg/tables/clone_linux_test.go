package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestQuestionsBeforeTheDropOfAClone(t *testing.T) {
	t.Parallel()
	n := startWithDev(t, "--purge-delay", "2d")
	n.RunAll(t, "clone a --to dev")
	for line, want := range map[string]string{
		"table drop a.t --purge":      "which is a clone, and delete its own files permanently (its source does not change)?",
		"namespace drop a -r --purge": "only within the warehouse's purge delay of 2d",
	} {
		code, seen := clitest.AtTerminal(t, "n", append(strings.Fields(line), "--warehouse", "dev", "--addr", n.URL, "--key", n.Key)...)
		if code != clitest.ExitFailed || !strings.Contains(seen, want) {
			t.Errorf("%s: exit code %d: %s", line, code, seen)
		}
	}
	wantInDev(t, n, "a a/t")
}
