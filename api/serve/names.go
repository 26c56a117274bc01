package serve

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxNameBytes is the limit for file names in common file systems.
const maxNameBytes = 255

// NewName checks the name of a new resource. It rejects names that look like another
// name, have a meaning in paths, or are patterns in policies. Existing resources can be
// read whatever their name. Slashes, dots, inner spaces, percent signs and any script
// are allowed: released clients send them.
func NewName(what, name string) error {
	switch {
	case name == "":
		return BadRequest("Invalid %s: it is empty", what)
	case len(name) > maxNameBytes:
		return BadRequest("Invalid %s: %d bytes, at most %d are possible", what, len(name), maxNameBytes)
	case !utf8.ValidString(name):
		return BadRequest("Invalid %s %q: it is not valid UTF-8", what, name)
	case name == "." || name == "..":
		return BadRequest("Invalid %s %q: it refers to a directory", what, name)
	case strings.TrimSpace(name) != name:
		return BadRequest("Invalid %s %q: it begins or ends with a space", what, name)
	}
	for _, r := range name {
		switch {
		case unicode.IsControl(r), unicode.In(r, unicode.Cf, unicode.Zl, unicode.Zp), r == utf8.RuneError:
			return BadRequest("Invalid %s %q: it has a character that can't be seen (%U)", what, name, r)
		case strings.ContainsRune(`*?"<>|#\:`, r):
			return BadRequest("Invalid %s %q: the characters * ? \" < > | # \\ : are not allowed", what, name)
		}
	}
	return nil
}
