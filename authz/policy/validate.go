package policy

import (
	"context"

	"github.com/floeberg/floeberg/authz/cedar"
	"github.com/floeberg/floeberg/internal/ledger"
)

// ValidationResult is the result of a validation.
type ValidationResult struct {
	// Policies is the number of policies; 0 if the text is invalid.
	Policies int
	// Problems has the first problems, More counts the others.
	Problems []Problem
	More     int
	// Refusal is the error that an attempt to store this text would return, including the suggested fixes. It is nil if the text is valid.
	Refusal  error
	Warnings Warnings
	Index    uint64
}

// maxProblems bounds ValidationResult.Problems.
const maxProblems = 100

// Problem is a problem of a text.
type Problem struct {
	// Policy is the name of the policy; "" if the problem concerns the whole text.
	Policy string
	// Line and Column are 0 if they are unknown.
	Line, Column int
	// Message names the problem and its solution.
	Message string
}

func problemOf(e *cedar.PolicyError) Problem {
	return Problem{Policy: e.Policy, Line: e.Line, Column: e.Column, Message: e.Message}
}

// Validate checks whether text is a valid policy set for the given scope. It stores nothing.
func (p *Policies) Validate(ctx context.Context, read ledger.Read, by Viewer, scope, text string) (*ValidationResult, error) {
	v, _, err := p.open(ctx, read, scope)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	out := &ValidationResult{Index: v.Index}
	set, err := p.accept(text, scope)
	if err == nil {
		out.Policies = set.Len()
		out.Warnings, err = p.warnings(ctx, v, by, set, text)
		return out, err
	}
	wrong, ok := cedar.IsInvalid(err)
	if !ok {
		return nil, err
	}
	l := p.newLookup(v, by, scope)
	for _, w := range wrong[:min(len(wrong), maxProblems)] {
		if w.Written.Kind != "" {
			if meant := l.nearest(w.Written); meant.Kind != "" {
				w.Message += "; did you mean " + cedar.ResourceEntity(meant) + "?"
			}
		}
		out.Problems = append(out.Problems, problemOf(w))
	}
	if l.err != nil {
		return nil, ledger.Unreadable(l.err)
	}
	out.More, out.Refusal = len(wrong)-len(out.Problems), refusal(wrong)
	return out, nil
}
