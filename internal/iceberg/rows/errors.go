package rows

import (
	"errors"
	"fmt"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

// ErrRefused is wrapped by each error that says why a table or a file can't be rewritten. A retry
// fails the same way.
var ErrRefused = errors.New("can't be rewritten")

// ErrUnsafe marks a refusal that applies to external engines too: the table must not be passed to an engine for the rewrite.
var ErrUnsafe = errors.New("clients could read other rows")

// FileError is an error of Rewrite or Inspect that concerns one data file or delete file.
type FileError struct {
	File *scan.File
	Err  error
}

func (e *FileError) Error() string {
	if e.File.Content == scan.Data {
		return fmt.Sprintf("data file %s: %v", e.File.Path, e.Err)
	}
	return fmt.Sprintf("delete file %s: %v", e.File.Path, e.Err)
}

func (e *FileError) Unwrap() error { return e.Err }

// refusal is an ErrRefused whose text is only the reason.
type refusal string

func (r refusal) Error() string { return string(r) }
func (refusal) Unwrap() error   { return ErrRefused }

func refuse(format string, args ...any) error { return refusal(fmt.Sprintf(format, args...)) }

func unsafely(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrUnsafe, refuse(format, args...))
}

func damaged(format string, args ...any) error {
	return refuse("the file is damaged: "+format, args...)
}

// recoverDecoder turns a panic into a refusal. The file may be damaged, or the decoder may have a bug.
func recoverDecoder(err *error) {
	if cause := recover(); cause != nil {
		*err = refuse("the decoder failed on the file: %v", cause)
	}
}
