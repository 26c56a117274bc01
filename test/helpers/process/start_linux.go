package process

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// starts receives the functions that start child processes. One goroutine runs them all, on a thread that lives as long as the test process. This is
// needed because Linux sends the parent-death signal when the thread that started the child ends.
var starts = func() chan func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		for f := range work {
			f()
		}
	}()
	return work
}()

// Start starts cmd so that it is killed when the test process ends.
func Start(cmd *exec.Cmd) error { return StartIn(cmd, nil) }

// StartIn is like Start, but starts the process in the network namespace space. If space is nil, it uses the test process's namespace.
func StartIn(cmd *exec.Cmd, space *os.File) error {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Pdeathsig, cmd.SysProcAttr.Setpgid = syscall.SIGKILL, true
	done := make(chan error)
	starts <- func() {
		if space == nil {
			done <- cmd.Start()
			return
		}
		done <- within(space, cmd.Start)
	}
	return <-done
}

// within switches the calling thread into a network namespace, calls f, and switches back. The goroutine must be locked to its thread.
func within(space *os.File, f func() error) error {
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return fmt.Errorf("opening the own network namespace: %w", err)
	}
	defer home.Close()
	if err := unix.Setns(int(space.Fd()), unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("entering a network namespace: %w", err)
	}
	err = f()
	if back := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); back != nil {
		// Panic, because every process that this thread starts later would be in the wrong network namespace.
		panic(fmt.Sprintf("coming back from a network namespace: %v", back))
	}
	return err
}
