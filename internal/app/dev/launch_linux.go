package dev

import (
	"os/exec"
	"runtime"
	"sync"
	"syscall"
)

// launcher starts processes from one thread that never ends. Linux sends Pdeathsig when the thread that started a process ends,
// even if the parent process keeps running.
var launcher = sync.OnceValue(func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		for start := range work {
			start()
		}
	}()
	return work
})

// launch starts a child process that ends when this process dies. The child does not receive Ctrl-C from the terminal, because
// this process is responsible for stopping it.
func launch(cmd *exec.Cmd) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	done := make(chan error, 1)
	launcher() <- func() { done <- cmd.Start() }
	return <-done
}
