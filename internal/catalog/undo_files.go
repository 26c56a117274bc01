package catalog

import (
	"context"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
)

// checkFiles sets Problem on each step whose table can't be restored because of its files.
func (f *finder) checkFiles(ctx context.Context, steps []*UndoStep) error {
	return parallel.Each(ctx, f.history.calls, steps, func(ctx context.Context, _ int, s *UndoStep) (err error) {
		if s.Kind == TableObject && s.Undrops() {
			err = f.checkUndropped(ctx, s)
		}
		if err == nil && s.returned != nil {
			err = f.checkReturned(ctx, s)
		}
		if isProblem(err) {
			s.Problem, err = ledger.MessageOf(err), nil
		}
		return err
	})
}

func (f *finder) checkUndropped(ctx context.Context, s *UndoStep) error {
	t, err := f.history.cache.Table(f.v, s.today.record.GetId(), s.today.revision)
	if err != nil {
		return err
	}
	wanted, err := metadata.ReadOutline(f.then, s.then.record.GetId(), nil)
	if err != nil {
		return err
	}
	return f.history.files.CheckComplete(ctx, f.v, f.wh.Name, s.today.asTable().record, t, wanted)
}

// checkReturned checks that all files of the restored snapshots exist. The catalog has not deleted them, but an
// engine's own snapshot expiry or orphan removal may have.
func (f *finder) checkReturned(ctx context.Context, s *UndoStep) error {
	own, err := f.history.trial(f.v, f.wh).folders.Own(s.today.asTable().record)
	if err != nil {
		return err
	}
	store, err := f.history.files.Store(ctx, f.wh.Name)
	if err != nil {
		return err
	}
	if s.lacking, err = f.MissingFiles(ctx, store, own.Locations(), s.returned); err != nil {
		return metadata.StoreFailed(err, "The object store failed to report whether the files of expired snapshots exist")
	}
	if len(s.lacking) == 0 {
		return nil
	}
	if err := f.compare(s); err != nil || s.Differs() {
		return err
	}
	s.Skipped = onlyKept
	return nil
}
