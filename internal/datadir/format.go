package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// Format is the newest format of data directories that this binary knows. A format defines the names and the layout of the directory's
// contents. The state, snapshots and log entries have formats of their own.
//
// In format 2 the Raft log may have entries in a journal file.
const Format = 2

// The first line of the format file is formatMagic and the format's number. The second line is the version of the
// binary that last used the directory. An older binary quotes that version when it refuses the directory.
const (
	formatFile  = "format"
	formatMagic = "floeberg data "
	writtenBy   = "written by "
)

var (
	// ErrNewerFormat is returned if a newer binary has changed the data directory's format.
	ErrNewerFormat = errors.New("the data directory was written by a newer version")
	// ErrNoFormat is returned if the format file is damaged.
	ErrNoFormat = errors.New("the data directory does not say which format it has")
)

// checkFormat refuses a directory of an unknown format before anything in it is read. A directory without the format
// file has format 1.
func checkFormat(dir, version string) error {
	raw, err := os.ReadFile(filepath.Join(dir, formatFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("data-dir: %w", err)
	}
	return readFormat(dir, version, string(raw))
}

// updateFormat checks the directory's format, and then writes this binary's format and version to the format file.
func (d *Dir) updateFormat(version string) error {
	if err := checkFormat(d.path, version); err != nil {
		return err
	}
	path, text := d.Join(formatFile), fmt.Sprintf("%s%d\n%s%s\n", formatMagic, Format, writtenBy, version)
	if raw, _ := os.ReadFile(path); string(raw) == text {
		return nil
	}
	if err := disk.Replace(path, text); err != nil {
		return fmt.Errorf("data-dir: recording the directory's format: %w", err)
	}
	return nil
}

// readFormat returns an error if this binary does not know the format in text. A newer format may add lines below the
// first.
func readFormat(dir, version, text string) error {
	first, rest, _ := strings.Cut(text, "\n")
	number, ok := strings.CutPrefix(first, formatMagic)
	format, err := strconv.Atoi(number)
	if !ok || err != nil || format < 1 {
		return fmt.Errorf("data-dir: %w: the first line of %s in %s should be %q; write that line if this is a data directory of floeberg, "+
			"else choose another directory with --data-dir", ErrNoFormat, formatFile, dir, formatMagic+strconv.Itoa(Format))
	}
	if format <= Format {
		return nil
	}
	by, _, _ := strings.Cut(rest, "\n")
	by, ok = strings.CutPrefix(by, writtenBy)
	if !ok {
		by = "unknown"
	}
	return fmt.Errorf("data-dir: %w: %s has format %d, written by version %s; this is version %s, which knows formats up to %d: "+
		"run that version or a newer one", ErrNewerFormat, dir, format, by, version, Format)
}
