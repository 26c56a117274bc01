package main

import (
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

func TestRenameAwayFromAMaskNeedsAnOwner(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create hr")
	n.post(t, "/v1/default/namespaces/hr/tables",
		`{"name":"staff","schema":{"type":"struct","fields":[{"id":1,"name":"email","type":"string","required":false}]}}`)
	n.says(t, exitDone, "mask create hr.staff --column email --for group:analysts")
	keys := map[string]string{}
	for _, level := range []string{"write", "own"} {
		var key management.NewKey
		n.asJSON(t, &key, "key", "create", level)
		n.says(t, exitDone, "grant "+level+" hr --to key:"+level)
		keys[level] = key.Key
	}
	rename := func(level, args string) []string {
		return strings.Fields("table rename " + args + " --addr " + n.url + " --key " + keys[level])
	}

	code, _, stderr := command(t, rename("write", "hr.staff hr.people --yes")...)
	if code != exitFailed || !strings.Contains(stderr, "Only an owner") {
		t.Fatalf("a writer's rename: %d %s", code, stderr)
	}
	for _, step := range []struct {
		args, typed string
		code        int
	}{
		{"hr.staff hr.people", "n", exitFailed},
		{"hr.staff hr.people", "y", exitDone},
		{"hr.people hr.staff", "", exitDone},
		{"hr.staff hr.people --yes", "", exitDone},
	} {
		code, seen := atTerminal(t, step.typed, rename("own", step.args)...)
		if code != step.code {
			t.Fatalf("%+v: %d %s", step, code, seen)
		}
	}
}
