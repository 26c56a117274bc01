//go:build long_console

package console_test

import (
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/secret"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/servers/keycloak"
)

// TestKeycloak follows the manual's instructions for Keycloak. Keycloak has its default settings, except that tokens last 20 seconds instead
// of five minutes.
func TestKeycloak(t *testing.T) {
	provider := keycloak.Start(t)
	blocks := manual.Blocks(t, "authentication.md", "### Keycloak")
	consoleClient, jobClient, settings := blocks[0].Text, blocks[1].Text, blocks[2].Text
	file := filepath.Join(t.TempDir(), "secret.key")
	key, _ := secret.NewKey()
	if err := os.WriteFile(file, []byte(key), 0o600); err != nil {
		t.Fatal(err)
	}
	c := start(t, cluster.Options{Nodes: 1, Args: []string{"--secret-key", "file://" + file}})
	addTable(t, c)
	// Open the console as "localhost", while Keycloak is at 127.0.0.1. The browser then treats the two as different sites.
	node := c.Nodes[0].URL
	console := strings.Replace(node, "127.0.0.1", "localhost", 1)

	provider.Administer(t, http.MethodPost, "", `{"realm":"lake","enabled":true,"accessTokenLifespan":20,"groups":[{"name":"analysts"}]}`)
	provider.Administer(t, http.MethodPost, "/lake/clients", strings.ReplaceAll(consoleClient, "https://catalog.example.com", console))
	provider.Administer(t, http.MethodPost, "/lake/clients", jobClient)
	bea := provider.Administer(t, http.MethodPost, "/lake/users", `{"username":"bea","email":"bea@example.com","firstName":"Bea","lastName":"Berg",
		"enabled":true,"groups":["analysts"],"credentials":[{"type":"password","value":"fram"}]}`)
	provider.JoinAsService(t, "lake", "lake-client", "analysts")
	admin, person := newTerminal(t, "FLOEBERG_ADDR="+node, "FLOEBERG_KEY="+cluster.Key), newTerminal(t)
	admin.run(strings.Fields(strings.ReplaceAll(settings, "https://id.example", provider.URL))[1:]...)
	admin.run("grant", "write", "fleet", "--to", "group:analysts")

	b := newBrowser(t, true)
	b.expect(provider.URL) // the errors of Keycloak's own pages
	b.open(console + "/ui/catalog?in=fleet")
	b.follow("Sign in with " + provider.Address())
	b.fill("#username", "bea")
	b.fill("#password", "fram")
	b.followElement("#kc-login")
	b.read("ships")

	// The test later waits until this token expires. The console's ID token is older, so it has then expired too.
	job := provider.Token(t, "lake", url.Values{"grant_type": {"client_credentials"}, "client_id": {"lake-client"}, "client_secret": {"change-me-too"}})
	wantOnEveryNode(t, c, http.StatusOK, []string{job})
	python := outputOf(t, exec.CommandContext(t.Context(), "../../tools/python.sh", "../../conformance/pyiceberg/requirements.txt"))
	auth := strings.NewReplacer("https://id.example/token", provider.URL+"/realms/lake/protocol/openid-connect/token", "…", "change-me-too").
		Replace(manual.Blocks(t, "clients.md", "## Identity providers")[0].Text)
	source := regexp.MustCompile(".*"+regexp.QuoteMeta(cluster.Key)+".*\n").ReplaceAllLiteralString(admin.run("connect", "pyiceberg", "--with-key"), auth)
	if !strings.Contains(source, auth) {
		t.Fatalf("the job does not use Keycloak:\n%s", source)
	}
	if tables := outputOf(t, exec.CommandContext(t.Context(), python, "-c", source+"\nprint(catalog.list_tables('fleet'))")); !strings.Contains(tables, "ships") {
		t.Errorf("the job lists %s", tables)
	}
	await.True(t, "Keycloak's tokens to expire", func() bool { return statusOfLoad(t, c.Nodes[0], job) == http.StatusUnauthorized })
	b.open(console + "/ui/catalog?in=fleet")
	b.read("ships")

	page, wait := person.login(node)
	b.open(console + page)
	b.follow("Confirm")
	if err := wait(); err != nil {
		t.Fatal(err)
	}
	tokens := []string{person.run("token")}
	wantOnEveryNode(t, c, http.StatusOK, tokens)

	b.open(console + "/ui/catalog/new?in=fleet")
	b.fill("#name", "south")
	provider.Administer(t, http.MethodPut, "/lake/users/"+bea, `{"enabled":false}`)
	if printed := admin.run("revoke", "--all", "--from", "user:bea@example.com"); !strings.Contains(printed, "revoked all tokens") {
		t.Errorf("revoke --all printed %s", printed)
	}
	wantOnEveryNode(t, c, http.StatusUnauthorized, tokens)
	b.expect("401 (Unauthorized) " + console + "/ui/catalog/new")
	b.followElement("main form button")
	b.read("You are no longer signed in")
	b.look("unsent-form")
	b.open(console + "/ui/catalog?in=fleet")
	b.read("no longer valid")
	b.follow("Sign in with " + provider.Address())
	b.read(provider.URL)
	b.checkErrors()
}
