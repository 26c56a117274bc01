package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/internal/maintenance/engine"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// handOver asks the warehouse's external engine to compact a table that the worker could not compact, and updates the worker's result.
// If the engine can't compact the table either, the worker's outcome stays.
func (r *run) handOver(ctx context.Context, result *state.JobResult) error {
	e, err := engine.Parse(r.order.Engine)
	if err != nil {
		return err
	}
	e.Secret = r.EngineSecret
	reason := result.Message
	var table engine.Table
	err = r.read(ctx, func(m *maintained) error {
		t, err := m.metadata()
		if err != nil {
			return err
		}
		table, err = r.engineTable(t)
		return err
	})
	if err != nil {
		return err
	}
	if err := e.Check(table); err != nil {
		result.Message += "; " + err.Error()
		return nil //nolint:nilerr // the result has the reason
	}
	if refused, err := refusalOf(r.read(ctx, r.requireNothingToPublish)); err != nil || refused != "" {
		result.Message += "; " + refused
		return err
	}
	if r.order.DryRun {
		result.Outcome, result.Code, result.Message = worker.Done, worker.CodeOther, fmt.Sprintf("would hand the table to %s: %s", e.Name(), reason)
		return nil
	}
	if err := r.announce(ctx); err != nil {
		return err
	}
	r.attempt.Progress(func(p *state.TaskProgress) { p.Step = "compact: waiting for " + e.Name() })
	var failure error
	refused, err := refusalOf(r.countReplaced(ctx, result, func(t engine.Table) { failure = e.Compact(ctx, t) }))
	switch {
	case err != nil:
		return err
	case refused != "":
		result.Outcome, result.Code, result.Message = worker.Skipped, worker.CodeOther, refused
	case errors.Is(failure, engine.ErrUnsupported):
		result.Message += "; " + failure.Error()
	case failure != nil:
		result.Outcome, result.Code, result.Message = worker.Failed, worker.CodeFile, failure.Error()
	default:
		result.Outcome, result.Code, result.Message = worker.Done, worker.CodeOther, fmt.Sprintf("handed the table to %s: %s", e.Name(), reason)
	}
	return nil
}

// engineTable describes the version t of the run's table for an engine.
func (r *run) engineTable(t *iceberg.Table) (engine.Table, error) {
	table := engine.Table{Namespace: r.name.Namespace, Name: r.name.Name, Sorted: t.HasSortOrder()}
	columns, err := t.Schema(nil).TopFields()
	if err != nil {
		return table, err
	}
	at := slices.IndexFunc(columns, hasNestedVariant)
	if at >= 0 {
		table.NestedVariant = columns[at].Name
	}
	return table, nil
}

// hasNestedVariant reports whether a field is a struct, a list or a map with a variant at any depth.
func hasNestedVariant(f types.Field) bool {
	return slices.ContainsFunc(f.Type.Fields, func(child types.Field) bool {
		return child.Type.Kind == types.KindVariant || hasNestedVariant(child)
	})
}

// countReplaced calls the function compact with the table's current name. It then counts the files that the compaction has replaced and
// written, and adds the counts to the parameter result.
func (r *run) countReplaced(ctx context.Context, result *state.JobResult, compact func(engine.Table)) error {
	var before, after *iceberg.Table
	err := r.read(ctx, func(m *maintained) (err error) { before, err = r.admit(m, true); return err })
	if err != nil {
		return err
	}
	table, err := r.engineTable(before)
	if err != nil {
		return err
	}
	compact(table)
	err = r.read(ctx, func(m *maintained) (err error) {
		after, err = m.metadata()
		return err
	})
	if err != nil {
		return err
	}
	earlier := map[int64]bool{}
	for s, err := range before.AllSnapshots() {
		if err != nil {
			return metadata.Refusal(err)
		}
		earlier[s.ID] = true
	}
	for s, err := range after.AllSnapshots() {
		if err != nil {
			return metadata.Refusal(err)
		}
		if earlier[s.ID] || s.Operation != "replace" {
			continue
		}
		summary := after.SnapshotSummary(s.ID)
		for name, sum := range map[string]*int64{
			"deleted-data-files": &result.FilesBefore, "removed-files-size": &result.BytesBefore, "added-data-files": &result.FilesAfter, "added-files-size": &result.BytesAfter,
		} {
			n, _ := strconv.ParseInt(summary[name], 10, 64) // a summary leaves out zeros
			*sum += n
		}
	}
	return nil
}
