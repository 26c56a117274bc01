//go:build unix

package worker

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
)

// ownBinary returns a path that executes the running binary. On Linux, the path works even if an upgrade has replaced the binary's file.
func ownBinary() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil
	}
	return os.Executable()
}

// ownGroup makes a worker the leader of a process group. On Linux, the priority must be set on the group, because setting it on a
// process affects only one thread.
func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// demote gives a worker a low CPU priority, and makes the worker the first process that the kernel kills if memory runs out. A
// sandbox may forbid both changes. demote avoids the lowest priority, because the worker would then get almost no CPU time on a
// busy machine.
func demote(pid int) {
	const nice = 10
	_ = syscall.Setpriority(syscall.PRIO_PGRP, pid, nice)
	_ = os.WriteFile("/proc/"+strconv.Itoa(pid)+"/oom_score_adj", []byte("1000"), 0o600)
}
