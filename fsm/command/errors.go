package command

import "errors"

var (
	// ErrUnknownCommand is returned if an entry has a version, a kind or a field that this binary does not know.
	// Applying the rest of the entry would make the nodes diverge.
	ErrUnknownCommand = errors.New("command: entry of an unknown kind or version")
	// ErrMalformed is returned if the data is not an entry of any version.
	ErrMalformed = errors.New("command: malformed entry")
	// ErrInvalid is returned by Encode if an entry breaks a rule.
	ErrInvalid = errors.New("command: invalid entry")
	// ErrTooLarge is returned by Encode if an entry exceeds a size limit.
	ErrTooLarge = errors.New("command: entry too large")
)
