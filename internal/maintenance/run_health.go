package maintenance

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

const (
	// stuckAfterRuns is how many runs in a row must leave a part unfinished before it is reported.
	stuckAfterRuns = 3
	// backgroundCheckTime limits a check of a table's files for which no client waits.
	backgroundCheckTime = 4 * time.Minute
)

// recordHealth records whether the results of a worker show a damaged table, or maintenance that is stuck. An error does not fail the run.
func (r *run) recordHealth(ctx context.Context, results []*state.JobResult) {
	if r.input.DryRun || r.interrupted || ctx.Err() != nil {
		return
	}
	err := r.read(ctx, func(m *maintained) error {
		if m.tx.View.CommandVersion < command.HoldsVersion {
			return nil
		}
		mayLackFile := func(result *state.JobResult) bool {
			return result.Outcome != worker.Done && namesFile(result.Message) && !needsOperator(result.Message)
		}
		// A lost file has its own alert, which must end with the repair. The broken snapshot stays until it expires.
		lacksFile := slices.ContainsFunc(results, mayLackFile) && r.findsDefect(ctx, m)
		err := m.changeUnfinished(func(parts []*state.UnfinishedPart) []*state.UnfinishedPart {
			for _, result := range results {
				part := &state.UnfinishedPart{Job: result.Job, Runs: 1, Outcome: result.Outcome, Message: result.Message}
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

// Results are classified by their messages, because workers of older releases send nothing else.

// namesFile reports whether a message has a location.
func namesFile(message string) bool { return strings.Contains(message, ":/") }

// needsOperator reports whether a message names a guard that neither ends by itself nor follows from a setting.
func needsOperator(message string) bool {
	return slices.ContainsFunc(worker.AllGuards(), func(g worker.Guard) bool {
		return g != worker.GuardBranchAhead && g != worker.GuardFilterChanges && strings.Contains(message, "--ignore "+string(g))
	})
}

// isUnfinished reports whether a part has failed, or a safety check has stopped it. A part that a setting skips is finished.
func isUnfinished(result *state.JobResult) bool {
	if result.Outcome == worker.Done {
		return false
	}
	deletes := result.Job == string(worker.Expire) || result.Job == string(worker.Orphans)
	stalled := strings.Contains(result.Message, iceberg.PropIgnoreSummaryKeys)
	return result.Outcome == worker.Failed || stalled || needsOperator(result.Message) || (deletes && namesFile(result.Message))
}

func isStuck(p *state.UnfinishedPart) bool {
	return p.Runs >= stuckAfterRuns || needsOperator(p.Message)
}

// changeUnfinished plans a change of the table's unfinished parts. It keeps only scheduled ones, because no run would clear the others.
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
	parts := slices.DeleteFunc(change(slices.Clone(before)), func(p *state.UnfinishedPart) bool { return !slices.Contains(on, worker.Part(p.Job)) })
	if slices.Equal(parts, before) {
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
