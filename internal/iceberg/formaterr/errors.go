// Package formaterr defines the classes of the errors that package iceberg and the packages below it return.
package formaterr

import (
	"errors"
	"fmt"
)

// Every error from package iceberg and its subpackages matches exactly one of these classes with errors.Is. The only exception is a
// context's error. The text of an error is safe to send to the client.
var (
	// ErrInvalid is returned if a document or a request violates the format. A retry
	// fails again.
	ErrInvalid = errors.New("invalid")
	// ErrRequirementFailed is returned if a requirement of a commit does not hold for the
	// current version.
	ErrRequirementFailed = errors.New("requirement failed")
	// ErrStale is returned if an update was based on an older version of the table and no
	// requirement covers this. The client should refresh and retry.
	ErrStale = errors.New("stale")
	// ErrUnsupported is returned if this package does not implement a valid feature of
	// the format, such as format version 4.
	ErrUnsupported = errors.New("unsupported")
	// ErrCorrupt is returned if stored data is damaged. The client can neither cause nor
	// fix this.
	ErrCorrupt = errors.New("corrupt")
)

// fault is an error with a text for the client and a class for the calling code. The text does not name the class, because clients expect the
// same error texts as from other catalogs.
type fault struct {
	class error
	text  string
}

func (f *fault) Error() string { return f.text }
func (f *fault) Unwrap() error { return f.class }

// Errorf returns an error of one of the classes above.
func Errorf(class error, format string, args ...any) error {
	return &fault{class, fmt.Sprintf(format, args...)}
}

// Invalidf returns an ErrInvalid.
func Invalidf(format string, args ...any) error { return Errorf(ErrInvalid, format, args...) }

// Stalef returns an ErrStale.
func Stalef(format string, args ...any) error {
	return &fault{ErrStale, fmt.Sprintf(format, args...)}
}

// Unsupportedf returns an ErrUnsupported.
func Unsupportedf(format string, args ...any) error {
	return &fault{ErrUnsupported, fmt.Sprintf(format, args...)}
}

// Corrupt changes the class of an error in stored data to ErrCorrupt. It leaves ErrUnsupported unchanged, because a
// newer version may have written the data.
func Corrupt(err error) error {
	if errors.Is(err, ErrCorrupt) || errors.Is(err, ErrUnsupported) {
		return err
	}
	return &fault{ErrCorrupt, "Stored metadata is damaged: " + err.Error()}
}

// Unmetf returns an ErrRequirementFailed.
func Unmetf(format string, args ...any) error {
	return &fault{ErrRequirementFailed, "Requirement failed: " + fmt.Sprintf(format, args...)}
}
