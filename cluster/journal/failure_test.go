package journal

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// The position after a failed write is behind the file's last batch, and the file is no older copy.
func TestCrashAfterAFailedWrite(t *testing.T) {
	t.Parallel()
	var j Journal
	path := filepath.Join(t.TempDir(), "journal")
	if err := j.Create(path); err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	readOnly, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer readOnly.Close()
	good := j.file
	for i, file := range []*os.File{good, readOnly, readOnly, good, readOnly, good} {
		_, moved, _ := j.Pending()
		j.Release(moved)
		if left, err := Read(path, moved); len(left) > 0 || err != nil {
			t.Fatalf("before write %d: %d batches, %v", i, len(left), err)
		}
		j.file = file
		if err := j.Append(uint64(i+1), [][]byte{{1}}); (err == nil) != (file == good) || errors.Is(err, ErrFull) {
			t.Fatalf("write %d: %v", i, err)
		}
		if left, err := Read(path, moved); (len(left) == 1) != (file == good) || err != nil {
			t.Fatalf("after write %d: %d batches, %v", i, len(left), err)
		}
	}
}
