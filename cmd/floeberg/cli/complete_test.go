package cli_test

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// completions returns the words that a shell offers for a line, and whether it adds a space.
func completions(t *testing.T, line string, flags ...string) (offered []string, space bool) {
	t.Helper()
	typed := strings.Split(line, " ")
	at := slices.IndexFunc(typed, func(word string) bool { return strings.HasPrefix(word, "-") })
	if at < 0 {
		at = len(typed) - 1
	}
	code, stdout, stderr := clitest.Command(t, slices.Concat([]string{cobra.ShellCompNoDescRequestCmd}, typed[:at], flags, typed[at:])...)
	if code != clitest.ExitDone {
		t.Fatalf("%s: exit code %d, %s", line, code, stderr)
	}
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	return lines[:len(lines)-1], !strings.Contains(stderr, "NoSpace")
}

func TestCompletionWithoutANode(t *testing.T) {
	t.Parallel()
	for _, shell := range []string{"bash", "zsh", "fish"} {
		// The script must call the binary to get the completions.
		if code, script, stderr := clitest.Command(t, "completion", shell); code != clitest.ExitDone || !strings.Contains(script, "__complete") {
			t.Errorf("%s: exit code %d, %s", shell, code, stderr)
		}
	}
	for line, want := range map[string]string{
		"cluster st": "status", "serve --http-li": "--http-listen", "completion z": "zsh", "log-level w": "warn",
		"audit list --action RevokeK": "RevokeKey", "policy explain --action CommitTab": "CommitTable",
		"policy explain --resource t": "table:", "bench -o c": "csv", "openapi -o y": "yaml", "task list --status r": "running",
		"grant read --to u": "user:", "revoke --all --from k": "key:",
		"key create --group w": "writer", "warehouse update --delegation r": "remote-signing", "backup show --from /b n": "newest",
	} {
		if got, _ := completions(t, line); strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %s", line, got, want)
		}
	}
}

// Completion must also work with descriptions, which the shells' scripts request. Cobra has a separate hidden command for that case, and the
// other tests don't call it.
func TestCompletionWithDescriptions(t *testing.T) {
	t.Parallel()
	clitest.Expect(t, clitest.ExitDone, "warn\n", cobra.ShellCompRequestCmd, "log-level", "w")
}

func TestCompletionOfNames(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateSampleTables(t)
	n.CreateSampleView(t)
	n.Post(t, "/v1/default/namespaces", `{"namespace":["sales","old"]}`)
	for _, name := range []string{"orders", "öl", "o$(id)", "o`id`", "o;id"} {
		n.Post(t, "/v1/default/namespaces/sales/tables", `{"name":"`+name+`","schema":`+clitest.OrdersSchema+`}`)
	}
	var key, revoked management.NewKey
	n.RunJSON(t, &key, "key", "create", "etl", "--group", "writer")
	n.RunJSON(t, &revoked, "key", "create", "old", "--group", "writer")
	n.Run(t, clitest.ExitDone, "key", "revoke", revoked.ID, "--yes")

	for _, tc := range []struct {
		line, want string
		space      bool
	}{
		{"table show ", "empty. sales.", false},
		{"table show sales.", "sales.old. sales.orders sales.öl", false},
		{"table drop sales.or", "sales.orders", true},
		{"table drop sales.orders ", "", true},
		{"table show nowhere.", "", true},
		{"table rename sales.orders e", "empty", false},
		{"view show sales.l", "sales.latest", true},
		{"table list sales.", "sales.old", false},
		{"table verify --namespace s", "sales", false},
		{"table list --warehouse ", "default", true},
		{"warehouse show ", "default", true},
		{"cluster demote ", "n1", true},
		{"log-level --node ", "n1", true},
		{"key revoke " + key.ID[:12], key.ID, true},
		{"key update et", "etl", true},
		{"key revoke " + revoked.ID[:12], "", true},
		{"audit list --principal " + revoked.ID[:12], revoked.ID, true},
		{"audit list --resource sales.l", "sales.latest", true},
		{"policy explain --resource table:sales.or", "table:sales.orders", true},
	} {
		got, space := completions(t, tc.line, "--addr", n.URL, "--key", clitest.AdminKey)
		if strings.Join(got, " ") != tc.want || space != tc.space {
			t.Errorf("%q: got %q and space %t, want %q and %t", tc.line, got, space, tc.want, tc.space)
		}
	}

	// This listener accepts connections and never responds.
	silent, err := net.Listen("tcp", port.Address(t))
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	for _, tc := range []struct {
		addr, key string
		want      []string
	}{
		{silent.Addr().String(), clitest.AdminKey, []string{}},
		{port.Address(t), clitest.AdminKey, []string{}},
		{n.URL, "fb_wrong", []string{}},
		{port.Address(t) + "," + silent.Addr().String() + "," + n.URL, clitest.AdminKey, []string{"sales."}},
	} {
		began := time.Now()
		got, _ := completions(t, "table show s", "--addr", tc.addr, "--key", tc.key)
		if took := time.Since(began); !cmp.Equal(got, tc.want) || took > 10*time.Second {
			t.Errorf("with %s: got %q after %s, want %q", tc.addr, got, took, tc.want)
		}
	}
}
