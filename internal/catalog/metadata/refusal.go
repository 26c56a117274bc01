package metadata

import (
	"context"
	"errors"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// Refusal turns an error of package iceberg into a refusal. Nil stays nil.
func Refusal(err error) error {
	switch {
	case errors.Is(err, formaterr.ErrRequirementFailed), errors.Is(err, formaterr.ErrStale):
		return &ledger.Error{Kind: ledger.KindCommitFailed, Message: err.Error()}
	case errors.Is(err, formaterr.ErrCorrupt):
		return ledger.Unreadable(err)
	case errors.Is(err, formaterr.ErrUnsupported):
		return &ledger.Error{Kind: ledger.KindUnsupported, Message: err.Error()}
	case err == nil, errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	default:
		return &ledger.Error{Kind: ledger.KindInvalid, Message: err.Error()}
	}
}

// StoreFailed is the refusal for an error of an object store. Nothing was proposed.
func StoreFailed(err error, what string) error {
	switch {
	case errors.Is(err, storepath.ErrInvalid), errors.Is(err, storage.ErrOutside):
		return ledger.RefuseBecause(ledger.KindForbiddenLocation, err, "%s: its location is not allowed", what)
	case errors.Is(err, storage.ErrTooLarge):
		return ledger.RefuseBecause(ledger.KindTooLarge, err, "%s: it is too large", what)
	}
	return ledger.RefuseBecause(ledger.KindUnavailable, err, "%s; nothing was changed, try again", what)
}
