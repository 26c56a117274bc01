package cli_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestAsksAPerson(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateDamagedTables(t)
	args := []string{"table", "rebuild", "wrecks.changed", "--addr", n.URL, "--key", clitest.AdminKey}
	code, seen := clitest.AtTerminal(t, "no", args...)
	if code != clitest.ExitFailed || !strings.Contains(seen, "Replace the catalog's metadata of wrecks.changed") ||
		!strings.Contains(seen, "nothing was changed") {
		t.Errorf("after a no: exit code %d, %q", code, seen)
	}
	_, response := clitest.Request(t, clitest.AdminKey, http.MethodGet, n.URL+"/v1/default/namespaces/wrecks/tables/changed", "")
	if !strings.Contains(response, "nansen") {
		t.Errorf("it was done all the same: %s", response)
	}
	if code, seen := clitest.AtTerminal(t, "y", args...); code != clitest.ExitDone || !strings.Contains(seen, "was rebuilt") {
		t.Errorf("after a yes: exit code %d, %q", code, seen)
	}
	_, response = clitest.Request(t, clitest.AdminKey, http.MethodGet, n.URL+"/v1/default/namespaces/wrecks/tables/changed", "")
	if !strings.Contains(response, "amundsen") {
		t.Errorf("it was not done: %s", response)
	}
}

func TestShowsAPersonABar(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateDamagedTables(t)
	code, seen := clitest.AtTerminal(t, "", "table", "verify", "--all", "--addr", n.URL, "--key", clitest.AdminKey)
	for _, want := range []string{
		"\r[                              ] 0 of 3 tables compared", "\r[##########                    ] 1 of 3",
		"\r[##############################] 3 of 3", "\r\x1b[K", "TABLE",
	} {
		if !strings.Contains(seen, want) {
			t.Errorf("%q is missing: %q", want, seen)
		}
	}
	if code != clitest.ExitFailed {
		t.Errorf("exit code %d", code)
	}
}
