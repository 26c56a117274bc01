package disk

import (
	"context"
	"fmt"
	"os"
	"path"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// hangs reports whether requests for the file must hang. The empty path stands for the disk itself.
func (f Faults) hangs(file string) bool {
	if !f.Hangs || f.Only == "" {
		return f.Hangs
	}
	for ; file != "" && file != "."; file = path.Dir(file) {
		if matches, _ := path.Match(f.Only, file); matches { // a wrong pattern matches nothing
			return true
		}
	}
	return false
}

// hang blocks while the Hangs fault applies to the file. If the calling process is killed meanwhile, hang returns an error. A cancelled ctx
// alone does not indicate a kill: any signal cancels ctx, and Go processes often send signals to themselves.
func (s *state) hang(ctx context.Context, file string) syscall.Errno {
	for first := true; ; first = false {
		s.mu.Lock()
		hangs := s.faults.hangs(file)
		if hangs && first {
			s.met++
		}
		s.mu.Unlock()
		if !hangs {
			return 0
		}
		if caller, ok := fuse.FromContext(ctx); ok && ctx.Err() != nil && killed(caller.Pid) {
			return syscall.EIO
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// killed reports whether SIGKILL is pending for the thread. SIGKILL is also pending if another thread has made the process exit.
func killed(thread uint32) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", thread))
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(status)) {
		if mask, ok := strings.CutPrefix(line, "SigPnd:"); ok {
			pending, err := strconv.ParseUint(strings.TrimSpace(mask), 16, 64)
			return err == nil && pending&(1<<(syscall.SIGKILL-1)) != 0
		}
	}
	return false
}
