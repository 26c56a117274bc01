package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/health"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// maxCounted and maxNamed keep a status cheap even if all tables have a problem. A status counts at most maxCounted such tables, and names at
// most maxNamed.
const maxCounted, maxNamed = 1000, 5

// CountProblems returns the number of tables that are damaged, have stuck maintenance, or have missed their erasure deadline, each up to 1,000.
func (s *Schedule) CountProblems() (damaged, stuck, overdue int, err error) {
	v, err := s.Ledger.Local()
	if err != nil {
		return 0, 0, 0, err
	}
	defer v.Close()
	damaged, errDamaged := countProblems(v, state.ProblemDamaged)
	stuck, errStuck := countProblems(v, state.ProblemStuck)
	overdue, err = countProblems(v, state.ProblemErasure)
	return damaged, stuck, overdue, cmp.Or(errDamaged, errStuck, err)
}

func countProblems(v *state.View, kind state.ProblemKind) (int, error) {
	records, err := readProblems(v, kind)
	return len(records), err
}

// readProblems returns up to maxCounted records of a kind, with the current names of their tables. It omits dropped tables.
func readProblems(v *state.View, kind state.ProblemKind) ([]*state.TableProblem, error) {
	var records []*state.TableProblem
	for e, err := range state.All[state.TableProblem](v, state.TableProblems(kind)) {
		if err != nil {
			return nil, err
		}
		name := e.Record.Name
		table, err := catalog.LocateTable(v, name.Warehouse, state.TableIDInProblem(e.Key), name.Path)
		if err != nil {
			return nil, err
		}
		if table != nil {
			if table.Dropped {
				continue
			}
			name.Path = table.Name.Path()
		}
		records = append(records, e.Record)
		if len(records) == maxCounted {
			break
		}
	}
	return records, nil
}

// Checks returns the health checks of maintenance by name. They read only the replicated state.
func (s *Schedule) Checks() map[string]health.Check {
	return map[string]health.Check{
		"maintenance pause":         s.onLocalState(checkPaused),
		"damaged tables":            s.onLocalState(checkDamaged),
		"erasure":                   s.onLocalState(checkErasure),
		"stuck maintenance":         s.onLocalState(checkStuck),
		"workers":                   s.onLocalState(s.checkWorkers),
		"unreadable tables":         s.onLocalState(s.checkHolders),
		"erasure of dropped tables": s.onLocalState(s.checkDroppedErasure),
	}
}

func (s *Schedule) onLocalState(check func(*state.View) ([]health.Problem, error)) health.Check {
	return func(context.Context) ([]health.Problem, error) {
		v, err := s.Ledger.Local()
		if err != nil {
			return nil, err
		}
		defer v.Close()
		return check(v)
	}
}

func checkDamaged(v *state.View) ([]health.Problem, error) {
	summary := kindDamaged.Problemf("tables are damaged: floeberg table verify --all-warehouses lists them")
	return describeProblems(v, state.ProblemDamaged, summary, func(table string, p *state.TableProblem) health.Problem {
		return kindDamaged.Problemf("%s is damaged: %s; floeberg table verify shows the repair", table, p.Damage)
	})
}

func checkErasure(v *state.View) ([]health.Problem, error) {
	summary := kindErasureOverdue.Problemf("tables have missed their erasure deadline")
	return describeProblems(v, state.ProblemErasure, summary, func(table string, p *state.TableProblem) health.Problem {
		return kindErasureOverdue.Problemf("%s has missed its erasure deadline: %s", table, p.ErasureBlocker)
	})
}

func checkStuck(v *state.View) ([]health.Problem, error) {
	summary := kindStuck.Problemf("tables have stuck maintenance: floeberg maintenance status lists them")
	return describeProblems(v, state.ProblemStuck, summary, func(table string, p *state.TableProblem) health.Problem {
		part := p.Parts[max(0, slices.IndexFunc(p.Parts, isStuck))]
		kind := kindStuck
		if part.Job == string(worker.Retain) && part.Outcome != worker.Failed {
			kind = kindRetentionBlocked
		}
		return kind.Problemf("maintenance of %s is stuck (%s %s): %s", table, part.Job, part.Outcome, part.Message)
	})
}

// describeProblems describes up to maxNamed problems of a kind. If there are more problems, it appends the parameter summary as a last
// problem. The summary's message then starts with the total count.
func describeProblems(v *state.View, kind state.ProblemKind, summary health.Problem, describe func(table string, p *state.TableProblem) health.Problem) ([]health.Problem, error) {
	records, err := readProblems(v, kind)
	if err != nil {
		return nil, err
	}
	n := len(records)
	var problems []health.Problem
	for _, rec := range records[:min(n, maxNamed)] {
		table := fmt.Sprintf("table %s in warehouse %s", catalog.Path(rec.Name.Path), rec.Name.Warehouse)
		problems = append(problems, describe(table, rec))
	}
	switch {
	case n == maxCounted:
		problems = append(problems, summary.Kind.Problemf("at least %d %s", n, summary.Message))
	case n > maxNamed:
		problems = append(problems, summary.Kind.Problemf("%d %s", n, summary.Message))
	}
	return problems, nil
}
