package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
)

// maxCounted and maxNamed bound the cost of a status, even if all tables have a problem.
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

func countProblems(v *state.View, kind state.ProblemKind) (n int, err error) {
	err = v.Scan(state.TableProblems(kind), func([]byte, state.Value) bool { n++; return n < maxCounted })
	return n, err
}

// TableProblems returns warnings about damaged tables, missed deadlines and stuck maintenance, by this node's state.
func (s *Schedule) TableProblems(context.Context) []string {
	v, err := s.Ledger.Local()
	if err != nil {
		return nil // the status of the cluster reports an unreadable state by itself
	}
	defer v.Close()
	damaged := describeProblems(v, state.ProblemDamaged, "tables are damaged: floeberg table verify --all lists them", func(table string, p *state.TableProblem) string {
		return fmt.Sprintf("%s is damaged: %s; floeberg table verify shows the repair", table, p.Damage)
	})
	overdue := describeProblems(v, state.ProblemErasure, "tables have missed their erasure deadline", func(table string, p *state.TableProblem) string {
		return fmt.Sprintf("%s has missed its erasure deadline: %s", table, p.ErasureBlocker)
	})
	return slices.Concat(damaged, overdue, describeProblems(v, state.ProblemStuck, "tables have stuck maintenance: floeberg maintenance status lists them", func(table string, p *state.TableProblem) string {
		part := p.Parts[max(0, slices.IndexFunc(p.Parts, isStuck))]
		return fmt.Sprintf("maintenance of %s is stuck (%s %s): %s", table, part.Job, part.Outcome, part.Message)
	}))
}

// describeProblems returns a line for each of the first problems of a kind, and their number with a summary if there are more.
func describeProblems(v *state.View, kind state.ProblemKind, summary string, describe func(table string, p *state.TableProblem) string) (lines []string) {
	for e, err := range state.All[state.TableProblem](v, state.TableProblems(kind)) {
		if err != nil || len(lines) == maxNamed {
			break
		}
		warehouse, path := e.Record.Name.Warehouse, catalog.Path(e.Record.Name.Path)
		if table, _ := catalog.LocateTable(v, warehouse, state.TableIDInProblem(e.Key), path); table != nil {
			path = table.Name.Path()
		}
		lines = append(lines, describe(fmt.Sprintf("table %s in warehouse %s", path, warehouse), e.Record))
	}
	switch n, _ := countProblems(v, kind); {
	case n == maxCounted:
		lines = append(lines, fmt.Sprintf("at least %d %s", n, summary))
	case n > maxNamed:
		lines = append(lines, fmt.Sprintf("%d %s", n, summary))
	}
	return lines
}
