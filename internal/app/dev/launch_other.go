//go:build !linux

package dev

import (
	"os/exec"
	"syscall"
)

// launch starts a child process. The child does not receive Ctrl-C from the terminal, because this process is responsible for stopping it.
func launch(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd.Start()
}
