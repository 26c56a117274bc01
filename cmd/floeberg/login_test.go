package main

import (
	"encoding/pem"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

// The test is not parallel, because it sets the directory of the contexts.
func TestSavedContexts(t *testing.T) {
	home := t.TempDir()
	t.Setenv("XDG_CONFIG_HOME", home)
	n := serveInProcess(t)
	var anna management.NewKey
	n.asJSON(t, &anna, "key", "create", "anna", "--group", "reader")
	secure := httptest.NewTLSServer(n.forward(t))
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
		code, stdout, stderr := command(t, strings.Fields(line)...)
		if code != want || !strings.Contains(stdout+stderr, text) {
			t.Fatalf("%s: want exit code %d and %q, got %d:\n%s%s", line, want, text, code, stdout, stderr)
		}
		return stdout
	}

	says(exitUsage, "login", "URL")
	says(exitUsage, "login "+n.url+" --name ../x", "invalid context name")
	says(exitFailed, "login "+secure.URL+" --key "+anna.Key, "--ca FILE")
	says(exitFailed, "login "+n.url+" --key fb_wrong_0123456789abcdef", "wrong")
	says(exitFailed, "token", "not logged in")

	says(exitDone, "login "+n.url+" --name admin --key "+testKey, "admin")
	says(exitDone, "login "+strings.TrimPrefix(secure.URL, "https://")+"/ui/connect --name work --ca "+ca+" --key "+anna.Key, "anna")
	if err := os.Remove(ca); err != nil {
		t.Fatal(err)
	}
	says(exitDone, "whoami", "key:anna")
	says(exitDone, "token", anna.Key)
	says(exitDone, "connect duckdb --with-key", anna.Key)
	says(exitDone, "connect spark", " token --addr "+secure.URL+" --context work")
	says(exitDone, "token --context admin", testKey)
	says(exitFailed, "token --context admin --addr "+secure.URL, "no context")
	says(exitFailed, "token --context=", "no context")
	says(exitFailed, "login --key "+testKey, "logout --context work")
	says(exitFailed, "login --name admin", "logout --context admin")
	says(exitDone, "trino config", secure.URL)
	says(exitDone, "policy explain --principal anna --action LoadTable --resource table:a.b --key "+testKey, "allowed")
	var newcomer management.NewKey
	n.asJSON(t, &newcomer, "key", "create", "newcomer", "--group", "guests")
	says(exitFailed, "table list --key "+newcomer.Key, "ask an owner for a grant")
	says(exitDone, "connect pyiceberg", filepath.Join(home, "floeberg", "contexts", "work", "ca.crt"))
	if list := says(exitDone, "context list -o json", secure.URL); strings.Contains(list, anna.Key) {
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

	// Flags and variables win, and an address selects only its own key.
	says(exitDone, "whoami --key "+testKey, "admin")
	says(exitFailed, "whoami --key=", "no key")
	says(exitDone, "whoami --addr "+n.url, "admin")
	says(exitFailed, "table list --addr "+other.URL, "no key")
	says(exitFailed, "table list --addr "+other.URL+","+secure.URL, "no key")
	t.Setenv(cli.KeyEnv, testKey)
	says(exitDone, "whoami", "admin")
	says(exitDone, "context use work", "unset "+cli.KeyEnv)
	t.Setenv(cli.KeyEnv, "")

	says(exitDone, "logout", "stays valid")
	says(exitFailed, "whoami", "floeberg login")
	says(exitFailed, "policy show", "has ended: run floeberg login")
	says(exitDone, "login --key "+anna.Key, "work")
	says(exitFailed, "context use nowhere", "context list")
	var rotated management.NewKey
	n.asJSON(t, &rotated, "key", "rotate", "anna")
	says(exitDone, "login --key "+rotated.Key, "work")
	says(exitDone, "context use admin", n.url)
	says(exitDone, "key revoke "+anna.ID+" --yes", "")
	says(exitDone, "key revoke anna --yes", "")
	says(exitFailed, "token --addr "+secure.URL, "--name work --key -")
	says(exitDone, "login --name work --key "+newcomer.Key, secure.URL)
}

// The cluster is a stub, because it must lose a poll. test/suites/console has a login with a real provider.
func TestLoginSurvivesFailedPollsAndEndsThePreviousLogin(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	var polls atomic.Int32
	var ended atomic.Value
	token := func(poll int32) string { return fmt.Sprintf("fbl_%043d", poll) }
	stub := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case management.PathLoginCodes:
			fmt.Fprint(w, `{"device_code":"d","expires_in":60}`)
		case management.PathLoginPoll:
			switch poll := polls.Add(1); poll {
			case 1:
				panic(http.ErrAbortHandler)
			case 2:
				w.WriteHeader(http.StatusBadGateway)
			default:
				fmt.Fprintf(w, `{"token":%q}`, token(poll))
			}
		case client.LoginTokenPath:
			ended.Store(r.Header.Get("Authorization"))
			fallthrough
		default:
			fmt.Fprint(w, `{}`)
		}
	}))
	defer stub.Close()
	for _, line := range []string{"login --name admin --key " + testKey + " " + stub.URL, "login", "login", "login --key " + testKey} {
		if code, _, stderr := command(t, strings.Fields(line)...); code != exitDone {
			t.Fatalf("%s: %s", line, stderr)
		}
	}
	sso := strings.NewReplacer("http://", "", ":", "_").Replace(stub.URL) + "-sso"
	if got := ended.Load(); got != "Bearer "+token(3) {
		t.Errorf("the second login ended %v", got)
	}
	for line, want := range map[string]string{"token": testKey, "token --context " + sso: token(4), "token --context admin": testKey} {
		if _, stdout, _ := command(t, strings.Fields(line)...); stdout != want+"\n" {
			t.Errorf("%s printed %q, want %s", line, stdout, want)
		}
	}
}
