package authz

import (
	"errors"
	"fmt"
)

// ErrDenied is returned when a principal lacks the permission to perform an action.
var ErrDenied = errors.New("authz: denied")

// Denial is an ErrDenied that names the missing permission. Clients receive its text, so it must name only a resource that the
// principal may see, or that appears in the principal's request.
type Denial struct {
	Action   Action
	Resource Resource
	// Access is the access to the table's files that was denied, or "".
	Access Access
}

// Error implements error.
func (d *Denial) Error() string { return "Forbidden: missing " + d.Permission() }

// Permission describes the missing permission, as a part of a sentence.
func (d *Denial) Permission() string {
	text := fmt.Sprintf("the permission %s on %s", d.Action, d.Resource)
	if d.Access != "" {
		text += fmt.Sprintf(", with context.access %q for its files", d.Access)
	}
	return text
}

// Unwrap makes the error match ErrDenied.
func (d *Denial) Unwrap() error { return ErrDenied }

// FilesDenied returns the Denial for a principal that lacks the given access to a table's files.
func FilesDenied(table Resource, access Access) *Denial {
	if access == AccessWrite {
		return &Denial{ActionCommitTable, table, access}
	}
	return &Denial{ActionLoadTable, table, access}
}
