package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// atTerminal runs a command with a person before it, who types an answer once
// there is a question, and gives all that the person sees.
func atTerminal(t *testing.T, response string, args ...string) (code int, seen string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	person, binary := output.OpenTerminal(t)
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Env = append(os.Environ(), asBinary+"=yes")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = binary, binary, binary
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	binary.Close()
	screen := &output.Buffer{}
	read := make(chan struct{})
	go func() {
		defer close(read)
		// It ends with an error: the other end is gone.
		_, _ = io.Copy(screen, person)
	}()
	if response != "" {
		await.True(t, "the question", func() bool { return strings.Contains(screen.String(), "[y/N] ") })
		if _, err := person.WriteString(response + "\n"); err != nil {
			t.Fatal(err)
		}
	}
	// How it ended is in the state, also where the code is not 0.
	_ = cmd.Wait()
	<-read
	return cmd.ProcessState.ExitCode(), screen.String()
}

func TestAsksAPerson(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.spoil(t)
	args := []string{"table", "rebuild", "wrecks.changed", "--addr", n.url, "--key", testKey}
	code, seen := atTerminal(t, "no", args...)
	if code != exitFailed || !strings.Contains(seen, "Replace the catalog's metadata of wrecks.changed") || !strings.Contains(seen, "nothing was changed") {
		t.Errorf("after a no: exit code %d, %q", code, seen)
	}
	if _, response := request(t, testKey, http.MethodGet, n.url+"/v1/default/namespaces/wrecks/tables/changed", ""); !strings.Contains(response, "nansen") {
		t.Errorf("it was done all the same: %s", response)
	}
	if code, seen := atTerminal(t, "y", args...); code != exitDone || !strings.Contains(seen, "was rebuilt") {
		t.Errorf("after a yes: exit code %d, %q", code, seen)
	}
	if _, response := request(t, testKey, http.MethodGet, n.url+"/v1/default/namespaces/wrecks/tables/changed", ""); !strings.Contains(response, "amundsen") {
		t.Errorf("it was not done: %s", response)
	}
}

func TestPolicyPutAsksAPerson(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	empty := filepath.Join(t.TempDir(), "policies.cedar")
	if err := os.WriteFile(empty, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for response, want := range map[string]int{"n": exitFailed, "y": exitDone} {
		code, seen := atTerminal(t, response, "policy", "put", empty, "--warehouse", "default", "--addr", n.url, "--key", testKey)
		if code != want || !strings.Contains(seen, "the text has no policy") {
			t.Errorf("after %q: exit code %d, %q", response, code, seen)
		}
	}
}

func TestShowsAPersonABar(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.spoil(t)
	code, seen := atTerminal(t, "", "table", "verify", "--all", "--addr", n.url, "--key", testKey)
	for _, want := range []string{"\r[                              ] 0 of 3 tables compared", "\r[##########                    ] 1 of 3", "\r[##############################] 3 of 3", "\r\x1b[K", "TABLE"} {
		if !strings.Contains(seen, want) {
			t.Errorf("%q is missing: %q", want, seen)
		}
	}
	if code != exitFailed {
		t.Errorf("exit code %d", code)
	}
}
