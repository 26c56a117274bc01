package contexts_test

import (
	"encoding/pem"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// The test is not parallel, because it sets the directory of the contexts.
func TestSavedContexts(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	n := clitest.StartNode(t)
	var anna management.NewKey
	n.RunJSON(t, &anna, "key", "create", "anna", "--group", "reader")
	secure := httptest.NewTLSServer(n.ReverseProxy(t))
	defer secure.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("a saved key went to another address")
		}
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer other.Close()
	says := func(want int, line, text string) string {
		t.Helper()
		code, stdout, stderr := clitest.Command(t, strings.Fields(line)...)
		if code != want || !strings.Contains(stdout+stderr, text) {
			t.Fatalf("%s: want exit code %d and %q, got %d:\n%s%s", line, want, text, code, stdout, stderr)
		}
		return stdout
	}

	says(clitest.ExitUsage, "login", "URL")
	says(clitest.ExitUsage, "login "+n.URL+" --name ../x", "invalid context name")
	says(clitest.ExitFailed, "login "+secure.URL+" --key "+anna.Key, "--ca FILE")
	says(clitest.ExitFailed, "login "+n.URL+" --key fb_wrong_0123456789abcdef", "wrong")
	says(clitest.ExitFailed, "token", "not logged in")

	says(clitest.ExitDone, "login "+n.URL+" --name admin --key "+clitest.AdminKey, "admin")
	says(clitest.ExitDone, "login "+strings.TrimPrefix(secure.URL, "https://")+"/ui/connect --name work --ca "+ca+" --key "+anna.Key, "anna")
	if err := os.Remove(ca); err != nil {
		t.Fatal(err)
	}
	says(clitest.ExitDone, "whoami", "key:anna")
	says(clitest.ExitDone, "token", anna.Key)
	says(clitest.ExitDone, "connect duckdb --with-key", anna.Key)
	says(clitest.ExitDone, "connect spark", " token --addr "+secure.URL+" --context work")
	says(clitest.ExitDone, "token --context admin", clitest.AdminKey)
	says(clitest.ExitFailed, "token --context admin --addr "+secure.URL, "no context")
	says(clitest.ExitFailed, "token --context=", "no context")
	says(clitest.ExitFailed, "login --key "+clitest.AdminKey, "logout --context work")
	says(clitest.ExitFailed, "login --name admin", "logout --context admin")
	says(clitest.ExitDone, "trino config", secure.URL)
	says(clitest.ExitDone, "policy explain --principal anna --action LoadTable --resource table:a.b --key "+clitest.AdminKey, "allowed")
	var newcomer management.NewKey
	n.RunJSON(t, &newcomer, "key", "create", "newcomer", "--group", "guests")
	says(clitest.ExitFailed, "table list --key "+newcomer.Key, "ask an owner for a grant")
	says(clitest.ExitDone, "connect pyiceberg", filepath.Join(home, "floeberg", "contexts", "work", "ca.crt"))
	if list := says(clitest.ExitDone, "context list -o json", secure.URL); strings.Contains(list, anna.Key) {
		t.Errorf("the list has a key:\n%s", list)
	}
	err := filepath.Walk(filepath.Join(home, "floeberg"), func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %s", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	// Flags and environment variables override the context. A saved key is sent only to the address that it was saved for.
	says(clitest.ExitDone, "whoami --key "+clitest.AdminKey, "admin")
	says(clitest.ExitFailed, "whoami --key=", "no key")
	says(clitest.ExitDone, "whoami --addr "+n.URL, "admin")
	says(clitest.ExitFailed, "table list --addr "+other.URL, "no key")
	says(clitest.ExitFailed, "table list --addr "+other.URL+","+secure.URL, "no key")
	t.Setenv(cli.KeyEnv, clitest.AdminKey)
	says(clitest.ExitDone, "whoami", "admin")
	says(clitest.ExitDone, "context use work", "unset "+cli.KeyEnv)
	t.Setenv(cli.KeyEnv, "")

	says(clitest.ExitDone, "logout", "stays valid")
	says(clitest.ExitFailed, "whoami", "floeberg login")
	says(clitest.ExitFailed, "policy show", "has ended: run floeberg login")
	says(clitest.ExitDone, "login --key "+anna.Key, "work")
	says(clitest.ExitFailed, "context use nowhere", "context list")
	var rotated management.NewKey
	n.RunJSON(t, &rotated, "key", "rotate", "anna")
	says(clitest.ExitDone, "login --key "+rotated.Key, "work")
	says(clitest.ExitDone, "context use admin", n.URL)
	says(clitest.ExitDone, "key revoke "+anna.ID+" --yes", "")
	says(clitest.ExitDone, "key revoke anna --yes", "")
	says(clitest.ExitFailed, "token --addr "+secure.URL, "--name work --key -")
	says(clitest.ExitDone, "login --name work --key "+newcomer.Key, secure.URL)
}
