//go:build long_console

package console_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/servers/dexserver"
)

// writeAndRead is a Python script that writes rows as the admin. It reads the rows back through the Python variable "catalog". The output of
// "floeberg connect" defines this variable.
const writeAndRead = `
import sys
import pyarrow
from pyiceberg.catalog import load_catalog
rows = pyarrow.table({"ship": ["Fram", "Maud"]})
admin = load_catalog("admin", uri=sys.argv[1], token=sys.argv[2])
admin.create_table("fleet.voyages", rows.schema).append(rows)
print(catalog.load_table("fleet.voyages").scan().to_arrow()["ship"].to_pylist())
`

// TestLogin tests "floeberg login" for a person without an API key. The person gets a grant, signs in at the identity provider, and reads a
// table with the resulting token. After an admin has revoked all of the person's access, every node must refuse the person's tokens.
func TestLogin(t *testing.T) {
	t.Parallel()
	b := newBrowser(t, long.Size(false, true))
	provider := dexserver.Start(t)
	c := start(t, cluster.Options{Args: []string{
		"--oidc-issuer", provider.Issuer, "--oidc-client-id", dexserver.Console, "--oidc-client-secret", dexserver.ConsoleSecret, "--login-lifetime", "3h",
	}})
	addTable(t, c)
	admin, person := newTerminal(t, "FLOEBERG_ADDR="+c.Nodes[2].URL, "FLOEBERG_KEY="+cluster.Key), newTerminal(t)
	admin.run("grant", "read", "fleet", "--to", "user:"+dexserver.Person)

	// The terminal and the browser use different nodes.
	console := c.Nodes[1].URL
	page, wait := person.login(c.Nodes[0].URL)
	b.open(console + page)
	b.signIn(cluster.Key)
	b.read("Only a person who signed in at the identity provider")
	b.follow("Sign in with " + provider.Address())
	b.fill("#login", dexserver.Person)
	b.fill("#password", dexserver.Password)
	b.follow("Login")
	b.read("Requested from\n127.0.0.1")
	b.look("login")
	b.follow("Confirm")
	b.read("Login confirmed")
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	b.open(console + page)
	b.read("wrong, expired or already used")

	page, wait = newTerminal(t).login(c.Nodes[0].URL)
	_, code, _ := strings.Cut(page, "=")
	b.fill("#code", strings.ToLower(code))
	b.follow("Continue")
	b.follow("Deny")
	if err := wait(); err == nil || !strings.Contains(err.Error(), "denied") {
		t.Errorf("a denied login ended with %v", err)
	}

	b.follow("Connect")
	b.look("connect-person")
	b.follow("Create a token")
	b.look("token")
	expires, err := time.Parse("2006-01-02 15:04:05 MST", b.textOf("main dl dd:last-of-type"))
	if err != nil || time.Until(expires).Round(time.Hour) != 3*time.Hour {
		t.Errorf("the token expires at %v: %v", expires, err)
	}
	tokens := []string{person.run("token"), b.textOf("#secret pre")}
	wantOnEveryNode(t, c, http.StatusOK, tokens)

	python := outputOf(t, exec.CommandContext(t.Context(), "../../tools/python.sh", "../../conformance/pyiceberg/requirements.txt"))
	script := exec.CommandContext(t.Context(), python, "-c", person.run("connect", "pyiceberg")+writeAndRead, c.Nodes[2].URL, cluster.Key)
	script.Env = person.env
	if rows := outputOf(t, script); rows != "['Fram', 'Maud']" {
		t.Errorf("PyIceberg read %s", rows)
	}

	admin.run("revoke", "--all", "--from", "user:"+dexserver.Person)
	wantOnEveryNode(t, c, http.StatusUnauthorized, tokens)
	b.open(console + "/ui/connect")
	b.read("no longer valid")
	b.checkErrors()
}

func wantOnEveryNode(t *testing.T, c *cluster.Cluster, status int, tokens []string) {
	t.Helper()
	for _, n := range c.Nodes {
		for i, token := range tokens {
			if got := statusOfLoad(t, n, token); got != status {
				t.Errorf("token %d on %s: status %d, want %d", i, n.ID, got, status)
			}
		}
	}
}

func statusOfLoad(t *testing.T, n *cluster.Node, token string) int {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n.URL+"/v1/namespaces/fleet/tables/ships", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	return res.StatusCode
}

// terminal runs the CLI with its own saved contexts.
type terminal struct {
	t      *testing.T
	binary string
	env    []string
}

func newTerminal(t *testing.T, env ...string) terminal {
	t.Helper()
	binary, err := cluster.Binary()
	if err != nil {
		t.Fatal(err)
	}
	return terminal{t, binary, append(env, "XDG_CONFIG_HOME="+t.TempDir())}
}

func (m terminal) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(m.t.Context(), m.binary, args...)
	cmd.Env = m.env
	return cmd
}

func (m terminal) run(args ...string) string {
	m.t.Helper()
	return outputOf(m.t, m.command(args...))
}

// login starts "floeberg login". It returns the path of the link that the command prints, and a function that waits until the command exits.
func (m terminal) login(address string) (page string, wait func() error) {
	m.t.Helper()
	cmd := m.command("login", address)
	stderr, err := cmd.StderrPipe()
	if err := errors.Join(err, process.Start(cmd)); err != nil {
		m.t.Fatal(err)
	}
	var printed strings.Builder
	wait = func() error {
		_, err := io.Copy(&printed, stderr)
		if err := errors.Join(err, cmd.Wait()); err != nil {
			return fmt.Errorf("%w: %s", err, &printed)
		}
		return nil
	}
	for lines := bufio.NewScanner(io.TeeReader(stderr, &printed)); lines.Scan(); {
		if page, ok := strings.CutPrefix(strings.TrimSpace(lines.Text()), address); ok {
			return page, wait
		}
	}
	m.t.Fatalf("floeberg login printed no link: %v", wait())
	return "", nil
}

func outputOf(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}
