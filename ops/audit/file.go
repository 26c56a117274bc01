package audit

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/floeberg/floeberg/internal/base/disk"
)

// FileOptions configure a File.
type FileOptions struct {
	// Path is the current file. Rotated files stay in the same directory, and each has the number of its first record in its name.
	Path string
	// MaxBytes and MaxAge are the limits at which a new file is started; 0 means no limit.
	MaxBytes int64
	MaxAge   time.Duration
	// Keep is the maximum number of files, including the current one: 2 or more; 0 keeps all.
	Keep int
	// Now returns the current time. Required.
	Now func() time.Time
	// Logger gets a warning if the current file was deleted. Optional.
	Logger *slog.Logger
}

// File is a sink that writes records to files with mode 0600.
type File struct {
	opts FileOptions

	file    *os.File
	size    int64     // bytes of complete lines in the current file
	begun   time.Time // the time of the file's first line
	next    uint64    // the number of the next line
	start   uint64    // the number of the file's first line; 0 if it has none
	oldest  uint64    // the number of the oldest line that the next rotation keeps
	full    bool      // there are as many files as Keep allows
	lastSeq uint64
	lastSum Hash
	beganAt time.Time // when the hash chain was started in an empty data directory; zero if unknown
	// torn is the size of an unfinished line that was removed after a crash.
	torn int64
}

// OpenFile opens the file, or creates it if it does not exist. It removes an unfinished line that a crash left at the
// end.
func OpenFile(opts FileOptions) (*File, error) {
	if opts.Now == nil || opts.Path == "" || opts.Keep == 1 {
		return nil, errors.New("audit: Path and Now are required, and Keep must not be 1")
	}
	if info, err := os.Stat(opts.Path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", opts.Path)
	}
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	f := &File{opts: opts}
	if err := f.open(); err != nil {
		return nil, err
	}
	if err := f.recover(); err != nil {
		return nil, errors.Join(err, f.file.Close())
	}
	return f, nil
}

// open opens the current file. It creates the file and its directory if they don't exist.
func (f *File) open() error {
	if err := os.MkdirAll(filepath.Dir(f.opts.Path), 0o700); err != nil {
		return err
	}
	file, err := os.OpenFile(f.opts.Path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil && info.Mode().Perm()&0o077 != 0 {
		err = file.Chmod(0o600)
	}
	if err != nil {
		return errors.Join(err, file.Close())
	}
	f.file, f.size, f.begun, f.start = file, info.Size(), info.ModTime(), 0
	return nil
}

// ensureOpen opens the current file if none is open, or if the open file was deleted.
func (f *File) ensureOpen() error {
	if err := f.closeIfDeleted(); err != nil {
		return err
	}
	if f.file != nil {
		return nil
	}
	return f.open()
}

// closeIfDeleted closes the open file if it has no link left. Writes to such a file succeed, but nobody can read them. A moved file still has
// a link.
func (f *File) closeIfDeleted() error {
	if f.file == nil {
		return nil
	}
	info, err := f.file.Stat()
	if err != nil {
		return errors.Join(err, f.Close()) // the next attempt opens the path again
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || stat.Nlink > 0 {
		return nil
	}
	f.opts.Logger.Warn("the audit file was deleted, and its records are lost; starting a new file", "file", f.opts.Path)
	_ = f.file.Close() // the file's content is lost anyway
	f.file = nil
	return nil
}

// Name implements Sink.
func (f *File) Name() string { return fileSink }

const fileSink = "file"

// Path returns the path of the current file.
func (f *File) Path() string { return f.opts.Path }

// Torn returns the size of the unfinished line that OpenFile removed.
func (f *File) Torn() int64 { return f.torn }

// Write implements Sink.
func (f *File) Write(lines []byte) error {
	if err := f.ensureOpen(); err != nil {
		return err
	}
	if f.rotationDue(int64(len(lines))) {
		if err := f.rotate(); err != nil {
			return err
		}
	}
	n, err := f.file.Write(lines)
	if err != nil {
		if n > 0 {
			// Undo the partial write, which would leave a torn line in the middle of the file.
			err = errors.Join(err, f.file.Truncate(f.size))
		}
		return err
	}
	if f.start == 0 {
		f.begun = f.opts.Now()
	}
	f.advance(lines)
	return nil
}

// advance updates the file's size, line numbers and last hash after the given lines were written.
func (f *File) advance(lines []byte) {
	f.size += int64(len(lines))
	if f.start == 0 {
		f.start = f.next
	}
	if f.oldest == 0 {
		f.oldest = f.next
	}
	if f.next == 1 {
		first, _, _ := bytes.Cut(lines, []byte{'\n'})
		f.setBegan(ParseLine(first))
	}
	f.next += uint64(bytes.Count(lines, []byte{'\n'}))
	last := bytes.TrimSuffix(lines, []byte{'\n'})
	f.lastSeq, f.lastSum = f.next-1, hashLine(last[bytes.LastIndexByte(last, '\n')+1:])
}

// rotationDue reports whether the next lines belong in a new file.
func (f *File) rotationDue(more int64) bool {
	if f.start == 0 {
		return false
	}
	return f.opts.MaxBytes > 0 && f.size+more > f.opts.MaxBytes ||
		f.opts.MaxAge > 0 && f.opts.Now().Sub(f.begun) >= f.opts.MaxAge
}

// Sync implements Sink.
func (f *File) Sync() error {
	if err := f.ensureOpen(); err != nil {
		return err
	}
	return disk.Sync(f.file)
}

// Reopen implements Sink. It starts a new file if another process has moved the current file away.
func (f *File) Reopen() error {
	if err := f.closeIfDeleted(); err != nil {
		return err
	}
	err := f.Close()
	return errors.Join(err, f.open())
}

// Close implements Sink.
func (f *File) Close() error {
	if f.file == nil {
		return nil
	}
	err := errors.Join(disk.Sync(f.file), f.file.Close())
	f.file = nil
	return err
}

// began implements history.
func (f *File) began() time.Time { return f.beganAt }

// setBegan sets beganAt if the oldest line, given in the parameter first, started the hash chain in an empty data directory.
func (f *File) setBegan(first *Line, err error) {
	if err == nil && first != nil && first.beganInNewFolder() {
		f.beganAt = first.Time
	}
}

// last implements history.
func (f *File) last() (uint64, Hash) { return f.lastSeq, f.lastSum }
