package maintenance

import (
	"errors"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// codedRefusal is a refusal that carries a result code. The code is reported in the result of the refused maintenance part.
type codedRefusal struct {
	error
	code string
}

func (r codedRefusal) Unwrap() error { return r.error }

// skipAs returns an error that skips a maintenance part, and that carries a result code.
func skipAs[C ~string](code C, reason string) error {
	return codedRefusal{skip("%s", reason), string(code)}
}

// refusalCode returns the result code for a maintenance part that has ended with err.
func refusalCode(err error) string {
	if r, ok := errors.AsType[codedRefusal](err); ok {
		return r.code
	}
	return worker.CodeOther
}
