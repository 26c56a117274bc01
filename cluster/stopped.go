package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// stoppedFile has the reason why a node was stopped for good.
const stoppedFile = "STOPPED"

// stopForGood stops this node because its state must not be used, and keeps it from
// starting again with that state.
func (n *Node) stopForGood(reason error) {
	if err := writeStopped(n.opts.Dir, reason); err != nil {
		// It stops anyway. If it is started again, the fault is found again.
		n.logger.Error("writing "+stoppedFile+" failed", "error", err)
	}
	n.halt(fmt.Errorf("%w: %w; %s", ErrStopped, reason, repairHint))
}

func writeStopped(dir string, reason error) error {
	path := filepath.Join(dir, stoppedFile)
	if _, err := os.Stat(path); err == nil {
		return nil // the first reason counts
	}
	text := time.Now().UTC().Format(time.RFC3339) + " " + strings.ReplaceAll(reason.Error(), "\n", "; ") + "\n"
	return disk.Replace(path, text)
}

// checkStopped returns an error if the node of this folder was stopped for good.
func checkStopped(dir string) error {
	reason, err := os.ReadFile(filepath.Join(dir, stoppedFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cluster: data folder: %w", err)
	}
	return fmt.Errorf("%w, as %s says: %s; %s", ErrStopped, filepath.Join(dir, stoppedFile), strings.TrimSpace(string(reason)), repairHint)
}
