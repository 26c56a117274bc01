package process

import (
	"syscall"
	"testing"
	"time"
)

// ProcessorTime returns the processor time that this process has used, without that of the programs that it has started.
func ProcessorTime(t testing.TB) time.Duration {
	t.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
