package main

import (
	"encoding/json"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// runbook returns the commands that the manual gives for a leaked key, without the program's name.
func runbook(t *testing.T) (commands []string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/authentication.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## A key has leaked\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile(`(?m)^ *floeberg ([^#\n]+)`).FindAllStringSubmatch(section, -1) {
		commands = append(commands, m[1])
	}
	return commands
}

// TestLeakedKeyRunbook runs the commands of docs/authentication.md. The leaked key comes from a rotation, so its id is not
// its principal's. It has made a key, which has made another one, and tables were dropped.
func TestLeakedKeyRunbook(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	as := func(key string, args ...string) (made management.NewKey) {
		t.Helper()
		_, stdout, stderr := command(t, append(args, "--addr", n.url, "--key", key, "--output", "json")...)
		if err := json.Unmarshal([]byte(stdout), &made); err != nil {
			t.Fatalf("%v: %v: %s", args, err, stderr)
		}
		return made
	}
	n.post(t, "/v1/default/namespaces", `{"namespace":["sales"]}`)
	leaked := as(testKey, "key", "rotate", as(testKey, "key", "create", "ci", "--group", "admin", "--expires", "90d").ID, "--overlap", "0s")
	innocent := as(testKey, "key", "create", "etl", "--group", "writer")
	child := as(leaked.Key, "key", "create", "helper", "--group", "admin")
	grandchild := as(child.Key, "key", "create", "etl", "--group", "writer")
	for table, key := range map[string]string{"orders": leaked.Key, "refunds": grandchild.Key, "drafts": innocent.Key} {
		n.post(t, "/v1/default/namespaces/sales/tables", `{"name":"`+table+`","schema":`+ordersSchema+`}`)
		if code, response := request(t, key, http.MethodDelete, n.url+"/v1/default/namespaces/sales/tables/"+table, ""); code != http.StatusNoContent {
			t.Fatal(code, response)
		}
	}

	var made []string
	printed := ""
	for _, line := range runbook(t) {
		ids := []string{leaked.ID}
		if strings.Contains(line, "MADE") {
			ids = made
		}
		for _, id := range ids {
			stdout, _ := n.run(t, exitDone, strings.Fields(strings.NewReplacer("LEAKED", id, "MADE", id).Replace(line))...)
			if strings.Contains(line, "--created-by") {
				made = regexp.MustCompile(`(?m)^key-\w+`).FindAllString(stdout, -1)
			}
			printed += stdout
		}
	}
	if slices.Sort(made); !slices.Equal(made, slices.Sorted(slices.Values([]string{child.ID, grandchild.ID}))) {
		t.Errorf("found the keys %v, want %s and %s", made, child.ID, grandchild.ID)
	}
	for _, want := range []string{
		grandchild.ID + ` +etl .* helper \(` + child.ID + `\)`,
		`ci .* CreateKey +key helper \(` + child.ID + `\) +200`, `helper .* CreateKey +key etl \(` + grandchild.ID + `\) +200`,
		`ci .* DropTable +table sales.orders +204`, `etl .* DropTable +table sales.refunds +204`,
	} {
		if !regexp.MustCompile(want).MatchString(printed) {
			t.Errorf("no line matches %s", want)
		}
	}
	if t.Failed() || strings.Contains(printed, "drafts") || strings.Contains(printed, innocent.ID) {
		t.Errorf("the commands must show the leak, and nothing of the other key:\n%s", printed)
	}
	for key, want := range map[string]int{leaked.Key: 401, child.Key: 401, grandchild.Key: 401, innocent.Key: 200} {
		if code, _ := request(t, key, http.MethodGet, n.url+"/v1/default/namespaces", ""); code != want {
			t.Errorf("a key is answered with %d, want %d", code, want)
		}
	}

	// The names in the lists work as filters, also those of revoked keys.
	if stdout, _ := n.run(t, exitDone, "audit", "list", "--principal", "ci", "--action", "DropTable", "--since", "1d"); !strings.Contains(stdout, "sales.orders") {
		t.Errorf("by name: %s", stdout)
	}
	if stdout, _ := n.run(t, exitDone, "audit", "list", "--resource", child.ID, "--changes"); !regexp.MustCompile(`(?s)RevokeKey.*CreateKey`).MatchString(stdout) {
		t.Errorf("by the key as the object: %s", stdout)
	}
	if stdout, _ := n.run(t, exitDone, "key", "list", "--created-by", "helper"); !strings.Contains(stdout, grandchild.ID) {
		t.Errorf("by the creator's name: %s", stdout)
	}
	if _, stderr := n.run(t, exitDone, "audit", "list", "--principal", "hepler"); !strings.Contains(stderr, `did you mean "helper"?`) {
		t.Errorf("a mistyped principal: %s", stderr)
	}
	if _, stderr := n.run(t, exitFailed, "key", "list", "--created-by", "hepler"); !strings.Contains(stderr, `did you mean "helper"?`) {
		t.Errorf("a mistyped creator: %s", stderr)
	}
	n.run(t, exitFailed, "key", "list", "--created-by", "")
	n.run(t, exitUsage, "key", "list", "--created-by", leaked.Key)
}
