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

// ownGroup makes a worker the leader of a process group. On Linux, only a group's priority applies to all threads.
func ownGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// demote gives a worker a low priority, and makes it the kernel's first choice if memory runs out. A sandbox may forbid
// both. It does not use the lowest priority, with which a worker would get almost no time on a busy machine.
func demote(pid int) {
	const nice = 10
	_ = syscall.Setpriority(syscall.PRIO_PGRP, pid, nice)
	_ = os.WriteFile("/proc/"+strconv.Itoa(pid)+"/oom_score_adj", []byte("1000"), 0o600)
}
