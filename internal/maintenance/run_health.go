package maintenance

import (
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/deletion"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const (
	// stuckAfterRuns is how many runs in a row must leave a part unfinished before it is reported.
	stuckAfterRuns = 3
	// backgroundCheckTime is the timeout for checking a table's files in the background, when no client waits for the result.
	backgroundCheckTime = 4 * time.Minute
)

// recordHealth records whether a worker's results show that the table is damaged or that its maintenance is stuck. If the recording fails, the
// error is only logged.
func (r *run) recordHealth(ctx context.Context, results []*state.JobResult) {
	if r.input.DryRun || r.interrupted || ctx.Err() != nil {
		return
	}
	err := r.read(ctx, func(m *maintained) error {
		mayLackFile := func(result *state.JobResult) bool {
			return result.Outcome != worker.Done && (result.Code == worker.CodeFile || result.Code == string(deletion.Damaged))
		}
		// If a maintenance part has stopped because a file is lost, don't count the part as unfinished. A lost file raises its own alert, which
		// ends when the table is repaired. The alert for an unfinished part would outlast the repair, because the broken snapshot stays until it
		// expires. findsDefect also notices if a lost file was put back without a commit.
		lacksFile := slices.ContainsFunc(results, mayLackFile) && r.findsDefect(ctx, m)
		err := m.changeUnfinished(func(parts []*state.UnfinishedPart) []*state.UnfinishedPart {
			for _, result := range results {
				part := &state.UnfinishedPart{Job: result.Job, Runs: 1, Outcome: result.Outcome, Code: result.Code, Message: result.Message}
				if i := slices.IndexFunc(parts, func(p *state.UnfinishedPart) bool { return p.Job == result.Job }); i >= 0 {
					part.Runs += parts[i].Runs
					parts = slices.Delete(parts, i, i+1)
				}
				if explained := lacksFile && mayLackFile(result); isUnfinished(result) && !explained {
					parts = append(parts, part)
				}
			}
			return parts
		})
		if err != nil {
			return err
		}
		return applyProblems(ctx, r.Ledger, m.tx.Plan)
	})
	if _, err := refusalOf(err); err != nil {
		r.attempt.Logger.Warn("failed to record the result of maintenance for the cluster's status", "table", r.name.String(), "error", err)
	}
}

// findsDefect records whether the table is damaged, and reports whether any of its snapshots has a defect.
func (r *run) findsDefect(ctx context.Context, m *maintained) bool {
	ctx, cancel := context.WithTimeout(ctx, backgroundCheckTime)
	defer cancel()
	c, err := checkFiles(ctx, m.tx, m.StoredTable, 1)
	if err != nil || c.record(ctx, r.Ledger) != nil {
		return false // The part counts as unfinished, so the problem is still reported.
	}
	if len(c.defects) > 0 {
		return true
	}
	older, _ := c.olderDefects(ctx)
	return len(older) > 0
}

// needsOperator reports whether a part's code is a guard that an operator must resolve. Two guards don't count: GuardBranchAhead stops
// blocking by itself, and GuardFilterChanges blocks only because of a setting.
func needsOperator(code string) bool {
	g := worker.Guard(code)
	return slices.Contains(worker.AllGuards(), g) && g != worker.GuardBranchAhead && g != worker.GuardFilterChanges
}

// isUnfinished reports whether a part has failed or was stopped by a safety check. A part that was skipped because of a setting
// counts as finished.
func isUnfinished(result *state.JobResult) bool {
	if result.Outcome == worker.Done {
		return false
	}
	code, deletes := result.Code, worker.Part(result.Job).IsCleanup()
	if result.Job == string(worker.Retain) && code != worker.CodeOther { // Users rely on it, so a branch must not stop it silently.
		return true
	}
	stoppedByFile := code == worker.CodeFile || code == string(deletion.NotOwnFile)
	return result.Outcome == worker.Failed || code == worker.CodeSummaryKeys || needsOperator(code) || (deletes && stoppedByFile)
}

func isStuck(p *state.UnfinishedPart) bool {
	return p.Runs >= stuckAfterRuns || needsOperator(p.Code)
}

// isRetentionBlocker reports whether p records that the table's state blocks row retention. Such a record does not come from the result of a
// run, and is removed as soon as the table's state is fixed.
func isRetentionBlocker(p *state.UnfinishedPart) bool { return p.Code == worker.CodeRetentionBlocked }

// changeUnfinished plans a change of the table's unfinished parts. It keeps only the parts that are scheduled, because no run would
// ever clear the record of an unscheduled part.
func (m *maintained) changeUnfinished(change func([]*state.UnfinishedPart) []*state.UnfinishedPart) error {
	var before []*state.UnfinishedPart
	var recorded []byte
	for _, kind := range []state.ProblemKind{state.ProblemStuck, state.ProblemRetrying} {
		rec, revision, err := m.tx.View.TableProblem(kind, m.Record.Id)
		if err != nil {
			return err
		}
		key := state.TableProblemKey(kind, m.Record.Id)
		m.tx.Require(command.KeyUnchanged(key, revision))
		if revision != 0 {
			before, recorded = rec.Parts, key
		}
	}
	outline, err := metadata.ReadOutline(m.tx.View, m.Record.Id, nil)
	if err != nil {
		return err
	}
	on, err := partsOf(m.tx, m.Name.Namespace, outline)
	if _, err := refusalOf(err); err != nil {
		return err
	}
	parts := change(slices.DeleteFunc(slices.Clone(before), isRetentionBlocker))
	parts = slices.DeleteFunc(parts, func(p *state.UnfinishedPart) bool { return !slices.Contains(on, worker.Part(p.Job)) })
	if reason := m.retentionBlocker(outline); reason != "" {
		parts = append(parts, &state.UnfinishedPart{Job: string(worker.Retain), Runs: stuckAfterRuns, Outcome: worker.Skipped, Code: worker.CodeRetentionBlocked, Message: reason})
	}
	if slices.EqualFunc(parts, before, func(a, b *state.UnfinishedPart) bool { return proto.Equal(a, b) }) {
		return nil
	}
	if recorded != nil {
		m.tx.Write(command.DeleteKey(recorded))
	}
	if len(parts) == 0 {
		return nil
	}
	kind := state.ProblemRetrying
	if slices.ContainsFunc(parts, isStuck) {
		kind = state.ProblemStuck
	}
	name := &state.KnownName{Warehouse: m.tx.Warehouse.Name, Path: m.Name.Path()}
	return m.tx.Put(state.TableProblemKey(kind, m.Record.Id), &state.TableProblem{Name: name, Parts: parts})
}
