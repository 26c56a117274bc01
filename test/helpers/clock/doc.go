// Package clock sets the wall clock of a running process, as an operator's mistake or a broken time
// server would set a machine's.
//
// It works with the released binary: it patches the vDSO in the memory of the process. The vDSO is the kernel's code for
// reading the time without a system call. The new clock_gettime makes the system call and adds an offset to the wall
// clock. The monotonic clock does not change, as on a real machine.
//
// It needs Linux on amd64 and root. Simpler methods don't work: a static binary ignores LD_PRELOAD, and Linux time
// namespaces don't change the wall clock.
package clock
