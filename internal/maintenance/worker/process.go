package worker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"
)

// Process configures the worker process that executes one maintenance run.
type Process struct {
	// Args are the arguments that make this binary call Serve. The memory limit and --worker-cpus are appended.
	Args []string
	// MemoryMB is the memory above which the process ends itself.
	MemoryMB int
	// CPUs is the number of CPUs that the process may use.
	CPUs int
}

// groupMB is the memory that a compaction needs for each large group of files that it rewrites in parallel. It covers a sort, a
// Parquet row group, and the garbage that both produce.
const groupMB = 512

// maxStderrBytes is how much of a worker's error output is kept.
const maxStderrBytes = 4096

// Run starts a worker with a low priority, and passes the worker's calls to node until the worker exits.
func (p Process) Run(ctx context.Context, node Node) error {
	binary, err := ownBinary()
	if err != nil {
		return err
	}
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	cmd := exec.CommandContext(ctx, binary, append(append([]string{}, p.Args...), strconv.Itoa(p.MemoryMB), "--worker-cpus", strconv.Itoa(p.CPUs))...)
	cmd.Args[0] = os.Args[0]
	stderr := &firstBytes{}
	cmd.Stderr, cmd.SysProcAttr = stderr, ownGroup()
	replies, errIn := cmd.StdinPipe()
	calls, errOut := cmd.StdoutPipe()
	if err := cmp.Or(errIn, errOut); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return &ExitError{Message: err.Error()}
	}
	demote(cmd.Process.Pid)
	refused := serveCalls(ctx, calls, replies, node)
	if refused != nil {
		kill()
	}
	exit := cmd.Wait()
	if err := cmp.Or(refused, ctx.Err()); err != nil || exit == nil {
		return err
	}
	message, _, _ := strings.Cut(strings.TrimPrefix(stderr.kept.String(), "floeberg: "), "\n")
	return &ExitError{Message: cmp.Or(message, exit.Error())}
}

// serveCalls handles calls until a pipe ends or the node fails. A closed pipe is no error here: the caller checks the
// worker's exit status.
func serveCalls(ctx context.Context, calls io.Reader, replies io.Writer, node Node) error {
	for in, out := json.NewDecoder(calls), json.NewEncoder(replies); ; {
		var c Call
		if in.Decode(&c) != nil {
			return nil //nolint:nilerr // see above
		}
		reply, err := node(ctx, &c)
		if err != nil {
			return err
		}
		if out.Encode(reply) != nil {
			return nil //nolint:nilerr // see above
		}
	}
}

// firstBytes is a writer that keeps the first maxStderrBytes and discards the rest.
type firstBytes struct{ kept bytes.Buffer }

// Write implements io.Writer.
func (f *firstBytes) Write(p []byte) (int, error) {
	f.kept.Write(p[:min(len(p), maxStderrBytes-f.kept.Len())])
	return len(p), nil
}

// Serve is the worker's side of Process.Run. It limits the process to the given number of CPUs. Serve returns at once if its input
// ends or if the process uses more than memoryMB. The caller must then exit the process.
func Serve(ctx context.Context, in io.Reader, out io.Writer, memoryMB, cpus int) error {
	runtime.GOMAXPROCS(cpus)
	parallelism, advice := max(min(cpus, memoryMB/groupMB), 1), ""
	if parallelism > 1 {
		advice = "; raise it, or lower --worker-cpus"
	}
	limit := int64(memoryMB) << 20
	debug.SetMemoryLimit(limit / 4 * 3)
	debug.SetGCPercent(25) // Most of the heap is pages without pointers, so a collection is cheap.
	ended, replies := make(chan error, 2), make(chan *Reply)
	go func() {
		for decoder := json.NewDecoder(in); ; {
			reply := &Reply{}
			if err := decoder.Decode(reply); err != nil {
				ended <- fmt.Errorf("the node is gone: %w", err)
				return
			}
			replies <- reply
		}
	}()
	go func() {
		encoder := json.NewEncoder(out)
		ended <- RunParallel(ctx, func(_ context.Context, c *Call) (*Reply, error) {
			if err := encoder.Encode(c); err != nil {
				return nil, err
			}
			return <-replies, nil
		}, parallelism)
	}()
	for check := time.Tick(50 * time.Millisecond); ; {
		select {
		case err := <-ended:
			return err
		case <-check:
			if usedMemory() > limit {
				return fmt.Errorf("%w than the %d MB of --worker-memory-mb%s", ErrOutOfMemory, memoryMB, advice)
			}
		}
	}
}

// memoryLimit returns the soft limit that Serve has set: three quarters of the worker's memory.
func memoryLimit() int64 { return debug.SetMemoryLimit(-1) }

// usedMemory returns the bytes that the Go runtime holds.
func usedMemory() int64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
}
