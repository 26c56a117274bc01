package cedar

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/floeberg/floeberg/authz"
)

// ErrInvalid is returned when a text is not a valid set of policies. The error is a
// *PolicyError or PolicyErrors.
var ErrInvalid = errors.New("cedar: invalid policies")

// PolicyError is an error in a policy.
type PolicyError struct {
	// Policy is the policy's name, or "" if the error concerns the whole text.
	Policy string
	// Line and Column are the place of the error, or the start of the policy if the exact place is unknown. They count from 1; 0
	// means unknown.
	Line, Column int
	// Message describes the error and how to fix it.
	Message string
	// Written has the names from an invalid id of a namespace, table or view, so that the caller can search for the object that
	// the author meant. Written.Kind is "" for other errors.
	Written authz.Resource
	// wrong is the part of the policy that causes the error, or "".
	wrong string
}

// locate points the error at the faulty part of the policy.
func (e *PolicyError) locate(policy string) {
	before, _, found := strings.Cut(policy, e.wrong)
	if e.wrong == "" || !found {
		return // it may be written in another way, such as with spaces
	}
	e.advance(before)
}

// advance moves the error's line and column forward, past the given text.
func (e *PolicyError) advance(before string) {
	if lines := strings.Count(before, "\n"); lines > 0 {
		e.Line, e.Column = e.Line+lines, 1
	}
	e.Column += utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])
}

// Error implements error.
func (e *PolicyError) Error() string {
	place := fmt.Sprintf("line %d", e.Line)
	if e.Column > 0 {
		place += fmt.Sprintf(", column %d", e.Column)
	}
	switch {
	case e.Line == 0:
		return e.Message
	case e.Policy == "":
		return place + ": " + e.Message
	}
	return fmt.Sprintf("policy %q, %s: %s", e.Policy, place, e.Message)
}

// Is makes the error match ErrInvalid.
func (e *PolicyError) Is(target error) bool { return target == ErrInvalid }

// PolicyErrors is all errors of a text in their order; it is never empty.
type PolicyErrors []*PolicyError

// maxListed is the number of errors that a message lists.
const maxListed = 5

// Error lists the first errors.
func (e PolicyErrors) Error() string {
	var b strings.Builder
	for i, one := range e {
		if i == maxListed {
			fmt.Fprintf(&b, "; and %d more", len(e)-maxListed)
			break
		}
		if i > 0 {
			b.WriteString("; ")
		}
		b.WriteString(one.Error())
	}
	return b.String()
}

// Is makes the error match ErrInvalid.
func (e PolicyErrors) Is(target error) bool { return target == ErrInvalid }
