package worker

import (
	"cmp"
	"context"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/reach"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// keepsAddedFromEngine reports whether a file without field ids forbids a hand-over. An unfinished erasure overrides that.
func (w *worker) keepsAddedFromEngine() bool {
	erases := w.Rewrite && !w.rewritten
	return !w.MergeAdded && !erases
}

// clearForEngine reports whether an external engine can safely compact the table. If so, it notifies the node. If this worker later runs out
// of memory, the node can then pass the table to the engine.
func (w *worker) clearForEngine(ctx context.Context, t *iceberg.Table) (bool, error) {
	if err := w.requireOwnIntactFiles(ctx, t); err != nil {
		return false, err
	}
	if err := rewrite.CheckForEngine(ctx, w.inputs(), t, w.keepsAddedFromEngine()); isSkipError(err) {
		return false, nil // The worker can still compact some files.
	} else if err != nil {
		return false, err
	}
	_, err := w.call(ctx, &Call{Op: OpStep, Step: planningStep, FitForEngine: true})
	return true, err
}

// offerToEngine is called after the worker has refused a compaction. It checks whether an external engine can safely compact the current
// table. If so, it returns the refusal unchanged, which makes the node pass the table to the engine.
func (w *worker) offerToEngine(ctx context.Context, refusal error) error {
	t, err := w.load(ctx, OpLoad)
	if err == nil {
		err = w.requireOwnIntactFiles(ctx, t.meta)
	}
	if err == nil {
		err = rewrite.CheckForEngine(ctx, w.inputs(), t.meta, w.keepsAddedFromEngine())
	}
	if isSkipError(err) {
		return skipErrorf(codeOf(err), "%v; no engine gets the table: %v", refusal, err)
	}
	return cmp.Or(err, refusal)
}

// requireOwnIntactFiles returns a skipError if a manifest of main is damaged, or refers to a file outside of the table's directories. An
// engine would make the damage permanent, and could use the engine's own permissions to copy another table's rows.
func (w *worker) requireOwnIntactFiles(ctx context.Context, t *iceberg.Table) error {
	id, _ := t.CurrentSnapshotID()
	head, ok := t.Snapshot(id)
	if !ok {
		return nil
	}
	var outside error
	err := w.newWalk(nil).run(ctx, reach.WithCounts(t, []iceberg.Snapshot{head}), func(f reach.File) {
		if outside == nil {
			_, outside = confine(w.store.readable, f.Location)
		}
	})
	return cmp.Or(err, outside)
}
