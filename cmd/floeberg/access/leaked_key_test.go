package access_test

import (
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// runbook returns the commands that the manual gives for a leaked key, without the leading "floeberg".
func runbook(t *testing.T) (commands []string) {
	t.Helper()
	page := manual.Page(t, "authentication.md")
	_, section, _ := strings.Cut(page, "\n## A key has leaked\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, m := range regexp.MustCompile(`(?m)^ *floeberg ([^#\n]+)`).FindAllStringSubmatch(section, -1) {
		commands = append(commands, m[1])
	}
	return commands
}

// The test runs the commands that docs/authentication.md gives for a leaked key. The leaked key comes from a rotation, so its id differs from
// its principal's id. The test uses the leaked key to create a second key, and uses the second key to create a third. It drops tables with the
// leaked key and with the third key.
func TestLeakedKeyRunbook(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	as := func(key string, args ...string) (made management.NewKey) {
		t.Helper()
		_, stdout, stderr := clitest.Command(t, append(args, "--addr", n.URL, "--key", key, "--output", "json")...)
		if err := json.Unmarshal([]byte(stdout), &made); err != nil {
			t.Fatalf("%v: %v: %s", args, err, stderr)
		}
		return made
	}
	n.Post(t, "/v1/default/namespaces", `{"namespace":["sales"]}`)
	leaked := as(clitest.AdminKey, "key", "rotate", as(clitest.AdminKey, "key", "create", "ci", "--group", "admin", "--expires", "90d").ID, "--overlap", "0s")
	innocent := as(clitest.AdminKey, "key", "create", "etl", "--group", "writer")
	child := as(leaked.Key, "key", "create", "helper", "--group", "admin")
	grandchild := as(child.Key, "key", "create", "etl", "--group", "writer")
	for table, key := range map[string]string{"orders": leaked.Key, "refunds": grandchild.Key, "drafts": innocent.Key} {
		n.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"`+table+`","schema":`+clitest.OrdersSchema+`}`)
		if code, response := clitest.Request(t, key, http.MethodDelete, n.URL+"/v1/default/namespaces/sales/tables/"+table, ""); code != http.StatusNoContent {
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
			stdout, _ := n.Run(t, clitest.ExitDone, strings.Fields(strings.NewReplacer("LEAKED", id, "MADE", id).Replace(line))...)
			if strings.Contains(line, "--created-by") {
				made = regexp.MustCompile(`(?m)^key-\w+`).FindAllString(stdout, -1)
			}
			printed += stdout
		}
	}
	slices.Sort(made)
	if !slices.Equal(made, slices.Sorted(slices.Values([]string{child.ID, grandchild.ID}))) {
		t.Errorf("found the keys %v, want %s and %s", made, child.ID, grandchild.ID)
	}
	for _, want := range []string{
		grandchild.ID + ` +etl .* helper \(` + child.ID + `\)`,
		`ci .* CreateKey +key helper \(` + child.ID + `\) in admin +200`, `helper .* CreateKey +key etl \(` + grandchild.ID + `\) in \w+ +200`,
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
		if code, _ := clitest.Request(t, key, http.MethodGet, n.URL+"/v1/default/namespaces", ""); code != want {
			t.Errorf("a key is answered with %d, want %d", code, want)
		}
	}

	// "audit list" and "key list" show keys by name. These names must also work as filters, even after the keys are revoked.
	stdout, _ := n.Run(t, clitest.ExitDone, "audit", "list", "--principal", "ci", "--action", "DropTable", "--since", "1d")
	if !strings.Contains(stdout, "sales.orders") {
		t.Errorf("by name: %s", stdout)
	}
	stdout, _ = n.Run(t, clitest.ExitDone, "audit", "list", "--resource", child.ID, "--changes")
	if !regexp.MustCompile(`(?s)RevokeKey.*CreateKey`).MatchString(stdout) {
		t.Errorf("by the key as the object: %s", stdout)
	}
	if stdout, _ := n.Run(t, clitest.ExitDone, "key", "list", "--created-by", "helper"); !strings.Contains(stdout, grandchild.ID) {
		t.Errorf("by the creator's name: %s", stdout)
	}
	if _, stderr := n.Run(t, clitest.ExitDone, "audit", "list", "--principal", "hepler"); !strings.Contains(stderr, `did you mean "helper"?`) {
		t.Errorf("a mistyped principal: %s", stderr)
	}
	if _, stderr := n.Run(t, clitest.ExitFailed, "key", "list", "--created-by", "hepler"); !strings.Contains(stderr, `did you mean "helper"?`) {
		t.Errorf("a mistyped creator: %s", stderr)
	}
	n.Run(t, clitest.ExitFailed, "key", "list", "--created-by", "")
	n.Run(t, clitest.ExitUsage, "key", "list", "--created-by", leaked.Key)
}
