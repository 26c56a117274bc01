package audit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// rotate renames the current file and starts a new one.
func (f *File) rotate() error {
	if err := f.Close(); err != nil {
		return err
	}
	if err := os.Rename(f.opts.Path, f.olderName(f.start)); err != nil {
		return errors.Join(err, f.open())
	}
	if err := f.open(); err != nil {
		return err
	}
	return errors.Join(f.deleteOldest(), f.findOldest(), disk.SyncParent(f.opts.Path))
}

// olderForm is the format of the rotation time in a file's name. Names with it sort by time.
const olderForm = "20060102T150405.000Z"

// olderName returns the name for a rotated file whose first line has the given number.
func (f *File) olderName(first uint64) string {
	ext := filepath.Ext(f.opts.Path)
	return fmt.Sprintf("%s-%s-%d%s", strings.TrimSuffix(f.opts.Path, ext), f.opts.Now().UTC().Format(olderForm), first, ext)
}

// deleteOldest deletes the oldest files beyond the permitted number.
func (f *File) deleteOldest() error {
	if f.opts.Keep <= 0 {
		return nil
	}
	older, err := f.older()
	if err != nil {
		return err
	}
	for len(older) > 0 && len(older)+1 > f.opts.Keep {
		if err := os.Remove(older[0]); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		older = older[1:]
	}
	return nil
}

// older returns the rotated files, the oldest first.
func (f *File) older() ([]string, error) { return olderFiles(f.opts.Path) }

// Files returns all files of a log, the oldest first. path is the current one.
func Files(path string) ([]string, error) {
	files, err := olderFiles(path)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(path); err == nil {
		files = append(files, path)
	} else if !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	return files, nil
}

func olderFiles(path string) ([]string, error) {
	ext := filepath.Ext(path)
	prefix := strings.TrimSuffix(filepath.Base(path), ext) + "-"
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	var files []string
	for _, e := range entries {
		if middle, ok := strings.CutPrefix(e.Name(), prefix); ok && e.Type().IsRegular() && isOlder(middle, ext) {
			files = append(files, filepath.Join(filepath.Dir(path), e.Name()))
		}
	}
	slices.Sort(files)
	return files, nil
}

// isOlder reports whether a file name has the form that olderName produces. The parameter rest is the name without the log's
// prefix. This check protects unrelated files in the directory from deletion.
func isOlder(rest, ext string) bool {
	rest, ok := strings.CutSuffix(rest, ext)
	at, first, found := strings.Cut(rest, "-")
	if !ok || !found {
		return false
	}
	_, err := time.Parse(olderForm, at)
	_, numErr := strconv.ParseUint(first, 10, 64)
	return err == nil && numErr == nil
}
