package clitest

import (
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// AtTerminal runs a command line in a child process on a pseudo-terminal, and returns the exit code and the output. If the response argument
// is not empty, AtTerminal waits for a confirmation prompt and types that response.
func AtTerminal(t *testing.T, response string, args ...string) (code int, seen string) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	person, binary := output.OpenTerminal(t)
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Env = append(os.Environ(), AsBinaryEnv+"=yes")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = binary, binary, binary
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	binary.Close()
	screen := &output.Buffer{}
	read := make(chan struct{})
	go func() {
		defer close(read)
		// The copy always ends with an error, when the process closes the terminal.
		_, _ = io.Copy(screen, person)
	}()
	if response != "" {
		await.True(t, "the question", func() bool { return strings.Contains(screen.String(), "[y/N] ") })
		if _, err := person.WriteString(response + "\n"); err != nil {
			t.Fatal(err)
		}
	}
	// ProcessState has the exit code, so the error adds nothing.
	_ = cmd.Wait()
	<-read
	return cmd.ProcessState.ExitCode(), screen.String()
}
