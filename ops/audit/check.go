package audit

import (
	"path/filepath"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// CheckedSince reports whether each required sink has passed a check that began at or after the given time. If not, it requests a check,
// and does not wait for it. An idle log needs such a check to notice that its collector is down or its disk is full.
func (l *Log) CheckedSince(since time.Time) bool {
	all := true
	for _, w := range l.required {
		if !w.checkedSince(since) {
			all = false
		}
	}
	return all
}

func (w *writer) checkedSince(since time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.checked.Before(since) {
		return true
	}
	w.checkRequested = true
	w.signal()
	return false
}

// checkIfRequested tests the sink without writing a record.
func (w *writer) checkIfRequested() {
	w.mu.Lock()
	requested := w.checkRequested
	w.checkRequested = false
	w.mu.Unlock()
	if !requested {
		return
	}
	began := time.Now()
	if !w.sync() {
		return
	}
	if file, ok := w.sink.(*File); ok && !file.hasSpace() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checked = began
}

// hasSpace reports whether the file's disk has space for the longest record. A sync succeeds even on a full disk.
func (f *File) hasSpace() bool {
	free, err := disk.Free(filepath.Dir(f.opts.Path))
	return err == nil && free >= MaxLine
}
