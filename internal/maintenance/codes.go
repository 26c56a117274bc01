package maintenance

import (
	"errors"
	"strings"

	"github.com/floeberg/floeberg/internal/deletion"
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

// partResult is a state.JobResult or a state.UnfinishedPart.
type partResult interface {
	GetCode() string
	GetOutcome() string
	GetMessage() string
}

// codeOf returns the code of a result. Release 0.5 neither sends nor stores codes, so codeOf derives a missing code from the message. No other
// function may classify messages.
func codeOf(r partResult) string {
	has := func(text string) bool { return strings.Contains(r.GetMessage(), text) }
	if r.GetCode() != "" {
		return r.GetCode()
	}
	for _, g := range worker.AllGuards() {
		if has("--ignore " + string(g)) {
			return string(g)
		}
	}
	switch {
	case has("floeberg table maintain --adopt"):
		return string(deletion.NotAdopted)
	case r.GetOutcome() == worker.Done && has("backups"):
		return worker.CodeBackups
	case has(":/"):
		return worker.CodeFile
	case has("floeberg.maintenance.ignore-summary-keys"):
		return worker.CodeSummaryKeys
	}
	return worker.CodeOther
}
