package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// StoppedFile is the name of the file that records why a node was stopped permanently.
const StoppedFile = "STOPPED"

// MarkStopped records in dir why the node with this directory must not start again.
func MarkStopped(dir string, reason error) error {
	path := filepath.Join(dir, StoppedFile)
	if _, err := os.Stat(path); err == nil {
		return nil // don't overwrite the first reason
	}
	text := time.Now().UTC().Format(time.RFC3339) + " " + strings.ReplaceAll(reason.Error(), "\n", "; ") + "\n"
	return disk.Replace(path, text)
}

// CheckStopped returns an error if the node with this directory was stopped permanently.
func CheckStopped(dir string) error {
	reason, err := os.ReadFile(filepath.Join(dir, StoppedFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cluster: data directory: %w", err)
	}
	stored := storedReason(strings.TrimSpace(string(reason)))
	return fmt.Errorf("%w, as %s says: %w; %s", ErrStopped, filepath.Join(dir, StoppedFile), stored, StoppedHint(stored))
}

// storedReason is the content of StoppedFile.
type storedReason string

func (r storedReason) Error() string { return string(r) }

// Is reports whether target is ErrLostChanges and the stored reason contains that error's text. StoppedFile stores no error code, so the text
// of ErrLostChanges is part of the on-disk format.
func (r storedReason) Is(target error) bool {
	return target == ErrLostChanges && strings.Contains(string(r), ErrLostChanges.Error())
}

// StoppedHint returns repair advice for the error that stopped a node permanently.
func StoppedHint(reason error) string {
	if errors.Is(reason, ErrLostChanges) {
		return "its data directory may have the only copy of them: keep it, and " + LostChangesPage
	}
	return RepairHint
}
