package clitest

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/output"
)

// Process is a child process that runs a command.
type Process struct {
	*exec.Cmd
	// Output and Log collect the standard output and the standard error.
	Output, Log output.Buffer
	ended       chan error
}

// Launch starts a command line in a child process, and stops the process when the test ends.
func Launch(t *testing.T, args ...string) *Process {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return LaunchCommand(t, exec.Command(self, args...))
}

// LaunchCommand is like Launch for a prepared command, which must run the test binary or a copy of it.
func LaunchCommand(t *testing.T, cmd *exec.Cmd) *Process {
	t.Helper()
	p := &Process{Cmd: cmd, ended: make(chan error, 1)}
	p.Env = append(cmd.Environ(), AsBinaryEnv+"=yes", "FLOEBERG_BOOTSTRAP_KEY="+AdminKey)
	p.Stdout, p.Stderr = &p.Output, &p.Log
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		p.ended <- p.Wait()
		close(done)
	}()
	t.Cleanup(func() {
		// Try SIGTERM before SIGKILL, so that "floeberg dev" stops its child processes.
		_ = p.Process.Signal(syscall.SIGTERM)
		select {
		case <-done:
		case <-time.After(await.Timeout):
			_ = p.Process.Kill()
			<-done
		}
		if t.Failed() {
			t.Logf("%v printed:\n%s%s", cmd.Args[1:], p.Output.String(), p.Log.String())
		}
	})
	return p
}

// AwaitExit waits until the process has exited, and returns its exit code. Call it only once.
func (p *Process) AwaitExit(t *testing.T) int {
	t.Helper()
	select {
	case err := <-p.ended:
		var exit *exec.ExitError
		if errors.As(err, &exit) {
			return exit.ExitCode()
		}
		if err != nil {
			t.Fatal(err)
		}
		return 0
	case <-time.After(await.Timeout):
		t.Fatalf("it did not end:\n%s", p.Log.String())
		return -1
	}
}

// Stop sends a signal, and waits until the process has exited.
func (p *Process) Stop(t *testing.T, signal syscall.Signal) {
	t.Helper()
	if err := p.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
	p.AwaitExit(t)
}

// AwaitLogged waits until the standard error of the process contains text.
func (p *Process) AwaitLogged(t *testing.T, text string) {
	t.Helper()
	await.True(t, text, func() bool { return strings.Contains(p.Log.String(), text) })
}
