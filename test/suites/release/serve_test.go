//go:build engines || release

package release

import (
	"context"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// serve starts a node with cmd, waits until the node is ready, and then stops the node.
func serve(t *testing.T, cmd *exec.Cmd, ready func() error) {
	t.Helper()
	var log strings.Builder
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	missing := await.Check(ctx, "the node to be ready", func(context.Context) error { return ready() })
	// Find the node's own process. Buildah starts the node through intermediate processes, which would kill the node if they got the signal.
	pid, err := strconv.Atoi(run(t, "", "pgrep", "--pgroup", strconv.Itoa(cmd.Process.Pid), "--exact", "floeberg"))
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	if err := cmd.Wait(); err != nil || missing != nil {
		t.Fatalf("%v, %v\n%s", missing, err, log.String())
	}
}
