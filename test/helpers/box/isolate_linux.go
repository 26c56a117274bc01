package box

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"syscall"
)

// isolate starts a command that runs isolate.sh, and waits until PID 1 of the new namespaces is ready. The returned function ends all processes in
// the new namespaces.
func isolate(cmd *exec.Cmd) (stop func() error, err error) {
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	cmd.Stderr = cmd.Stdout
	// Start the script in its own session. It must survive a signal to the test's process group, so that it can clean up.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop = func() error {
		input.Close()
		printed, errRead := io.ReadAll(pipe)
		if err := errors.Join(errRead, cmd.Wait()); err != nil {
			return fmt.Errorf("isolate.sh: %w\n%s", err, printed)
		}
		return nil
	}
	var printed []string
	lines := bufio.NewScanner(pipe)
	for lines.Scan() {
		if lines.Text() == "ready" {
			return stop, nil
		}
		printed = append(printed, lines.Text())
	}
	refusal := fmt.Errorf("setting up namespaces and cgroups on this host:\n%s", strings.Join(printed, "\n"))
	return nil, errors.Join(refusal, lines.Err(), stop())
}
