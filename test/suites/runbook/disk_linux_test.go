//go:build faults

package runbook_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/await"
)

// TestRunbookFullDisk fills a node's volume with the old data that a reset leaves behind. The manual's repair must not lose any file.
func TestRunbookFullDisk(t *testing.T) {
	t.Parallel()
	m := prepare(t, 3)
	full, spare := m.Nodes[2], t.TempDir()
	check(t, syscall.Mount("tmpfs", full.Dir, "tmpfs", 0, fmt.Sprintf("size=48m,mode=0700,uid=%d,gid=%[1]d", nodeUser)))
	t.Cleanup(func() { check(t, syscall.Unmount(full.Dir, syscall.MNT_DETACH)) })
	m.words = []string{"/mnt/spare", spare}
	m.boot().twice(func() {
		old := filepath.Join(full.Dir, "before-reset-20260101T000000Z")
		m.createFolder(old)
		if err := os.WriteFile(filepath.Join(old, "raft.db"), make([]byte, 48<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("filling the disk: %v", err)
		}
		// Commit repeatedly, because the Raft log's existing files still have room for some entries.
		await.True(t, "the node to need space", func() bool {
			m.commit(m.Nodes[:2]...)
			return full.Ready(t.Context()) != nil
		})
		m.awaitWarning(m.Nodes[0], "no space left on device")
		m.awaitWarning(m.Nodes[0], "almost full")
		s := m.open(operations, "A disk is slow or full")
		s.wantUnfinished()
		s.asRoot(full)
		s.finish()
	})
	if kept, _ := filepath.Glob(spare + "/*/before-reset-*/raft.db"); len(kept) != 2 {
		t.Errorf("the other disk has %q, want the old data of both times", kept)
	}
}
