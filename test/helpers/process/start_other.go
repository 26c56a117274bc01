//go:build !linux

package process

import "os/exec"

// Start starts cmd. This system has no parent-death signal, so a killed test run leaves the process
// running.
func Start(cmd *exec.Cmd) error { return cmd.Start() }
