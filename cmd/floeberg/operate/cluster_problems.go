package operate

import (
	"fmt"
	"io"
	"strings"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/manual"
)

// writeSummary prints the state of the cluster in one sentence. If a problem needs an operator, it also prints the most severe one and its runbook.
func writeSummary(w io.Writer, s *management.ClusterStatus) {
	if s.Problems == nil {
		fmt.Fprint(w, "This node reports no list of problems: ask an upgraded node with --addr\n\n")
		return
	}
	worst := s.WorstProblem()
	if worst == nil {
		fmt.Fprintf(w, "%s\n\n", s.Summary())
		return
	}
	if s.Summary() != worst.Summary { // otherwise the next line says the same
		fmt.Fprintln(w, s.Summary())
	}
	headline := worst.Severity + ": " + worst.Summary
	if worst.Node != "" {
		headline += " (" + groupProblems(s.Problems)[0].nodesText(s) + ")"
	}
	fmt.Fprintf(w, "%s\nwhat to do: %s\n\n", cli.Printable(headline), cli.Printable(runbookText(worst.Runbook)))
}

// runbookText returns the command that prints a runbook. If the URL names no section of the manual, it returns the URL.
func runbookText(url string) string {
	reference, inManual := manual.Reference(url)
	if !inManual {
		return url
	}
	return "floeberg manual " + reference
}

func writeProblems(w io.Writer, s *management.ClusterStatus) error {
	var rows [][]string
	for _, group := range groupProblems(s.Problems) {
		rows = append(rows, []string{group.first.Severity, group.first.Code, group.message(s)})
	}
	return cli.WriteSection(w, []string{"SEVERITY", "CODE", "WARNINGS"}, rows)
}

// problemGroup is one line of the status: a single problem, or the failure of one warehouse's store on several nodes.
type problemGroup struct {
	first management.HealthProblem
	nodes []string
}

// groupProblems merges the problems with the code store-fails by warehouse, and keeps the order.
func groupProblems(problems []management.HealthProblem) []*problemGroup {
	var groups []*problemGroup
	byWarehouse := make(map[string]*problemGroup)
	for _, p := range problems {
		mergeable := p.Code == management.ProblemStoreFails
		if mergeable && byWarehouse[p.Warehouse] != nil {
			group := byWarehouse[p.Warehouse]
			group.nodes = append(group.nodes, p.Node)
			continue
		}
		group := &problemGroup{first: p, nodes: []string{p.Node}}
		groups = append(groups, group)
		if mergeable {
			byWarehouse[p.Warehouse] = group
		}
	}
	return groups
}

func (g *problemGroup) nodesText(s *management.ClusterStatus) string {
	if len(g.nodes) > 1 && len(g.nodes) == len(s.Members) {
		return "all nodes"
	}
	return strings.Join(g.nodes, ", ")
}

func (g *problemGroup) message(s *management.ClusterStatus) string {
	if len(g.nodes) == 1 {
		return g.first.Message
	}
	return fmt.Sprintf("warehouse %s fails on %s; for example, %s", g.first.Warehouse, g.nodesText(s), g.first.Message)
}
