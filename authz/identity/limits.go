package identity

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/internal/ledger"
)

const (
	// maxKeys limits the number of API keys, and so the cost of reading all of them.
	maxKeys = 100_000
	// maxGroups limits the number of groups of a key, and so the cost of an authorization.
	maxGroups = 32
	// maxText bounds names, in characters.
	maxText     = 128
	maxLifetime = 100 * 365 * 24 * time.Hour
	minLifetime = time.Second
	// maxOverlap bounds how long a rotated key stays valid.
	maxOverlap = 90 * 24 * time.Hour
)

// DefaultOverlap is how long the old key stays valid after a rotation, by default. This leaves time to give the new key to the clients.
const DefaultOverlap = 24 * time.Hour

func invalid(format string, args ...any) error {
	return ledger.Refuse(ledger.KindInvalid, "Invalid key: "+format, args...)
}

// checkName returns an error unless name fits maxText and can be displayed unchanged on a single line.
func checkName(name string) error {
	switch {
	case name == "" || utf8.RuneCountInString(name) > maxText:
		return invalid("name must have 1 to %d characters, not %d", maxText, utf8.RuneCountInString(name))
	case strings.TrimSpace(name) != name:
		return invalid("name must not begin or end with a space")
	case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		return invalid("name must have visible characters and spaces only")
	}
	return nil
}

// checkWord validates the name of a group or a tenant. It allows only ASCII, because policies give permissions by these names,
// so two different names must never look alike.
func checkWord(field, text string) error {
	if text == "" || len(text) > maxText {
		return invalid("%s must have 1 to %d characters, not %d", field, maxText, len(text))
	}
	for i, r := range text {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', strings.ContainsRune("._:@/+=~#-", r):
		case r == ' ' && i > 0 && i < len(text)-1:
		default:
			return invalid("%s %q must have ASCII letters, digits, spaces between them, and . _ : @ / + = ~ # - only", field, text)
		}
	}
	return nil
}

func checkLifetime(d time.Duration) error {
	if d != 0 && (d < minLifetime || d > maxLifetime) {
		return invalid("the lifetime must be %s to %d years", minLifetime, int(maxLifetime/(365*24*time.Hour)))
	}
	return nil
}

// SimilarGroup returns the built-in group that differs from a name by one typing error, or
// "".
func SimilarGroup(group string) string {
	for _, name := range authz.BuiltInGroups {
		if oneError(strings.ToLower(group), name) {
			return name
		}
	}
	return ""
}

// oneError reports whether two words are equal or differ by one character that is missing,
// added, replaced, or swapped with the next one.
func oneError(a, b string) bool {
	if len(a) < len(b) {
		a, b = b, a
	}
	same := 0
	for same < len(b) && a[same] == b[same] {
		same++
	}
	if same == len(a) {
		return true
	}
	restA, restB := a[same+1:], b[min(same, len(b)):]
	switch len(a) - len(b) {
	case 1:
		return restA == restB
	case 0:
		swapped := len(restA) > 0 && a[same] == b[same+1] && a[same+1] == b[same] && restA[1:] == restB[2:]
		return restA == restB[1:] || swapped
	}
	return false
}
