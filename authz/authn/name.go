package authn

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxNameBytes is the longest name of a principal, group or tenant.
const MaxNameBytes = 255

// ErrNoName is returned for an empty name.
var ErrNoName = errors.New("it is missing")

// CheckName returns an error if a name from another system is unusable. A name is unusable if it could be mistaken for another
// name, or can't be safely joined with other names and displayed.
func CheckName(name string) error {
	switch {
	case name == "":
		return ErrNoName
	case len(name) > MaxNameBytes:
		return fmt.Errorf("%d bytes; the limit is %d", len(name), MaxNameBytes)
	case !utf8.ValidString(name):
		return errors.New("invalid UTF-8")
	case strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		// Control characters, and characters that have no width or reverse the text.
		return errors.New("it has invisible characters")
	}
	return nil
}
