package tables_test

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestRenameAwayFromAMaskNeedsAnOwner(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create hr")
	n.Post(t, "/v1/default/namespaces/hr/tables",
		`{"name":"staff","schema":{"type":"struct","fields":[{"id":1,"name":"email","type":"string","required":false}]}}`)
	n.Expect(t, clitest.ExitDone, "mask create hr.staff --column email --for group:analysts")
	keys := map[string]string{}
	for _, level := range []string{"write", "own"} {
		var key management.NewKey
		n.RunJSON(t, &key, "key", "create", level)
		n.Expect(t, clitest.ExitDone, "grant "+level+" hr --to key:"+level)
		keys[level] = key.Key
	}
	rename := func(level, args string) []string {
		return strings.Fields("table rename " + args + " --addr " + n.URL + " --key " + keys[level])
	}

	code, _, stderr := clitest.Command(t, rename("write", "hr.staff hr.people --yes")...)
	if code != clitest.ExitFailed || !strings.Contains(stderr, "Only an owner") {
		t.Fatalf("a writer's rename: %d %s", code, stderr)
	}
	for _, step := range []struct {
		args, typed string
		code        int
	}{
		{"hr.staff hr.people", "n", clitest.ExitFailed},
		{"hr.staff hr.people", "y", clitest.ExitDone},
		{"hr.people hr.staff", "", clitest.ExitDone},
		{"hr.staff hr.people --yes", "", clitest.ExitDone},
	} {
		code, seen := clitest.AtTerminal(t, step.typed, rename("own", step.args)...)
		if code != step.code {
			t.Fatalf("%+v: %d %s", step, code, seen)
		}
	}
}
